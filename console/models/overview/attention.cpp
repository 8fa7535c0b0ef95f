// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/attention.h"

#include "console/api/raft_alarms.h"

#include <QLocale>

namespace qd::models {
namespace {

QString joinFacts(QStringList facts)
{
    facts.removeAll(QString());
    return facts.join(QStringLiteral(" · "));
}

int movesIn(const FleetTask &task, UnitMove::State state)
{
    return int(std::ranges::count(task.moves, state, &UnitMove::state));
}

} // namespace

Attention::Attention(const ClusterState &state)
    : m_state(state)
{
}

QList<Finding> Attention::problems(const ClusterState &state)
{
    Attention attention(state);
    attention.checkQuorum();
    for (const Node &node : state.nodes)
        attention.checkNode(node);
    for (const FleetTask &task : state.tasks)
        attention.checkTask(task);
    attention.checkUpdates();
    attention.checkUnits();
    attention.checkPods();
    attention.checkCertificates();
    std::ranges::stable_sort(attention.m_findings, std::greater(), &Finding::tone);
    return attention.m_findings;
}

QString Attention::nodeName(const QString &id) const
{
    const auto node = std::ranges::find(m_state.nodes, id, &Node::id);
    return shownName(node == m_state.nodes.end() ? QString() : node->name, id);
}

void Attention::checkQuorum()
{
    using Cause = session::Staleness::Cause;
    if (m_state.staleness.cause == Cause::NoQuorum)
        m_findings.append(
            {Tone::Bad, tr("The cluster has no quorum"),
             tr("Writes and scheduling are blocked until a majority of voters is reachable"),
             "member"});
    else if (m_state.staleness.cause == Cause::Disconnected)
        m_findings.append(
            {Tone::Bad, tr("The connection is lost"), tr("Showing the last known state"), "node"});
    if (const auto voters = std::ranges::count_if(m_state.nodes, &Node::isVoter);
        voters > kMaxAdvisedVoters && !m_state.usesExternalEtcd)
        m_findings.append(
            {Tone::Warn, tr("The cluster has %1 voters").arg(voters),
             tr("More than seven slow down every write. Demote some to workers."), "node"});
    for (const Alarm &alarm : m_state.alarms)
        m_findings.append(
            {Tone::Bad, tr("Raft alarm"), session::alarmText(alarm), "member", alarm.name});
}

void Attention::checkNode(const Node &node)
{
    const auto add = [&](Tone::Value tone, const QString &title, const QString &detail) {
        m_findings.append(
            {tone, title.arg(shownName(node.name, node.id)), detail, "node", node.id});
    };
    if (node.state == Node::State::Lost)
        return add(Tone::Bad, tr("%1 is unreachable"), tr("Its presence has expired"));
    if (node.state == Node::State::Ready &&
        std::ranges::count(m_state.staleness.status.silentNodes, node.id, &SilentNode::nodeId) > 0)
        return add(Tone::Bad, tr("%1 is not responding"), tr("Showing its last known state"));
    if (node.cordon == Node::Cordon::Cordoned || node.cordon == Node::Cordon::Drained)
        add(Tone::Warn,
            node.cordon == Node::Cordon::Drained ? tr("%1 is drained") : tr("%1 is cordoned"),
            tr("It accepts no new workloads until it is uncordoned"));
    const NodeUsage usage = m_state.usage.value(node.id);
    const auto checkLevel = [&](qint64 used, qint64 capacity, const QString &title) {
        const double percent = capacity > 0 ? 100 * double(used) / double(capacity) : 0;
        if (!usage.stale && percent >= kNearlyFullPercent)
            add(percent >= kFullPercent ? Tone::Bad : Tone::Warn, title,
                tr("%1% used, %2 free")
                    .arg(int(percent))
                    .arg(QLocale::c().formattedDataSize(qMax(capacity - used, 0LL), 1)));
    };
    checkLevel(usage.diskBytes, usage.diskCapacityBytes, tr("%1 is low on disk space"));
    checkLevel(usage.memoryBytes, usage.memoryCapacityBytes, tr("%1 is low on memory"));
}

void Attention::checkUnits()
{
    for (const Unit &unit : m_state.units) {
        if (unit.isFailing()) {
            const QString exit = unit.exitSignal > 0
                                     ? tr("Killed by signal %1").arg(unit.exitSignal)
                                 : unit.exitCode != 0    ? tr("Exit code %1").arg(unit.exitCode)
                                 : unit.result.isEmpty() ? unit.startError
                                                         : unit.result;
            const QString title =
                unit.crashLooping ? tr("%1 is crash-looping") : tr("%1 has failed");
            const QString restarts =
                unit.restarts > 0 ? tr("Restarts: %1").arg(unit.restarts) : QString();
            m_findings.append(
                {Tone::Bad, title.arg(unit.name), joinFacts({exit, restarts, unit.machineName}),
                 "unit", unit.name});
        } else if (waitsForNode(unit)) {
            m_findings.append(
                {Tone::Warn, tr("%1 is not scheduled").arg(unit.name), unit.reason, "placement",
                 unit.name});
        }
    }
}

void Attention::checkPods()
{
    for (const PodGroup &group : m_state.pods) {
        for (const PodState &pod : group.pods) {
            if (pod.health > PodState::Health::Unschedulable)
                continue;
            Finding finding{
                toneOf(pod.health), tr("Pod %1 cannot be scheduled").arg(pod.name), pod.message,
                "kube", "pods/" + pod.name};
            if (pod.health == PodState::Health::Failing) {
                finding.title = tr("Pod %1 is failing").arg(pod.name);
                finding.detail = joinFacts(
                    {pod.status,
                     pod.exitCode < 0 ? QString() : tr("Exit code %1").arg(pod.exitCode),
                     pod.restarts > 0 ? tr("Restarts: %1").arg(pod.restarts) : QString(), group.id,
                     pod.message});
            }
            m_findings.append(finding);
        }
    }
}

Finding Attention::describe(const FleetTask &task) const
{
    Finding finding{Tone::Busy, tr("Rebalance"), task.reason, "task", task.id};
    if (task.kind == FleetTask::Kind::Drain)
        finding.title = tr("Drain of %1").arg(nodeName(task.id));
    else if (task.kind == FleetTask::Kind::Failover)
        finding.title = tr("Failover of %1").arg(task.id);
    else if (task.kind == FleetTask::Kind::Rollout)
        finding.title = (task.goesBack ? tr("Rollback of %1") : tr("Rollout of %1")).arg(task.id);
    finding.done = movesIn(task, UnitMove::State::Moved);
    finding.total = int(task.moves.size());
    return finding;
}

void Attention::checkTask(const FleetTask &task)
{
    using Stage = FleetTask::Stage;
    if (task.kind == FleetTask::Kind::Cordon || task.stage == Stage::Cancelled || task.uncordoned)
        return;
    Finding finding = describe(task);
    finding.tone = Tone::Warn;
    const auto stuck = std::ranges::find_if(task.moves, [](const UnitMove &move) {
        return move.state == UnitMove::State::Blocked || move.state == UnitMove::State::Failed;
    });
    if (finding.detail.isEmpty() && stuck != task.moves.end())
        finding.detail = joinFacts({stuck->unit, stuck->reason});
    if (task.goesBack && task.stage != Stage::Running) {
        finding.title = tr("%1 was rolled back").arg(task.id);
    } else if (task.stage == Stage::Stopped || task.stage == Stage::DeadlinePassed) {
        finding.tone = task.stage == Stage::Stopped ? Tone::Bad : Tone::Warn;
        finding.title =
            (task.stage == Stage::Stopped ? tr("%1 has halted") : tr("%1 has timed out"))
                .arg(finding.title);
    } else if (task.stage == Stage::Running && task.awaitsPromotion) {
        finding.title = tr("%1 awaits promotion").arg(task.id);
        finding.detail = tr("The canaries are healthy. Promote or roll back the rollout.");
    } else if (task.stage == Stage::Running && stuck != task.moves.end() && !task.goesBack) {
        finding.title = tr("%1 is blocked").arg(finding.title);
    } else {
        return;
    }
    m_findings.append(finding);
}

void Attention::checkUpdates()
{
    for (const UpdateGroup &group : m_state.updateGroups) {
        if (group.state == UpdateGroup::State::Halted)
            m_findings.append(
                {Tone::Bad, tr("The update of group %1 has halted").arg(group.name), group.reason,
                 "updateGroup", group.name});
    }
    for (const NodeUpdate &update : m_state.nodeUpdates) {
        const bool hasFailed = update.state == NodeUpdate::State::Failed;
        if (hasFailed || update.state == NodeUpdate::State::RolledBack)
            m_findings.append(
                {Tone::Warn,
                 (hasFailed ? tr("%1 failed to update") : tr("%1 rolled back an update"))
                     .arg(update.nodeName),
                 update.reason, "nodeUpdate", update.id});
    }
}

void Attention::checkCertificates()
{
    for (const AccessEntry &entry : m_state.certificates) {
        // An expired console is merely no longer in use.
        const bool hasExpired = entry.state == u"expired";
        if (entry.state == u"revoked" || !entry.expiry.isValid() ||
            (hasExpired && entry.kind != u"node") ||
            entry.expiry > m_state.now.addDays(kExpiryWarningDays))
            continue;
        m_findings.append(
            {hasExpired ? Tone::Bad : Tone::Warn,
             (hasExpired ? tr("The certificate of %1 has expired")
                         : tr("The certificate of %1 expires soon"))
                 .arg(entry.name),
             tr("Valid until %1").arg(entry.expiry.toLocalTime().toString(u"yyyy-MM-dd HH:mm")),
             "certificate", entry.id});
    }
}

QList<Finding> Attention::operations(const ClusterState &state)
{
    QList<Finding> running;
    for (const FleetTask &task : state.tasks) {
        if (task.stage != FleetTask::Stage::Running || task.kind == FleetTask::Kind::Cordon)
            continue;
        running.append(Attention(state).describe(task));
        if (task.awaitsPromotion)
            running.last().detail = tr("Awaiting promotion");
        if (task.awaitsPromotion || task.goesBack)
            running.last().tone = Tone::Warn;
    }
    for (const UpdateGroup &group : state.updateGroups) {
        const bool isPaused = group.state == UpdateGroup::State::Paused;
        if (isPaused || group.state == UpdateGroup::State::Rolling)
            running.append(
                {isPaused ? Tone::Neutral : Tone::Busy,
                 tr("Update of %1 to %2").arg(group.name, group.targetVersion),
                 isPaused ? tr("Paused") : group.reason, "updateGroup", group.name, QString(),
                 group.updated, group.instances});
    }
    return running;
}

} // namespace qd::models
