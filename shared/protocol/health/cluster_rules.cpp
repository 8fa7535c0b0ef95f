// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/cluster_rules.h"

#include "shared/base/string_utils.h"
#include "shared/protocol/api/methods/sso.h"
#include "shared/protocol/health/alarms.h"
#include "shared/protocol/health/wording.h"
#include "shared/protocol/model/pod_move.h"

#include <QMetaEnum>
#include <QSet>

namespace qd::health {
namespace {

QString restartsText(qint64 restarts)
{
    return restarts > 0 ? QStringLiteral("Restarts: %1").arg(restarts) : QString();
}

QString failureText(const Unit &unit)
{
    if (unit.exitSignal > 0)
        return QStringLiteral("Killed by signal %1").arg(unit.exitSignal);
    if (unit.exitCode != 0)
        return unitExitText(unit.exitCode);
    return unit.result.isEmpty() ? unit.startError : unit.result;
}

class ClusterChecks {
public:
    explicit ClusterChecks(const ClusterFacts &facts)
        : m_facts(facts)
    {
    }

    Problems run()
    {
        checkQuorum();
        checkNodes();
        for (const FleetTask &task : m_facts.tasks)
            checkTask(task);
        for (const UpdateGroup &group : m_facts.updateGroups) {
            if (group.state == UpdateGroup::State::Halted)
                add("update.halted", Severity::Error, {group.name, group.name}, group.reason);
        }
        checkUnits();
        checkPods();
        for (const AccessEntry &entry : m_facts.certificates)
            checkCertificate(entry);
        for (HealthProblem &problem : m_problems)
            problem.since = startOf(problem);
        return m_problems;
    }

private:
    /// Invalid unless the facts show it. A node is declared lost well after its last heartbeat.
    QDateTime startOf(const HealthProblem &problem) const
    {
        if (problem.rule == u"cluster.quorum")
            return m_facts.now.addSecs(-m_facts.quorum.staleSeconds);
        if (problem.rule == u"unit.failed") {
            const auto unit = std::ranges::find(m_facts.units, problem.object, &Unit::name);
            return unit == m_facts.units.end() ? QDateTime() : unit->since;
        }
        if (problem.rule != u"node.lost" && problem.rule != u"node.silent")
            return {};
        for (const SilentNode &node : m_facts.quorum.silentNodes) {
            if (node.nodeId == problem.node && (node.seconds > 0 || problem.rule == u"node.silent"))
                return m_facts.now.addSecs(-node.seconds);
        }
        return std::ranges::find(m_facts.nodes, problem.node, &Node::id)->lastSeen;
    }

    void add(RuleId rule, Severity severity, const Subject &subject, const QString &cause)
    {
        m_problems.append(problemOf(rule, severity, subject, cause));
    }

    void addUnlisted(RuleId rule, Severity severity, int count)
    {
        if (count > 0)
            m_problems.append(unlistedProblems(rule, severity, count));
    }

    void checkQuorum()
    {
        if (!m_facts.quorum.quorum)
            add("cluster.quorum", Severity::Error, {},
                QT_TRANSLATE_NOOP(
                    "Health",
                    "Writes and scheduling are blocked until a majority of voters is reachable"));
        const auto voters = std::ranges::count_if(m_facts.nodes, &Node::isVoter);
        if (voters > kMaxAdvisedVoters && !m_facts.usesExternalEtcd)
            add("cluster.voters", Severity::Warning, {{}, QString::number(voters)},
                QT_TRANSLATE_NOOP("Health", "More than seven slow down every write"));
        for (const Alarm &alarm : m_facts.alarms) {
            const auto node = std::ranges::find(m_facts.nodes, alarm.member, &Node::raftId);
            const bool hasNode = !alarm.member.isEmpty() && node != m_facts.nodes.end();
            add("cluster.alarm", Severity::Error,
                {alarm.name, alarm.name, hasNode ? node->id : QString(), alarm.name},
                alarmText(alarm));
            m_problems.last().id +=
                u'/' +
                QLatin1String(QMetaEnum::fromType<Alarm::Kind>().valueToKey(int(alarm.kind)));
        }
    }

    /// A drained node is a problem only once it may have been forgotten, or if no other is left.
    bool wasJustDrained(const Node &node) const
    {
        constexpr qint64 kMaintenanceSeconds = 3600;
        const auto task = std::ranges::find(m_facts.tasks, node.id, &FleetTask::id);
        return task != m_facts.tasks.end() && task->ended.isValid() &&
               qAbs(task->ended.secsTo(m_facts.now)) < kMaintenanceSeconds &&
               std::ranges::any_of(m_facts.nodes, [](const Node &other) {
                   return other.state == Node::State::Ready && other.cordon == Node::Cordon::None;
               });
    }

