// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/worker_watch.h"

#include "agent/cluster/control/node_links.h"
#include "agent/node/health/engine/node_rules.h"
#include "shared/base/log.h"
#include "shared/protocol/api/methods/cluster.h"

namespace qd::health {
namespace {

constexpr qsizetype kMaxProblemsPerWorker = 40;
constexpr qsizetype kMaxSubnetLength = 18;
constexpr qsizetype kMaxProbeErrorLength = 120;

/// Keeps only what a worker reports about its own node.
api::NodeHealth ownPart(const api::NodeHealth &claimed, const QString &worker)
{
    api::CheckedNode node = claimed.nodes.value(0);
    node.node = worker;
    node.subnet.truncate(kMaxSubnetLength);
    node.probeError.truncate(kMaxProbeErrorLength);
    node.unreachable = node.unreachable.mid(0, kProbedNeighbours);
    for (QString &subnet : node.unreachable)
        subnet.truncate(kMaxSubnetLength);
    RebootProgress &reboot = node.reboot;
    reboot.id = reboot.last.node = worker;
    reboot.last.nodeName = reboot.last.phase = {};
    for (QString *text :
         {&node.version, &node.rolledBackVersion, &reboot.due, &reboot.obstacle,
          &reboot.last.reason})
        text->truncate(kMaxTextLength);
    api::NodeHealth health{{node}, {}};
    for (const HealthProblem &problem : claimed.problems.mid(0, kMaxProblemsPerWorker))
        health.problems.append(reportedBy(problem, worker, {}));
    return health;
}

void logFailure(const Result<void> &result)
{
    if (!result)
        qCWarning(lcFleet).noquote() << "Cannot record a worker's state:" << result.error().text();
}

} // namespace

WorkerWatch::WorkerWatch(const control::FeatureContext &agent)
    : m_agent(agent)
    , m_silent(agent.store)
{
    m_timer.setInterval(Liveness::kTickMs);
    connect(&m_timer, &QTimer::timeout, this, &WorkerWatch::tick);
    rpc::serve(agent.methods, api::kWorkerHeartbeat, this, &WorkerWatch::hear);
}

void WorkerWatch::hear(const rpc::CallOf<api::kWorkerHeartbeat> &call)
{
    const QString worker = call.caller().identity.nodeId;
    m_liveness.hear(worker, m_agent.clock.monotonicMs());
    m_reports[worker] = call->health ? std::optional(ownPart(*call->health, worker)) : std::nullopt;
    if (!m_timer.isActive())
        m_timer.start();
    if (m_silent.contains(worker))
        m_silent.unmark(worker).spawn(&m_tasks, logFailure);
    call.reply(api::HeartbeatReply{!m_wanted.hasExpired()});
}

api::NodeHealth WorkerWatch::collect(int keepMs)
{
    m_wanted.setRemainingTime(keepMs);
    api::NodeHealth all;
    for (const control::Member &member :
         m_reports.isEmpty() ? QList<control::Member>() : m_agent.membership.members()) {
        const auto report = m_reports.constFind(member.nodeId);
        if (report == m_reports.cend() || !member.worker)
            continue;
        all.pending |= !report->has_value();
        if (!report->has_value())
            continue;
        all.nodes += (*report)->nodes;
        for (HealthProblem problem : (*report)->problems) {
            problem.nodeName = member.name;
            all.problems.append(problem);
        }
    }
    return all;
}

void WorkerWatch::tick()
{
    for (const QString &worker : m_liveness.tick(m_agent.clock.monotonicMs())) {
        m_reports.remove(worker);
        confirm(worker).spawn(&m_tasks, [this, worker](const Result<void> &confirmed) {
            logFailure(confirmed);
            if (m_liveness.isSuspect(worker))
                m_liveness.forget(worker);
        });
    }
    if (m_liveness.isEmpty())
        m_timer.stop();
}

/// The quorum read comes first, so that a voter that is cut off marks nothing when it returns.
Task<> WorkerWatch::confirm(QString worker)
{
    const auto isInDoubt = [this, worker] {
        return m_liveness.isSuspect(worker) && !m_liveness.isOutage(m_agent.clock.monotonicMs());
    };
    QD_CO_TRY_ASSIGN(presence, co_await m_silent.readPresence(worker));
    if (!presence->has_value() || !isInDoubt())
        co_return {};
    const auto isAlive = co_await responds(worker);
    if (isAlive.value_or(false) || !isInDoubt())
        co_return {};
    qCWarning(lcFleet).noquote() << "Worker" << worker
                                 << "is not responding; its pods no longer count as ready";
    const auto marked = co_await m_silent.mark(worker, **presence);
    co_return marked;
}

/// It may have moved to another voter. A refused call also waits, which spares a quick restart.
Task<bool> WorkerWatch::responds(QString worker)
{
    auto asking = fromCallback<bool>([&](const auto &done) {
        QTimer::singleShot(kConfirmMs, Qt::PreciseTimer, this, [done] { done(false); });
        m_agent.links.call(
            worker, api::kAgentAbout.name, {}, kConfirmMs, [done](const Result<QCborMap> &reply) {
                if (reply)
                    done(true);
            });
    });
    co_return co_await asking;
}

} // namespace qd::health
