// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/launcher.h"
#include "agent/operations/automations/service.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/events.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/access.h"

namespace qd::opsim {
namespace {

/// Longer than the interval between renewals.
constexpr qint64 kScriptMs = 6'000;

/// One attempt's script. It survives its agent, but no power cut.
struct Script {
    const Process *kernel;
    qint64 endMs;
    qint64 fenceMs = 0;

    bool isExecuting() const { return kernel->isAlive && nowMs() < std::min(endMs, fenceMs); }
};
std::map<QString, Script> g_scripts; ///< by token
QSet<qint64> g_completedRuns;

/// A model of `qdctl automation-host`.
Task<> hostScript(automations::Job job)
{
    const qint64 fenceTimeMs = std::chrono::milliseconds(automations::kFenceTime).count();
    const api::AutomationLease lease{job.run.name, job.token};
    const api::AutomationOutcome outcome{job.run.name, job.token, automations::kSucceeded};
    qint64 fenceMs = nowMs() + fenceTimeMs;
    Script *script = nullptr;
    while (nowMs() < fenceMs && (!script || nowMs() < script->endMs)) {
        const qint64 sentMs = nowMs();
        const auto verdict = co_await command(api::kAutomationRenew, lease);
        if (!verdict || nowMs() >= fenceMs) {
            co_await sleepBetween(500, 500);
            continue;
        }
        if (verdict->value(QLatin1String("stop")).toBool()) {
            g_scripts.erase(job.token);
            co_return {};
        }
        script = &g_scripts.try_emplace(job.token, Script{&currentProcess(), nowMs() + kScriptMs})
                      .first->second;
        script->fenceMs = fenceMs = sentMs + fenceTimeMs;
        co_await sleepFor(std::clamp<std::chrono::milliseconds>(
            std::chrono::milliseconds(script->endMs - nowMs()), {}, automations::kRenewalInterval));
    }
    while (nowMs() < fenceMs) {
        g_completedRuns.insert(job.run.number);
        const auto reported = co_await command(api::kAutomationFinish, outcome);
        if (reported)
            break;
        co_await sleepBetween(500, 500);
    }
    co_return {};
}

struct EventRows : QObject {
    rpc::Collection<ClusterEvent> rows{&ClusterEvent::id};
};

/// Every voter sees two events, each of which triggers a run.
class Automations final : public Workflow {
    void extend(Agent &agent) override
    {
        auto events = std::make_unique<EventRows>();
        events->rows.assign(m_events);
        rpc::serve(agent.methods, api::kEvents, events->rows);
        m_publishers.append([this, &agent, &rows = events->rows] {
            after(between(0, 500), agent.process, [this, &rows] { rows.assign(m_events); });
        });
        agent.parts.push_back(std::move(events));
        useAccess(agent);
        agent.use(automations::start);
    }

    Task<> prepare() override
    {
        const api::AutomationDefinition definition{
            .name = "repair",
            .script = "repair()",
            .file = "repair.js",
            .events = {"unit.failed"},
            .retries = 5};
        QD_CO_TRY(co_await insist(api::kAutomationCreate, definition));
        co_return {};
    }

    Task<> run() override
    {
        while (m_events.size() < 2) {
            ClusterEvent &event = m_events.emplace_back(ClusterEvent{.kind = "unit.failed"});
            event.id = QString::number(m_events.size());
            event.time = QDateTime::currentDateTimeUtc();
            for (const auto &publish : std::as_const(m_publishers))
                publish();
            co_await sleepBetween(0, 3'000);
        }
        co_return {};
    }

    void check() override
    {
        if (std::ranges::count_if(g_scripts, [](auto &each) { return each.second.isExecuting(); }) >
            1)
            violated("two runs of an automation execute at once");
        const auto read = world().log.truth.getLocal({automations::kRecords + "repair"});
        if (read && std::exchange(m_index, read->node.modifiedIndex) != read->node.modifiedIndex)
            m_record = automations::kFormat.decode<automations::Record>(read->node.value).value();
        if (m_record.runs > m_events.size())
            violated("a trigger has queued two runs");
    }

    QString unfinished() override
    {
        for (qint64 number = 1; number <= m_events.size(); ++number) {
            const QString id = "repair/" + QString::number(number);
            if (!g_completedRuns.contains(number) ||
                !world().log.truth.getLocal({automations::kHistory + id}))
                return "the run " + id;
        }
        return {};
    }

    QList<ClusterEvent> m_events;
    QList<std::function<void()>> m_publishers;
    automations::Record m_record;
    quint64 m_index = 0;
};

const bool kHasAutomations = addWorkflow<Automations>("automations");

} // namespace
} // namespace qd::opsim

qd::Task<> qd::automations::Launcher::startUnit(Job job)
{
    using namespace opsim;
    co_await sleepBetween(1, 100);
    after(between(1, 300), *currentMachine().kernel, [this, job] {
        hostScript(job).spawn(&m_context.runtime, ignore);
    });
    if (!world().noteEffect(currentProcess(), "started the run " + job.run.id))
        co_return fail(code::io, "The unit engine has not responded");
    co_return {};
}
