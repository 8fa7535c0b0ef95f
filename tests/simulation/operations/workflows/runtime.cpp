// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"

/// The runtime's own promises, with a controller that has one action of each kind.
namespace qd::opsim {
namespace {

constexpr const char *kProbeKey = "/_qd/operations/probe";

struct Seen {
    int once = 0;
    int hung = 0;
    bool hasStumbled = false;
    QList<qint64> failuresMs;
    QSet<const Process *> sustaining;
};
Seen g_seen;

class Probe final : public operations::Feature {
public:
    explicit Probe(const operations::Context &context)
        : m_context(context)
    {
    }

private:
    void decide(operations::Step &step)
    {
        if (m_wish.all().value({}).isEmpty())
            return;
        step.act("once", count(&g_seen.once, 0));
        step.act("hung", count(&g_seen.hung, 3'600'000), 1'000);
        step.act("failing", failAgain());
        step.sustain("sustained", hold());
    }

    static Task<> count(int *counter, int ms)
    {
        ++*counter;
        co_await sleepBetween(ms, ms);
        co_return {};
    }

    static Task<> failAgain()
    {
        g_seen.failuresMs += nowMs();
        co_return fail(code::io, "broken");
    }

    static Task<> hold()
    {
        if (!std::exchange(g_seen.hasStumbled, true)) // health must forget this
            co_return fail(code::io, "once");
        g_seen.sustaining.insert(&currentProcess());
        const auto release = qScopeGuard([] { g_seen.sustaining.remove(&currentProcess()); });
        co_await sleepFor(std::chrono::hours(1));
        co_return {};
    }

    operations::Context m_context;
    operations::Records<QByteArray> m_wish{m_context.agent.store, kProbeKey};
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "probe", .records = {&m_wish}, .step = std::bind_front(&Probe::decide, this)}};
};

/// Alone, it runs on a cluster that has never used Kubernetes.
class RuntimePromises final : public Workflow {
    void extend(Agent &agent) override
    {
        agent.use([](const operations::Context &context) -> operations::FeaturePtr {
            return std::make_unique<Probe>(context);
        });
    }

    static QStringList reports()
    {
        QStringList found;
        for (const HealthProblem &problem : world().problems()) {
            if (problem.name.startsWith(u"probe"))
                found += problem.name + ": " + problem.cause;
        }
        return found;
    }

    Task<> run() override
    {

        QD_CO_TRY(co_await setKey(kProbeKey, "on"));
        auto reported = until([] {
            return reports() == QStringList{"probe (failing): broken", "probe (hung): Timed out"};
        });
        QD_CO_TRY(co_await reported);
        const QList<qint64> &ms = g_seen.failuresMs;
        if (world().calmAtMs == 0 && (g_seen.once > 2 || g_seen.hung < 2 || ms.size() > 13 ||
                                      ms[1] - ms[0] > 300 || g_seen.sustaining.size() != 1))
            violated("actions run too often or too seldom");
        QD_CO_TRY(co_await setKey(kProbeKey, ""));
        co_return {};
    }

    void check() override
    {
        for (const Machine &machine : world().machines) {
            if (g_seen.sustaining.contains(&machine.agent->process) &&
                !machine.agent->runtime.isLeader())
                violated("an action has outlived its term");
        }
    }

    QString unfinished() override
    {
        return std::ranges::any_of(g_seen.sustaining, &Process::isAlive)
                   ? "an action is not cancelled"
                   : reports().value(0);
    }
};

const bool kHasRuntime = addWorkflow<RuntimePromises>("runtime");

} // namespace
} // namespace qd::opsim
