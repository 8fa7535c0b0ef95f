// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/incidents.h"

#include "shared/protocol/health/incident_writer.h"

#include <QMap>
#include <QRegularExpression>

namespace qd::health {
namespace {

using Fault = Evidence::Fault;

/// An effect can be noticed this long before its cause, because checks have different periods.
constexpr qint64 kDetectionSeconds = 20;
/// A crash that begins later than this has a cause of its own, or at least is news.
constexpr qint64 kEffectSeconds = 120;

/// The rules of a newer agent come last.
qsizetype positionOf(const QString &rule)
{
    const Rule *const found = findRule(rule.toStdString());
    return found ? found - std::begin(kRules) : std::ssize(kRules);
}

class IncidentGrouping {
public:
    explicit IncidentGrouping(const IncidentFacts &facts)
        : m_facts(facts)
    {
    }

    /// Call it for causes before their effects.
    void add(const HealthProblem &problem)
    {
        const Evidence evidence = m_facts.evidence.value(problem.id);
        if (problem.object == u"*")
            return join(problem.id, Cause::Other, problem);
        if (const auto work = m_facts.covered.constFind(problem.id); work != m_facts.covered.cend())
            return join("work/" + work->id, Cause::Planned, problem);
        for (ProblemGroup &group : m_groups) {
            if (group.cause != Cause::Planned && explains(group, problem, evidence))
                return group.problems.append(problem);
        }
        const auto [id, cause] = ownGroup(problem, evidence);
        join(id, cause, problem);
    }

    const QList<ProblemGroup> &groups() const { return m_groups; }

private:
    void join(const QString &id, Cause cause, const HealthProblem &problem)
    {
        const auto group = std::ranges::find(m_groups, id, &ProblemGroup::id);
        if (group == m_groups.end())
            m_groups.append({id, cause, {problem}});
        else
            group->problems.append(problem);
    }

    /// The group of a problem that no other explains.
    std::pair<QString, Cause> ownGroup(const HealthProblem &problem, const Evidence &evidence) const
    {
        const bool lacksQuorum = !m_groups.isEmpty() && m_groups.first().cause == Cause::NoQuorum;
        if (problem.rule == u"cluster.quorum" ||
            (isNodeDown(problem) && lacksQuorum && !m_facts.workers.contains(problem.node)))
            return {"quorum", Cause::NoQuorum};
        if (isNodeDown(problem))
            return {"node/" + problem.node, Cause::NodeDown};
        if (hasRule(problem, {"disk.space", "trash.threatened"}) ||
            (problem.rule == u"cluster.alarm" && problem.id.endsWith(u"/NoSpace") &&
             !problem.node.isEmpty()) ||
            (problem.rule == u"node.pressure" && problem.cause == u"DiskPressure"))
            return {"disk/" + problem.node, Cause::FullDisk};
        if (hasRule(problem, {"backup.failed", "backup.missed"}))
            return {"backup", Cause::Other};
        // It has the ID of the node's outage, which ends only when the workloads are back.
        if (const QString node = startingNodeOf(problem, evidence); !node.isEmpty())
            return {"node/" + node, Cause::NodeStarting};
        if (problem.kind == u"application" || !evidence.service.isEmpty())
            return {applicationGroup(problem, evidence), Cause::Application};
        return {problem.id, Cause::Other};
    }

    QString startingNodeOf(const HealthProblem &problem, const Evidence &evidence) const
    {
        if (problem.rule == u"check.failed" && problem.object == u"startup")
            return problem.node;
        for (const QString &node : evidence.nodes) {
            if (evidence.fault == Fault::Unschedulable && m_facts.cordoned.contains(node))
                continue; // it waits for the user, and not for the start
            if (m_facts.starting.contains(node) && evidence.fault <= Fault::Unschedulable &&
                evidence.created < m_facts.starting.value(node))
                return node;
        }
        return {};
    }

    /// A service that crashes or waits may only lack another one. Any other fault is its own.
    QString applicationGroup(const HealthProblem &problem, const Evidence &evidence) const
    {
        QString id = "application/" + affectedApplication(problem, m_facts);
        const auto group = std::ranges::find(m_groups, id, &ProblemGroup::id);
        if (group == m_groups.end())
            return id;
        const HealthProblem &first = group->problems.first();
        if (problem.rule == u"deployment.failed" && predates(problem, first)) // it lasts for a day
            return id + u'/' + problem.rule;
        const Evidence known = m_facts.evidence.value(first.id);
        const bool mayDepend = evidence.fault == Fault::None || evidence.fault == Fault::Crash ||
                               (evidence.fault == known.fault && evidence.message == known.message);
        if (evidence.service.isEmpty() || known.service == evidence.service ||
            (mayDepend && follows(problem, first)))
            return id;
        return id + u'/' + evidence.service;
    }

    bool predates(const HealthProblem &problem, const HealthProblem &cause) const
    {
        return onsetOf(problem, m_facts).secsTo(onsetOf(cause, m_facts)) > kDetectionSeconds;
    }

    bool follows(const HealthProblem &problem, const HealthProblem &cause) const
    {
        return !predates(problem, cause) &&
               onsetOf(cause, m_facts).secsTo(onsetOf(problem, m_facts)) <= kEffectSeconds;
    }

