// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/states.h"

#include "agent/store/raft/check.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/health/incident_writer.h"
#include "shared/protocol/health/planned_work.h"
#include "shared/protocol/health/wording.h"

namespace qd::health {
namespace {

using Word = ObjectState::State;
using Activity = ServiceView::Activity;
using WorkKind = PlannedWork::Kind;

/// A state without its object.
struct Verdict {
    Word word = Word::Running;
    QString cause = {};
    QDateTime since = {};
    QDateTime until = {};
};

Verdict verdictOf(const PlannedWork &work)
{
    QString title = titleOf(work);
    title[0] = title[0].toUpper();
    return {
        work.kind == WorkKind::Deployment ? Word::Deploying : Word::Maintenance,
        joinFacts({title, work.reason}), work.since, work.until};
}

void keepWorse(Verdict &verdict, const Verdict &other)
{
    if (other.word > verdict.word)
        verdict = other;
}

ObjectState rowOf(const char *kind, const QString &object, const QString &name, const Verdict &is)
{
    return {QLatin1String(kind) + u'/' + object, kind,     object,  name, is.word,
            is.cause.left(kMaxTextLength),       is.since, is.until};
}

class StateJudge {
public:
    explicit StateJudge(const StateFacts &facts)
        : m_facts(facts)
    {
        for (const HealthProblem &problem : facts.problems) {
            if (problem.rule == u"cluster.quorum")
                m_noQuorum = Verdict{Word::Unknown, problem.summary, problem.since};
            if (const kube::ObjectPtr workload = facts.workloads.value(problem.id))
                m_byWorkload[workload->uid] += problem;
            else if (!problem.object.isEmpty())
                m_byObject[problem.object] += problem;
            if (isNodeDown(problem))
                noteSilence(problem);
        }
        m_entranceFailures = entranceFailures();
    }

    States run()
    {
        for (const Node &node : m_facts.nodes) {
            if (node.role != Node::Role::Proxy)
                m_result.rows += rowOf("node", node.id, shownName(node.name, node.id), judge(node));
        }
        for (const Unit &unit : m_facts.units)
            m_result.rows +=
                rowOf("unit", unit.name, unit.name, m_noQuorum ? judgeAlone(unit) : judge(unit));

        QMap<QString, QList<ObjectState>> applications;
        for (const ServiceView &service : servicesOf(m_facts.objects, m_facts.routes))
            applications[service.application] += rowOfService(service);
        for (const PlannedWork &work : m_facts.planned) { // it may have no workload yet
            if (work.id.startsWith(u"application/") && !work.hasEnded)
                applications[work.subject];
        }
        for (const auto &[key, services] : applications.asKeyValueRange())
            m_result.rows << rowOfApplication(key, services) << services;
        return m_result;
    }

private:
    /// That of the planned work that covers the problem, or else `word`.
    Verdict verdictOn(const HealthProblem &problem, Word word) const
    {
        const auto work = m_facts.links.covered.constFind(problem.id);
        if (work != m_facts.links.covered.cend())
            return verdictOf(*work);
        const Evidence evidence = m_facts.links.evidence.value(problem.id);
        const QString cause = !evidence.message.isEmpty() ? evidence.message
                              : evidence.service.isEmpty()
                                  ? joinFacts({problem.summary, problem.cause})
                                  : problem.cause;
        return {word, plainWords(cause), problem.since};
    }

    /// Pods stay ready in the store until their node is declared lost. An upgrade stops none.
    void noteSilence(const HealthProblem &outage)
    {
        const auto work = m_facts.links.covered.constFind(outage.id);
        if (work != m_facts.links.covered.cend() && work->kind == WorkKind::Upgrade)
            return;
        m_silentNodes.insert(outage.node, outage);
        const kube::State &state = m_facts.objects;
        for (const auto &[key, node] : state.all(kube::Kind::Node)) {
            if (kube::stringAt(node->json, "status.nodeInfo.machineID") != outage.node)
                continue;
            for (const kube::ObjectPtr &pod : state.podsOnNode(key.name)) {
                if (!pod->deleting && kube::isPodReady(pod->json))
                    m_silentPods[controllingWorkload(state, controllingWorkload(state, pod))
                                     ->uid] += outage;
            }
        }
    }

