// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/health_tracker.h"

#include "shared/protocol/health/wording.h"

#include <QSet>

namespace qd::alerts {
namespace {

/// A silent node turns into a lost one, which must not look like a recovery.
QString alertRule(const HealthProblem &problem)
{
    return problem.rule == u"node.silent" ? QStringLiteral("node.lost") : problem.rule;
}

bool startsWithAny(const QString &rule, const QStringList &prefixes)
{
    return std::ranges::any_of(
        prefixes, [&rule](const QString &prefix) { return rule.startsWith(prefix); });
}

/// Whichever node leads reports these as its own, but they concern the cluster.
bool isReportedByLeader(const HealthProblem &problem)
{
    static const QStringList prefixes{"address.", "alert.",     "automation.", "backup.",
                                      "trash.",   "ingress.",   "encryption.", "tls.",
                                      "volume.",  "deployment."};
    return startsWithAny(problem.rule, prefixes) && problem.object != problem.node;
}

/// Whether the evaluating voter finds the problem by itself, without another node's checks.
bool isFoundInStore(const QString &rule)
{
    static const QStringList prefixes{"alert.",         "certificate.",
                                      "check.node",     "cluster.",
                                      "node.cordoned",  "node.drained",
                                      "node.lost",      "object.",
                                      "pod.",           "work.",
                                      "rollout.",       "unit.failed",
                                      "workload.",      "service.endpoints",
                                      "unit.crashLoop", "unit.unscheduled",
                                      "update.halted",  "application.unhealthy"};
    return startsWithAny(rule, prefixes);
}

/// Whether `problem` says that the absence of the alert's problem proves nothing.
bool hides(const HealthProblem &problem, const Alert &alert)
{
    const QString rule = alertRule(problem);
    const bool isUnlisted = problem.object == u"*";
    if (isUnlisted && rule == alert.rule)
        return true;
    if (rule == u"cluster.quorum")
        return true;
    if (rule == u"check.failed" && problem.node.isEmpty())
        return alert.rule != rule;
    const bool isSameNode = !alert.node.isEmpty() && (isUnlisted || problem.node == alert.node);
    if (isFoundInStore(alert.rule))
        return isSameNode && rule == u"check.node" && alert.rule == u"node.lost";
    if (rule == u"check.failed" || rule == u"check.node")
        return alert.rule != rule && (isSameNode || alert.node.isEmpty());
    return isSameNode && rule == u"node.lost";
}

} // namespace

Alert alertOf(const HealthProblem &problem)
{
    const QString rule = alertRule(problem);
    const bool isOfCluster = !problem.node.isEmpty() && isReportedByLeader(problem);
    return {
        .id = kHealthSource + u'/' + rule +
              (isOfCluster ? u'/' + problem.object : problem.id.mid(problem.rule.size())),
        .source = kHealthSource,
        .rule = rule,
        .key = problem.object == u"*" ? problem.object : problem.name,
        .severity =
            QLatin1String(std::array{"info", "warning", "error"}.at(size_t(problem.severity))),
        .summary = problem.summary,
        .details = health::joinFacts({problem.cause, problem.remedy}),
        .node = isOfCluster ? QString() : problem.node,
        .since = problem.since};
}

Alert alertOf(const HealthProblem &problem, const Incident &incident)
{
    Alert alert = alertOf(problem);
    alert.incident = incident.id;
    alert.symptom = incident.problems.value(0, problem.id) != problem.id;
    if (!incident.id.isEmpty() && !alert.symptom) {
        alert.summary = incident.summary;
        alert.details = health::detailLines(incident).join(u'\n');
    }
    return alert;
}

const Alerts &HealthTracker::update(
    const health::Problems &problems, qint64 nowMs, const health::Incidents &incidents,
    const std::function<bool(const Alert &)> &isUnsent)
{
    QHash<QString, Incident> owners;
    for (const Incident &incident : incidents) {
        for (const QString &problem : incident.problems)
            owners.insert(problem, incident);
    }
    QMap<QString, Alert> next;
    QSet<QString> planned;
    const QMap<QString, qint64> apartSinceMs = std::exchange(m_apartSinceMs, {});
    for (const HealthProblem &problem : problems) {
        if (problem.rule == u"cluster.quorum") // see QuorumReporter
            continue;
        Alert alert = alertOf(problem, owners.value(problem.id));
        const Alert *const known = findAlert(m_alerts, alert.id);
        if (owners.value(problem.id).isPlanned()) {
            planned += alert.id;
            if (known && !(isUnsent && isUnsent(*known)))
                next.insert(alert.id, *known);
            continue;
        }
        if (known) {
            alert.since = known->since;
            const qint64 sinceMs = apartSinceMs.value(alert.id, nowMs);
            if (known->symptom && known->incident != alert.incident &&
                nowMs - sinceMs < kAftermathMs) {
                m_apartSinceMs.insert(alert.id, sinceMs);
                alert.incident = known->incident;
                alert.symptom = true;
            }
        }
        next.insert(alert.id, alert);
    }
    const QMap<QString, qint64> absentSinceMs = std::exchange(m_absentSinceMs, {});
    for (Alert alert : std::as_const(m_alerts)) {
        if (next.contains(alert.id) || planned.contains(alert.id) || next.size() >= kMaxAlerts)
            continue;
        alert.symptom |= std::ranges::count(incidents, alert.incident, &Incident::id) > 0;
        if (std::ranges::any_of(problems, [&](const auto &each) { return hides(each, alert); })) {
            alert.stale = true;
        } else {
            const qint64 sinceMs = absentSinceMs.value(alert.id, nowMs);
            const bool movesWithLeader = alert.node.isEmpty() && !isFoundInStore(alert.rule) &&
                                         !(isUnsent && isUnsent(alert));
            if (nowMs - sinceMs >= (movesWithLeader ? kHandoverClearMs : kClearMs))
                continue;
            m_absentSinceMs.insert(alert.id, sinceMs);
        }
        next.insert(alert.id, alert);
    }
    m_alerts = next.values();
    return m_alerts;
}

} // namespace qd::alerts