    void checkNodes()
    {
        QSet<QString> silent;
        for (const SilentNode &node : m_facts.quorum.silentNodes)
            silent.insert(node.nodeId);
        const bool hasWorkers = std::ranges::any_of(m_facts.nodes, &Node::worker);
        for (const Node &node : m_facts.nodes) {
            const Subject subject = Subject::ofNode(node.id, shownName(node.name, node.id));
            // With workers, voters are meant to be kept free of workloads.
            const Node::Cordon cordon =
                hasWorkers && !node.worker ? Node::Cordon::None : node.cordon;
            const char *const cordonCause =
                QT_TRANSLATE_NOOP("Health", "It accepts no new workloads until it is uncordoned");
            if (node.state == Node::State::Lost)
                add("node.lost", Severity::Error, subject,
                    QT_TRANSLATE_NOOP("Health", "It has stopped sending heartbeats"));
            else if (node.state == Node::State::Ready && silent.contains(node.id))
                add("node.silent", Severity::Error, subject,
                    QT_TRANSLATE_NOOP("Health", "Its agent has stopped sending heartbeats"));
            else if (cordon == Node::Cordon::Cordoned)
                add("node.cordoned", Severity::Warning, subject, cordonCause);
            else if (cordon == Node::Cordon::Drained && !wasJustDrained(node))
                add("node.drained", Severity::Warning, subject, cordonCause);
        }
    }

    void checkUnits()
    {
        int failing = m_facts.failingUnits;
        int waiting = m_facts.waitingUnits;
        for (const Unit &unit : m_facts.units) {
            const Subject subject{unit.name, unit.name, unit.machineId, unit.machineName};
            if (unit.isFailing()) {
                --failing;
                add(unit.crashLooping ? RuleId("unit.crashLoop") : RuleId("unit.failed"),
                    Severity::Error, subject,
                    joinFacts({failureText(unit), restartsText(unit.restarts), unit.machineName}));
            } else if (waitsForNode(unit)) {
                --waiting;
                add("unit.unscheduled", Severity::Warning, subject, unit.reason);
            }
        }
        addUnlisted("unit.failed", Severity::Error, failing);
        addUnlisted("unit.unscheduled", Severity::Warning, waiting);
    }

    void checkPods()
    {
        int failing = 0;
        int unschedulable = 0;
        for (const PodGroup &group : m_facts.pods) {
            failing += group.failing;
            unschedulable += group.unschedulable;
            for (const PodState &pod : group.pods) {
                if (pod.unstable)
                    add("object.failing", Severity::Warning,
                        {"pods/" + pod.name, "Pod " + pod.name},
                        QStringLiteral("It keeps exiting with code %1").arg(pod.exitCode));
                if (pod.health == PodState::Health::Unschedulable) {
                    --unschedulable;
                    add("pod.unschedulable", Severity::Warning, {"pods/" + pod.name, pod.name},
                        pod.message);
                } else if (pod.health == PodState::Health::Failing) {
                    --failing;
                    const QString exit = pod.exitCode < 0
                                             ? QString()
                                             : QStringLiteral("Exit code %1").arg(pod.exitCode);
                    add("pod.failing", Severity::Error,
                        {"pods/" + pod.name, pod.name, group.node, group.id},
                        joinFacts(
                            {pod.status, exit, restartsText(pod.restarts), group.id, pod.message}));
                }
            }
        }
        addUnlisted("pod.failing", Severity::Error, failing);
        addUnlisted("pod.unschedulable", Severity::Warning, unschedulable);
    }

    QString titleOf(const FleetTask &task) const
    {
        if (task.kind == FleetTask::Kind::Drain) {
            const auto node = std::ranges::find(m_facts.nodes, task.id, &Node::id);
            return "Drain of " +
                   shownName(node == m_facts.nodes.end() ? QString() : node->name, task.id);
        }
        if (task.kind == FleetTask::Kind::Failover)
            return "Failover of " + task.id;
        if (task.kind == FleetTask::Kind::Rollout)
            return (task.goesBack ? "Rollback of " : "Rollout of ") + task.id;
        return QStringLiteral("Rebalance");
    }