    /// Empty if some node serves the routes. Otherwise why each of them does not.
    Problems entranceFailures() const
    {
        Problems failures;
        QStringList serving = m_facts.ingress.entrances();
        for (const HealthProblem &problem : m_facts.problems) {
            if (problem.rule == u"ingress.down" && problem.object == u"ingress")
                return {problem};
            if ((problem.rule == u"ingress.down" || m_silentNodes.value(problem.node) == problem) &&
                serving.removeAll(problem.node) > 0)
                failures += problem;
        }
        return m_facts.ingress.enabled && serving.isEmpty() ? failures : Problems();
    }

    Verdict judge(const Node &node) const
    {
        Verdict verdict;
        if (node.state == Node::State::Joining)
            verdict = {Word::Deploying, "It is joining"};
        if (node.cordon == Node::Cordon::Drained)
            verdict = {Word::Maintenance, "It is drained"};
        for (const PlannedWork &work : m_facts.planned) {
            if (work.node == node.id && !work.hasEnded && work.kind != WorkKind::Start)
                keepWorse(verdict, verdictOf(work));
        }
        for (const HealthProblem &problem : m_facts.problems) {
            const bool isOwn = hasRule(problem, {"check.failed", "cluster.alarm", "work.overdue"});
            if ((isOwn ? problem.node : problem.object) != node.id)
                continue;
            const bool isUnknown = problem.severity == Severity::Unknown;
            keepWorse(
                verdict, verdictOn(
                             problem, isNodeDown(problem) ? Word::Down
                                      : isUnknown         ? Word::Unknown
                                                          : Word::Degraded));
        }
        if (m_noQuorum)
            keepWorse(verdict, *m_noQuorum);
        return verdict;
    }

    /// Without a quorum, a node knows only what it has done itself.
    Verdict judgeAlone(const Unit &unit) const
    {
        if (unit.machineId != m_facts.self || unit.desired != Unit::Target::Launched ||
            !m_facts.stoppedUnits.contains(unit.name))
            return *m_noQuorum;
        return {
            Word::Down, "Its node has stopped it, because there is no quorum", m_noQuorum->since};
    }

    Verdict judge(const Unit &unit)
    {
        if (const auto silence = m_silentNodes.constFind(unit.machineId);
            silence != m_silentNodes.cend())
            return verdictOn(*silence, Word::Unknown);

        Verdict verdict{Word::Stopped, {}, unit.since};
        if (unit.activeState == u"active" || unit.activeState == u"reloading")
            verdict.word = Word::Running;
        else if (unit.activeState == u"activating" || unit.current != unit.desired)
            verdict = {Word::Deploying, unit.reason, unit.since};
        const Verdict plain = verdict;
        for (const HealthProblem &problem : m_byObject.value(unit.name)) {
            if (problem.kind != u"unit")
                continue;
            const bool isOneCopy = problem.rule == u"unit.local";
            keepWorse(verdict, verdictOn(problem, isOneCopy ? Word::Degraded : Word::Down));
            if (verdict.word == Word::Down)
                m_result.outages[problem.id] += hostsOf(unit);
        }
        // The problems of a rule are listed only up to a limit.
        if (verdict.word == plain.word && (unit.isFailing() || waitsForNode(unit)))
            return {Word::Down, unit.isFailing() ? unit.result : unit.reason, unit.since};
        return verdict;
    }

    QStringList hostsOf(const Unit &unit) const
    {
        QStringList hosts;
        for (const IngressRoute &route : m_facts.routes) {
            if (route.source == "unit/" + unit.name && route.endpoints == 0)
                hosts += route.host;
        }
        return hosts;
    }

    /// From its replicas alone.
    Verdict plainVerdictOf(const ServiceView &service) const
    {
        if (service.activity == Activity::Failed)
            return {Word::Down, service.note, service.changed};
        if (service.activity == Activity::Stopped)
            return {Word::Stopped, service.note, service.changed};
        if (service.activity != Activity::RollsOut && service.ready >= service.desired)
            return {Word::Running, {}, service.changed};

        for (const PlannedWork &work : m_facts.planned) {
            const bool isOver = work.until.isValid() && m_facts.links.now >= work.until;
            if (work.applications.contains(service.application) && !isOver)
                return verdictOf(work);
        }
        // Otherwise it would have a problem, once a pod has had its time to start.
        return {
            Word::Deploying,
            QStringLiteral("%1 of %2 ready").arg(service.ready).arg(service.desired),
            service.changed};
    }