    bool explains(
        const ProblemGroup &group, const HealthProblem &problem, const Evidence &evidence) const
    {
        const HealthProblem &first = group.problems.first();
        if (group.cause == Cause::NoQuorum &&
            (hasRule(problem, {"site.alone", "check.failed", "check.node"}) ||
             (hasRule(problem, {"controller.failing", "ingress.stale", "overlay.warning"}) &&
              !predates(problem, first))))
            return true;
        if (group.cause == Cause::NoQuorum || group.cause == Cause::NodeDown) {
            if (hasRule(problem, {"work.overdue"}) && problem.node == first.node)
                return true;
            // The pods that replace those of the node have no link to it.
            if (!evidence.service.isEmpty() && evidence.fault <= Fault::Unschedulable &&
                m_facts.previous.value(problem.id) == group.id)
                return true;
            return std::ranges::any_of(group.problems, [&](const HealthProblem &each) {
                return isNodeDown(each) && outageExplains(each, problem, evidence);
            });
        }
        if (group.cause == Cause::FullDisk)
            return diskExplains(first, problem, evidence);
        if (first.rule == u"volume.full") // it is reported from 80% on, when writes still succeed
            return first.cause.section(u'%', 0, 0).toInt() >= 99 &&
                   evidence.fault == Fault::Crash &&
                   evidence.application == affectedApplication(first, m_facts) &&
                   !predates(problem, first);
        if (first.rule == u"tls.failed")
            return problem.rule == u"ingress.route" && problem.name.startsWith(first.name + u'/') &&
                   mentions(problem.cause, first.object.section(u'/', 1)) &&
                   problem.cause.contains(u"Secret");
        if (hasRule(first, {"dns.down", "overlay.down"}))
            return problem.rule == u"dns.unreachable" && problem.node == first.node;
        return hasRule(first, {"rollout.halted", "update.halted"}) &&
               hasRule(
                   problem,
                   {"unit.failed", "unit.crashLoop", "update.failed", "update.rolledBack"}) &&
               mentions(first.cause, problem.name);
    }

    bool outageExplains(
        const HealthProblem &outage, const HealthProblem &problem, const Evidence &evidence) const
    {
        const bool mayLackData = follows(problem, outage) && !evidence.service.isEmpty() &&
                                 (evidence.fault == Fault::None || evidence.fault == Fault::Crash);
        for (const VolumeFacts &volume : m_facts.volumes) {
            if (volume.node != outage.node && volume.replicaNode != outage.node)
                continue;
            if (volume.name == problem.object)
                return hasRule(
                    problem, {"volume.lost", "volume.down", "volume.degraded", "volume.move"});
            if (volume.isOnlyCopy && volume.node == outage.node && mayLackData &&
                volume.application == evidence.application)
                return true;
        }
        if (hasRule(problem, {"overlay.unreachable", "overlay.link", "mesh.link"}))
            return mentions(problem.name, outage.name);
        return evidence.fault <= Fault::Unschedulable && evidence.nodes.contains(outage.node);
    }

    bool diskExplains(
        const HealthProblem &disk, const HealthProblem &problem, const Evidence &evidence) const
    {
        static const QRegularExpression noSpace(
            "no space|disk (is )?full|not enough disk space",
            QRegularExpression::CaseInsensitiveOption);
        const bool isOnNode = evidence.nodes.contains(disk.node);
        if (evidence.fault == Fault::DiskPressure)
            return isOnNode || evidence.nodes.isEmpty();
        // A receiver's own error comes before that of recording its messages.
        const QString cause =
            problem.cause.section(" · ", 0, problem.rule == u"alert.delivery" ? 0 : -1);
        // A backup's target has a disk of its own.
        if (cause.contains(noSpace) && problem.kind != u"backup" && problem.kind != u"member")
            return isOnNode || problem.node == disk.node;
        return isOnNode && disk.severity == Severity::Error && evidence.fault == Fault::Crash &&
               follows(problem, disk);
    }

    const IncidentFacts &m_facts;
    QList<ProblemGroup> m_groups;
};

} // namespace

Incidents incidentsOf(const Problems &problems, const IncidentFacts &facts)
{
    // The order of the rules, except that routes follow their certificates, and workloads and
    // deployments come last, from the most specific fault on.
    QMultiMap<std::tuple<bool, int, qsizetype, QString>, HealthProblem> ordered;
    for (const HealthProblem &each : problems) {
        const Evidence evidence = facts.evidence.value(each.id);
        const bool isLate = !evidence.service.isEmpty() || each.kind == u"application";
        const qsizetype position = hasRule(each, {"ingress.route", "deployment.failed"})
                                       ? std::ssize(kRules)
                                       : positionOf(each.rule);
        ordered.insert({isLate, -int(evidence.fault), position, each.id}, each);
    }
    IncidentGrouping grouping(facts);
    for (const HealthProblem &problem : std::as_const(ordered))
        grouping.add(problem);
    Incidents incidents;
    for (const ProblemGroup &group : grouping.groups())
        incidents.append(writeIncident(group, facts));
    return rankedIncidents(incidents);
}

Incidents rankedIncidents(Incidents incidents)
{
    using Urgency = std::tuple<bool, bool, qsizetype, int>;
    std::multimap<std::tuple<Urgency, qsizetype, bool, QString, QString>, Incident *> ordered;
    for (Incident &each : incidents) {
        const Urgency urgency{
            each.isPlanned(), each.rule != u"cluster.quorum", -each.sites.size(),
            -int(each.severity)};
        ordered.emplace(
            std::tuple(urgency, positionOf(each.rule), each.object == u"*", each.summary, each.id),
            &each);
    }
    Incidents all;
    all.reserve(incidents.size());
    for (const auto &entry : ordered)
        all.append(std::move(*entry.second));
    return all;
}

int countOf(const Incidents &incidents, Incident::Severity severity)
{
    int count = 0;
    for (const Incident &incident : incidents)
        count += incident.severity == severity && !incident.isPlanned() ? incident.count : 0;
    return count;
}

} // namespace qd::health
