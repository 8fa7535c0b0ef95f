// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/attention.h"

#include "shared/formats/codec/codec.h"
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/health/wording.h"

namespace qd::models {
namespace {

health::Problems localProblems(const ClusterState &state)
{
    health::ClusterFacts facts{
        .now = state.now,
        .quorum = state.staleness.status,
        .nodes = state.nodes,
        .alarms = state.alarms,
        .usesExternalEtcd = state.usesExternalEtcd,
        .units = state.units,
        .pods = state.pods.values(),
        .tasks = state.tasks.values(),
        .updateGroups = state.updateGroups.values(),
        .certificates = state.certificates.values()};
    facts.quorum.quorum = state.staleness.cause != session::Staleness::Cause::NoQuorum;
    for (const auto &counts : state.unitCounts) {
        facts.failingUnits += counts[Tone::Bad];
        facts.waitingUnits += counts[Tone::Warn];
    }
    health::Problems problems = health::clusterProblems(facts);
    for (const Node &node : state.nodes) {
        NodeUsage usage = state.usage.value(node.id);
        usage.nodeName = node.name;
        if (node.state != Node::State::Lost)
            problems += health::usageProblems(usage);
    }
    for (const NodeUpdate &update : state.nodeUpdates)
        problems += health::updateProblems(update);
    return problems;
}

int movesIn(const FleetTask &task, UnitMove::State state)
{
    return int(std::ranges::count(task.moves, state, &UnitMove::state));
}

} // namespace

health::Problems Attention::problems(const ClusterState &state)
{
    if (!state.reported)
        return health::ranked(localProblems(state));
    return health::ranked(*state.reported);
}

QList<Finding> Attention::findings(const ClusterState &state, const health::Incidents &incidents)
{
    QList<Finding> findings;
    if (state.staleness.cause == session::Staleness::Cause::Disconnected)
        findings.append(
            {Tone::Bad, tr("The connection is lost"), tr("Showing the last known state"), "node"});
    for (const Incident &original : incidents) {
        const Incident incident = health::translatedIncident(original);
        const std::array tones{Tone::Neutral, Tone::Warn, Tone::Bad};
        findings.append(
            {.tone = incident.isPlanned() ? Tone::Busy : tones.at(size_t(incident.severity)),
             .title = incident.summary,
             // The directory of a fenced copy is on the page of the volumes.
             .detail = incident.rule == u"volume.fenced" ? QString() : incident.cause,
             .kind = incident.kind,
             .key = incident.object,
             .node = incident.kind == u"nodeUnit" ? incident.node : QString(),
             .remedy = incident.remedy,
             .rule = incident.rule,
             .machine = incident.node,
             .incident = incident});
    }
    return findings;
}

QVariantList Attention::rows(const QList<Finding> &findings)
{
    QVariantList rows;
    for (const Finding &each : findings) {
        QVariantMap row = codec::toJson(each.incident).toVariantMap();
        row.insert(QVariantMap{
            {"tone", int(each.tone)},
            {"title", each.title},
            {"detail", each.detail},
            {"machine", each.machine},
            {"kind", each.kind},
            {"key", each.key},
            {"node", each.node},
            {"done", each.done},
            {"total", each.total},
            {"affects", health::shortList(each.incident.applications)}});
        rows.append(row);
    }
    return rows;
}

Finding Attention::describe(const ClusterState &state, const FleetTask &task)
{
    const auto node = std::ranges::find(state.nodes, task.id, &Node::id);
    Finding finding{Tone::Busy, tr("Rebalance"), task.reason, "task", task.id};
    if (task.kind == FleetTask::Kind::Drain)
        finding.title =
            tr("Drain of %1")
                .arg(shownName(node == state.nodes.end() ? QString() : node->name, task.id));
    else if (task.kind == FleetTask::Kind::Failover)
        finding.title = tr("Failover of %1").arg(task.id);
    else if (task.kind == FleetTask::Kind::Rollout)
        finding.title = (task.goesBack ? tr("Rollback of %1") : tr("Rollout of %1")).arg(task.id);
    finding.done = movesIn(task, UnitMove::State::Moved);
    finding.total = int(task.moves.size());
    return finding;
}

QList<Finding> Attention::operations(const ClusterState &state)
{
    QList<Finding> running;
    for (const FleetTask &task : state.tasks) {
        if (task.stage != FleetTask::Stage::Running || task.kind == FleetTask::Kind::Cordon)
            continue;
        running.append(describe(state, task));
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
                 group.targetVersion.isEmpty()
                     ? tr("Updates of group %1").arg(group.name)
                     : tr("Update of %1 to %2").arg(group.name, group.targetVersion),
                 isPaused ? tr("Paused") : group.reason, "updateGroup", group.name, QString(),
                 group.updated, group.instances});
    }
    return running;
}

} // namespace qd::models