    ObjectState rowOfService(const ServiceView &service)
    {
        QStringList sites;
        std::ranges::transform(service.sites, std::back_inserter(sites), &Site::name);
        sites.sort();
        sites.removeDuplicates();

        Verdict verdict = plainVerdictOf(service);
        const auto add = [&](const HealthProblem &problem, Word word, const QStringList &lost) {
            const Verdict own = verdictOn(problem, word);
            if (own.word == Word::Down)
                m_result.outages[problem.id] += lost;
            keepWorse(verdict, own);
        };
        const Problems silent = m_silentPods.value(service.workload->uid);
        const bool isLost = service.ready <= silent.size();
        for (const HealthProblem &outage : silent)
            add(outage, isLost ? Word::Unknown : Word::Degraded, {});
        for (const HealthProblem &problem : m_byWorkload.value(service.workload->uid)) {
            // The only replica of a service is not up just because it is between two crashes.
            const bool keepsCrashing = service.desired == 1 &&
                                       problem.severity == Severity::Error &&
                                       service.activity == Activity::Serves;
            const bool isDown = service.desired > 0 && (isLost || keepsCrashing);
            add(problem, isDown ? Word::Down : Word::Degraded, sites);
        }
        for (const Site &site :
             service.activity == Activity::Stopped ? QList<Site>() : service.sites) {
            for (const HealthProblem &problem : m_byObject.value(site.route))
                add(problem, site.isRejected || isLost ? Word::Down : Word::Degraded, {site.name});
            for (const HealthProblem &problem :
                 site.route.isEmpty() ? Problems() : m_entranceFailures)
                add(problem, Word::Down, {site.name});
            for (const HealthProblem &problem : m_byObject.value(site.addressOwner)) {
                if (problem.rule.startsWith(u"address."))
                    add(problem, Word::Down, {site.name});
            }
            if (site.isRejected) // before the leader has reported it
                keepWorse(verdict, {Word::Down, "The route of " + site.name + " is rejected"});
        }
        QD_INVARIANT(
            verdict.word != Word::Running || service.ready >= service.desired,
            "a running service is ready");

        const kube::Key &key = service.workload->key;
        const QString object =
            key.ns + u'/' + kube::resourceOf(key.kind).kindName + u'/' + key.name;
        ObjectState row = rowOf("service", object, key.name, m_noQuorum.value_or(verdict));
        row.application = service.application;
        row.sites = sites;
        return row;
    }

    /// It is Down if visitors lose a site, or if none of its services is left. Otherwise a service
    /// that is down leaves it Degraded.
    ObjectState rowOfApplication(const QString &key, const QList<ObjectState> &services) const
    {
        const bool hasSurvivor = std::ranges::any_of(services, [](const ObjectState &each) {
            return each.state != Word::Down && each.state != Word::Stopped;
        });
        Verdict verdict{Word::Stopped};
        QStringList sites;
        for (const ObjectState &service : services) {
            const bool isPart =
                service.state == Word::Down && hasSurvivor && service.sites.isEmpty();
            const Word word = isPart ? Word::Degraded : service.state;
            const bool isPlanned = service.until.isValid();
            const QString cause = word <= Word::Running ? QString()
                                  : isPlanned           ? service.cause
                                                        : service.name + ": " + service.cause;
            keepWorse(verdict, {word, cause, service.since, service.until});
            if (word <= Word::Running && verdict.word == word) // since the last of them
                verdict.since = std::max(verdict.since, service.since);
            sites += service.sites;
        }

        for (const PlannedWork &work : m_facts.planned) {
            if (work.id == "application/" + key && !work.hasEnded)
                keepWorse(verdict, verdictOf(work));
        }
        for (const HealthProblem &problem : m_facts.problems) {
            if (problem.rule == u"tls.failed" && affectedApplication(problem, m_facts.links) == key)
                keepWorse(verdict, verdictOn(problem, Word::Degraded));
        }
        ObjectState row =
            rowOf("application", key, key.section(u'/', 1), m_noQuorum.value_or(verdict));
        sites.removeDuplicates();
        row.application = key;
        row.sites = sites;
        return row;
    }

    const StateFacts &m_facts;
    std::optional<Verdict> m_noQuorum;
    QHash<QString, Problems> m_byWorkload; ///< by UID
    QHash<QString, Problems> m_byObject;   ///< the others
    QHash<QString, HealthProblem> m_silentNodes;
    QHash<QString, Problems> m_silentPods; ///< by the workload's UID, the outage of each one's node
    Problems m_entranceFailures;
    States m_result;
};

} // namespace

States statesOf(const StateFacts &facts)
{
    return StateJudge(facts).run();
}

} // namespace qd::health