    /// A budget is also used up while the replacement of an evicted pod starts, so it gets time.
    bool isHeldByBudget(const FleetTask &task, const UnitMove &move) const
    {
        constexpr qint64 kPatienceSeconds = 150;
        return move.state == UnitMove::State::Waiting &&
               move.reason.startsWith(kSpentBudgetReason) &&
               task.since.secsTo(m_facts.now) >= kPatienceSeconds;
    }

    void checkTask(const FleetTask &task)
    {
        using Stage = FleetTask::Stage;
        if (task.kind == FleetTask::Kind::Cordon || task.stage == Stage::Cancelled ||
            task.uncordoned)
            return;
        const auto stuck = std::ranges::find_if(task.moves, [&](const UnitMove &move) {
            return move.state == UnitMove::State::Blocked ||
                   move.state == UnitMove::State::Failed || isHeldByBudget(task, move);
        });
        const bool isStuck = stuck != task.moves.end();
        const QString reason = task.reason == kRequestedDrainReason ? QString() : task.reason;
        const QString move = isStuck ? joinFacts({stuck->unit, stuck->reason}) : QString();
        const bool isDraining = task.kind == FleetTask::Kind::Drain && task.stage == Stage::Running;
        const QString cause = reason.isEmpty() || (isDraining && isStuck) ? move : reason;
        if (task.goesBack && task.stage != Stage::Running)
            add("rollout.rolledBack", Severity::Warning, {task.id, task.id}, cause);
        else if (task.stage == Stage::Stopped)
            add("rollout.halted", Severity::Error, {task.id, titleOf(task)}, cause);
        else if (task.stage == Stage::DeadlinePassed)
            add("rollout.timedOut", Severity::Warning, {task.id, titleOf(task)}, cause);
        else if (task.stage == Stage::Running && task.awaitsPromotion)
            add("rollout.canary", Severity::Warning, {task.id, task.id},
                QT_TRANSLATE_NOOP("Health", "The canaries are healthy"));
        else if (task.stage == Stage::Running && isStuck && !task.goesBack)
            add("rollout.blocked", Severity::Warning, {task.id, titleOf(task)}, cause);
    }

    void checkCertificate(const AccessEntry &entry)
    {
        // An expired console is merely no longer in use.
        const bool hasExpired = entry.state == u"expired";
        if (entry.state == u"revoked" || !entry.expiry.isValid() ||
            (hasExpired && entry.kind != u"node") || entry.name.startsWith(sso::kIdentityPrefix) ||
            entry.expiry > m_facts.now.addDays(kExpiryWarningDays))
            return;
        add(hasExpired ? RuleId("certificate.expired") : RuleId("certificate.expiring"),
            hasExpired ? Severity::Error : Severity::Warning, {entry.id, entry.name},
            "Valid until " + entry.expiry.toUTC().toString(u"yyyy-MM-dd HH:mm") + " UTC");
    }

    const ClusterFacts &m_facts;
    Problems m_problems;
};

} // namespace

Problems clusterProblems(const ClusterFacts &facts)
{
    return ClusterChecks(facts).run();
}

Problems usageProblems(const NodeUsage &usage)
{
    Problems problems;
    const auto checkLevel = [&](RuleId rule, qint64 used, qint64 capacity) {
        const double percent = capacity > 0 ? 100 * double(used) / double(capacity) : 0;
        if (usage.stale || percent < kNearlyFullPercent)
            return;
        problems.append(problemOf(
            rule, percent >= kFullPercent ? Severity::Error : Severity::Warning,
            Subject::ofNode(usage.node, shownName(usage.nodeName, usage.node)),
            QStringLiteral("%1% used, %2 free")
                .arg(int(percent))
                .arg(formatSize(qMax(capacity - used, 0LL)))));
    };
    checkLevel("disk.space", usage.diskBytes, usage.diskCapacityBytes);
    checkLevel("node.memory", usage.memoryBytes, usage.memoryCapacityBytes);
    return problems;
}

Problems updateProblems(const NodeUpdate &update)
{
    const Subject subject = Subject::ofNode(update.id, update.nodeName);
    if (update.state == NodeUpdate::State::Failed)
        return {problemOf("update.failed", Severity::Warning, subject, update.reason)};
    if (update.state == NodeUpdate::State::RolledBack)
        return {problemOf("update.rolledBack", Severity::Warning, subject, update.reason)};
    return {};
}

bool waitsForNode(const Unit &unit)
{
    return unit.machineId.isEmpty() && !unit.global && unit.current != unit.desired;
}

} // namespace qd::health
