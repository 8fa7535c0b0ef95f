// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/service.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/scenario.h"

/// The rules that keep a controller from acting on what is no longer true.
namespace qd::opsim {
namespace {

using namespace std::chrono_literals;

struct Tally {
    int count = 0;
    QD_FIELDS(count)
};

constexpr const char *kTallyKey = "/_qd/operations/tally";
constexpr api::RecordFormat kTallyFormat{"a tally", 1, 100};

/// A controller on a runtime of its own, which wants one action all the time.
struct Eager {
    enum class Input { Records, Objects };

    Eager(Agent *agent, Input input, int actionMs = 0)
        : runtime(agent->cache, agent->clock)
        , records(agent->store, kTallyKey, kTallyFormat)
        , controller(
              runtime,
              {.name = "eager",
               .records = {&records},
               .kinds = input == Input::Objects ? QList{kube::Kind::Pod} : QList<kube::Kind>(),
               .termEnded = [this] { ++endedTerms; },
               .step =
                   [this, actionMs](operations::Step &step) {
                       expect(records.isReady(), "a step has run without its records");
                       ++steps;
                       step.act({}, work(actionMs));
                       step.repeatIn(100);
                   }})
    {
        runtime.setScope(operations::Scope::Leader);
    }

    Task<> work(int ms)
    {
        ++starts;
        expect(runtime.isLeader(), "an action has begun after its term");
        expect(++running == 1, "an action runs twice at once");
        const auto end = qScopeGuard([this] { --running; });
        co_await sleepBetween(ms, ms);
        co_return {};
    }

    int steps = 0;
    int starts = 0;
    int running = 0;
    int endedTerms = 0;
    operations::Runtime runtime;
    operations::Records<Tally> records;
    operations::Controller controller;
};

Task<> actsOnlyAfterAQuorumRead(Eager::Input input, Agent *agent)
{
    Eager eager(agent, input);
    co_await sleepFor(1s);
    expect(eager.starts > 0, "no action has begun");
    setLagging(agent->process.node, true);
    co_await sleepFor(100ms); // for the responses in flight
    eager.starts = 0;
    co_await sleepFor(7s); // until a read has failed
    expect(eager.starts == 0, "an action has begun without a linearizable read");
    setLagging(agent->process.node, false);
    co_return {};
}

Task<> actsOnceAndWithinItsTerm(Agent *agent)
{
    Eager eager(agent, Eager::Input::Records, 1'000);
    co_await sleepFor(2'500ms);
    expect(eager.starts == 3, "an action is not repeated after each change");
    eager.runtime.setScope(operations::Scope::EveryNode);
    co_await sleepFor(1ms);
    expect(eager.running == 0 && eager.endedTerms == 1, "the term has not ended");
    // The next term ends during its first read.
    eager.steps = 0;
    eager.runtime.setScope(operations::Scope::Leader);
    while (eager.steps == 0)
        co_await sleepFor(1ms);
    eager.runtime.setScope(operations::Scope::EveryNode);
    eager.controller.wake();
    co_await sleepFor(1s);
    expect(eager.steps == 1, "a step has run after its term");
    co_return {};
}

Task<> waitsForItsRecords(Agent *agent)
{
    agent->rawStore.isLoading = true;
    Eager eager(agent, Eager::Input::Records);
    co_await sleepFor(500ms);
    expect(eager.steps == 0, "a step has run before its records were read");
    agent->rawStore.isLoading = false;
    co_await sleepFor(500ms);
    expect(eager.starts > 0, "no action has begun");
    co_return {};
}

Task<> writesRecordsConditionally(Agent *agent)
{
    const operations::Records<Tally> records(agent->store, kTallyKey, kTallyFormat);
    const Tally tally;
    QD_CO_TRY(co_await records.put({}, tally));
    QD_CO_TRY(co_await records.sync());
    const quint64 index = records.indexOf();
    QD_CO_TRY(co_await records.put({}, tally, index));
    const auto late = co_await records.put({}, tally, index);
    expect(!late, "a write has replaced a record that it had not read");

    const auto damage = store::putRequest(kTallyKey, R"({"version": 2})");
    QD_CO_TRY(co_await operations::commit(agent->store, damage));
    QD_CO_TRY(co_await records.sync());
    expect(!records.get() && records.all().isEmpty(), "an unreadable record has a value");
    auto editing = records.edit([](Tally &) { return Result<void>(); });
    const auto edited = co_await editing;
    expect(!edited, "an unreadable record was overwritten");

    const auto removal = store::deleteRequest(kTallyKey);
    QD_CO_TRY(co_await operations::commit(agent->store, removal));
    QD_CO_TRY(co_await records.sync());
    expect(records.get() && records.indexOf() == 0, "a deleted record is remembered");
    co_return {};
}

class RuntimeGuards final : public Scenario {
    Task<> run() override
    {
        QD_CO_TRY(co_await createObjects("{apiVersion: v1, kind: Namespace, metadata: {name: a}}"));
        using Check = std::function<Task<>(Agent *)>;
        const QList<Check> checks{
            std::bind_front(actsOnlyAfterAQuorumRead, Eager::Input::Records),
            std::bind_front(actsOnlyAfterAQuorumRead, Eager::Input::Objects),
            actsOnceAndWithinItsTerm, waitsForItsRecords, writesRecordsConditionally};
        for (const Check &check : checks)
            QD_CO_TRY(co_await onNode(follower(), check));
        co_return {};
    }
};

/// A deployment's record changes just before its second change, and the leader has not heard of it.
/// Either a user has deleted it, or another leader has stored a step.
template <bool IsDeleted>
class OvertakenDeployment final : public Scenario {
    void extend(Agent &agent) override { m_deploy->extend(agent); }
    Task<> prepare() override { return m_deploy->prepare(); }

    Task<> run() override
    {
        const TaskHandle user = m_deploy->run().spawn(qApp, ignore);
        while (!m_isOvertaken)
            co_await sleepFor(1ms);
        user.cancel(); // it would start another one
        // After its backoff, the leader may continue from the record that it then reads.
        co_await sleepFor(IsDeleted ? 5'000ms : 80ms);
        const kube::ObjectPtr web = world().objects().find({kube::Kind::Deployment, "blog", "web"});
        expect(
            kube::stringAt(web->json, "spec.template.spec.hostname") == u"old",
            "a deployment has gone on from an outdated record");
        expect(
            !IsDeleted || !world().log.truth.getLocal({m_key}), "a deleted record has come back");
        co_return {};
    }

    void check() override
    {
        SimLog &log = world().log;
        const auto first = log.truth.getLocal({"/registry/configmaps/blog/new"});
        if (m_isOvertaken || !first)
            return;
        // Until the leader has stored that step, its conditional write would stop it.
        const store::Node record = log.truth.getLocal({m_key})->node;
        if (record.modifiedIndex < first->node.modifiedIndex)
            return;
        log.commitUnheard(
            IsDeleted ? store::deleteRequest(m_key) : store::putRequest(m_key, record.value));
        m_isOvertaken = true;
    }

    const QString m_key = deployments::kRecordRoot + "/blog/blog";
    std::unique_ptr<Workflow> m_deploy = workflowTypes().value("deploy").make();
    bool m_isOvertaken = false;
};

const bool kHasRuntimeGuards = addScenario<RuntimeGuards>("runtime-guards");
const bool kHasDeletedGuard = addScenario<OvertakenDeployment<true>>("deploy-guards-deleted");
const bool kHasOvertakenGuard = addScenario<OvertakenDeployment<false>>("deploy-guards-overtaken");

} // namespace
} // namespace qd::opsim
