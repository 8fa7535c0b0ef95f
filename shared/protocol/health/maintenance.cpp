// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/maintenance.h"

#include "shared/protocol/health/incident_writer.h"
#include "shared/protocol/health/planned_work.h"

#include <QSet>

namespace qd::health {
namespace {

using Kind = PlannedWork::Kind;
using Fault = Evidence::Fault;

/// Times are stored in whole seconds, and by different nodes.
constexpr qint64 kClockSlackSeconds = 3;

bool coversNode(const PlannedWork &work, const HealthProblem &problem)
{
    if (hasRule(problem, {"node.cordoned", "node.drained"}))
        return problem.node == work.node && work.kind == Kind::Reboot && !work.hasEnded;
    if (work.kind == Kind::Start)
        return problem.rule == u"check.failed" && problem.object == u"startup" &&
               problem.node == work.node;
    if (!work.stopsAgent)
        return false;
    if (problem.rule == u"rollout.blocked") // a drain waits for the node's return
        return (problem.object == work.node && problem.cause.contains(u"is unavailable")) ||
               (problem.cause.contains(u"the copy to ") && mentions(problem.cause, work.subject));
    if (problem.rule == u"ingress.down" && work.kind == Kind::Upgrade) // it outlives the agent
        return false;
    if (isNodeDown(problem))
        return problem.node == work.node && !work.hasEnded;
    if (hasRule(problem, {"overlay.unreachable", "overlay.link", "mesh.link"}))
        return mentions(problem.name, work.subject);
    return problem.node == work.node &&
           hasRule(
               problem, {"check.node", "check.failed", "node.engine", "node.oldAgent",
                         "node.oldEngine", "overlay.down", "overlay.warning", "mesh.node",
                         "dns.down", "dns.unreachable", "ingress.down", "ingress.stale"});
}

/// A program may exit while the database that it needs is away.
bool mayCrashFrom(const PlannedWork &work, const QString &application, const IncidentFacts &facts)
{
    if (work.kind == Kind::Deployment || (work.hasEnded && work.kind != Kind::Reboot))
        return false;
    return std::ranges::any_of(facts.volumes, [&](const VolumeFacts &volume) {
        return volume.application == application && work.volumes.contains(volume.name) &&
               (volume.isOnlyCopy || work.kind != Kind::Reboot);
    });
}

bool coversWorkload(const PlannedWork &work, const Evidence &evidence, const IncidentFacts &facts)
{
    const bool isOnItsNode = work.kind != Kind::Upgrade && evidence.nodes.contains(work.node);
    if (evidence.cannotStart || (!isOnItsNode && !work.applications.contains(evidence.application)))
        return false;
    // A new pod that fits on no node is a failed step of its deployment.
    return evidence.fault == Fault::None ||
           (evidence.fault == Fault::Unschedulable && work.kind != Kind::Deployment) ||
           (evidence.fault == Fault::Crash && mayCrashFrom(work, evidence.application, facts));
}

/// The applications with a pod that fits on no node until the user lifts a cordon. One whose volume
/// is moving may only wait for that.
QSet<QString> strandedApplications(const QList<PlannedWork> &planned, const IncidentFacts &facts)
{
    QSet<QString> stranded;
    for (const Evidence &each : facts.evidence) {
        const auto isNeeded = [&each](const QString &node) {
            return each.nodes.isEmpty() || each.nodes.contains(node);
        };
        if (each.fault == Fault::Unschedulable && std::ranges::any_of(facts.cordoned, isNeeded))
            stranded += each.application;
    }
    for (const VolumeFacts &volume : facts.volumes) {
        const auto isMoving = [&volume](const PlannedWork &work) {
            return !work.hasEnded && work.volumes.contains(volume.name);
        };
        if (std::ranges::any_of(planned, isMoving))
            stranded.remove(volume.application);
    }
    stranded.remove(QString());
    return stranded;
}

bool names(const PlannedWork &work, const HealthProblem &problem, const IncidentFacts &facts)
{
    const Evidence evidence = facts.evidence.value(problem.id);
    if (problem.rule == u"ingress.route")
        return problem.cause.contains(u"no endpoints") &&
               work.applications.contains(evidence.application);
    if (!evidence.service.isEmpty())
        return coversWorkload(work, evidence, facts);
    if (problem.rule == u"service.endpoints") // its workload is not there yet, or no longer
        return work.applications.contains(evidence.application);
    if (hasRule(problem, {"volume.lost", "volume.down", "volume.degraded"}))
        return work.volumes.contains(problem.object) && work.kind != Kind::Backup;
    if (problem.rule == u"volume.move") // it continues when the node is back
        return work.stopsAgent &&
               (work.volumes.contains(problem.object) || mentions(problem.cause, work.subject));
    if (problem.rule == u"unit.unscheduled")
        return work.units.contains(problem.object);
    return !work.node.isEmpty() && coversNode(work, problem);
}

/// Invalid if the work does not cover the problem.
QDateTime
deadlineOf(const PlannedWork &work, const HealthProblem &problem, const IncidentFacts &facts)
{
    if (problem.object == u"*" || !names(work, problem, facts))
        return {};
    // A node was alive when it began the work, whatever the time of its last heartbeat. And it is
    // outdated before its upgrade.
    const QDateTime onset = onsetOf(problem, facts);
    const bool mayPredate = isNodeDown(problem) || problem.rule.startsWith(u"node.old");
    if (!mayPredate && work.since.isValid() && onset.addSecs(kClockSlackSeconds) < work.since)
        return {};
    const WorkRules &rules = rulesOf(work.kind);
    QDateTime until = work.until.isValid() ? work.until : onset.addSecs(rules.limitSeconds);
    if (work.returned.isValid())
        until = std::min(until, work.returned.addSecs(rules.settleSeconds));
    return facts.now < until ? until : QDateTime();
}

} // namespace

QHash<QString, PlannedWork>
coverageOf(const Problems &problems, const QList<PlannedWork> &planned, const IncidentFacts &facts)
{
    QHash<QString, PlannedWork> covered;
    if (std::ranges::count(problems, QLatin1String("cluster.quorum"), &HealthProblem::rule) > 0)
        return covered;

    // What also depends on a node that has failed does not return with the end of the work.
    QStringList failedNodes;
    for (const HealthProblem &problem : problems) {
        const auto isAway = [&](const PlannedWork &work) {
            return deadlineOf(work, problem, facts).isValid();
        };
        if (isNodeDown(problem) && std::ranges::none_of(planned, isAway))
            failedNodes += problem.node;
    }
    const auto needsFailedNode = [&](const HealthProblem &problem) {
        QStringList nodes = facts.evidence.value(problem.id).nodes;
        for (const VolumeFacts &volume : facts.volumes) {
            if (volume.name == problem.object)
                nodes << volume.node << volume.replicaNode;
        }
        return std::ranges::find_first_of(nodes, failedNodes) != nodes.end();
    };

    const QSet<QString> stranded = strandedApplications(planned, facts);
    for (const HealthProblem &problem : problems) {
        const bool isStranded = stranded.contains(facts.evidence.value(problem.id).application);
        for (PlannedWork work : needsFailedNode(problem) ? QList<PlannedWork>() : planned) {
            if (isStranded && work.kind != Kind::Reboot && work.kind != Kind::Upgrade)
                continue; // only these lift a cordon by themselves
            work.until = deadlineOf(work, problem, facts);
            if (work.until.isValid() && !covered.contains(problem.id))
                covered.insert(problem.id, work);
        }
    }
    return covered;
}

Problems overdueProblems(const QList<PlannedWork> &planned, const QDateTime &now)
{
    Problems problems;
    for (const PlannedWork &work : planned) {
        if (work.hasEnded || work.kind == Kind::Start || !work.until.isValid() || now < work.until)
            continue;
        problems += problemOf(
            "work.overdue", Severity::Warning, {work.id, titleOf(work), work.node}, work.reason);
        problems.last().since = work.until;
    }
    return problems;
}

} // namespace qd::health
