// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/cluster_model.h"

#include "agent/cluster/control/node_links.h"
#include "agent/fleet/engine/documents.h"
#include "agent/fleet/service.h"
#include "agent/node/health/engine/advice.h"
#include "agent/node/health/engine/application_rules.h"
#include "agent/node/health/engine/lost_sites.h"
#include "agent/node/health/engine/node_rules.h"
#include "agent/node/health/engine/stalls.h"
#include "agent/node/health/engine/workload_rules.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/store/raft/check.h"
#include "shared/formats/kube/drill.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/api/methods/releases.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/health/alarms.h"
#include "shared/protocol/health/maintenance.h"

#include <QElapsedTimer>
#include <QPointer>

namespace qd::health {
namespace {

constexpr int kRoundMs = 1'000;
/// While a request waits. A round that takes longer is followed by a longer pause.
constexpr int kMinRoundMs = 50;
constexpr int kPausePerRoundTime = 4;
constexpr int kVoterCallMs = 2'000;
constexpr qint64 kMaxVoterReplyAgeMs = 4'000;

bool needsAttention(const Unit &unit)
{
    return unit.isFailing() || waitsForNode(unit);
}

/// The holder of this lease reports on volumes, backups and the other operations.
bool isLeaderRemoved(const store::StoreClient &store, const QList<Node> &nodes)
{
    const auto stored = store.getLocal({.key = fleet::Keys().lease()});
    if (!stored || nodes.isEmpty())
        return false;
    const fleet::LeaseDocument lease = fleet::readLease(stored->node.value);
    return lease.leads && std::ranges::count(nodes, lease.machineId, &Node::id) == 0;
}

} // namespace

ClusterModel::ClusterModel(const Setup &setup, Sources sources, Onsets &onsets)
    : m_setup(setup)
    , m_sources(std::move(sources))
    , m_onsets(onsets)
    , m_board(setup)
    , m_quorum(setup.agent.methods, api::kQuorum)
    , m_raft(setup.agent.methods, api::kRaft)
    , m_units(setup.agent.methods, api::kUnits, needsAttention)
    , m_pods(setup.agent.methods, api::kPodGroups)
    , m_updateGroups(setup.agent.methods, api::kUpdateGroups)
    , m_certificates(setup.agent.methods, api::kAccess)
    , m_savedBackups(setup.agent.methods, api::kBackups)
    , m_routes(setup.agent.methods, api::kIngressRoutes)
    , m_ingress(setup.agent.methods, api::kIngressSettings)
    , m_problems{failedCheck("health", QStringLiteral("The checks have just started"))}
    , m_rows(std::make_shared<rpc::Collection<HealthProblem>>(&HealthProblem::id))
{
    m_timer.start(0);
}

void ClusterModel::whenEvaluated(Done done)
{
    m_waiting.append({std::move(done), QDeadlineTimer(kMaxWaitMs)});
    if (m_timer.remainingTime() > kMinRoundMs && m_timer.interval() == kRoundMs)
        m_timer.start(kMinRoundMs);
}

void ClusterModel::startRound()
{
    QElapsedTimer clock;
    clock.start();
    evaluate().spawn(&m_tasks, [this, clock](const Result<void> &) {
        const int pauseMs = m_waiting.isEmpty() ? kRoundMs : kMinRoundMs;
        m_timer.start(std::max(
            pauseMs, int(std::min<qint64>(kPausePerRoundTime * clock.elapsed(), 2LL * kRoundMs))));
    });
}

void ClusterModel::includeAllUnits()
{
    if (!m_allUnits)
        m_allUnits.emplace(m_setup.agent.methods, api::kUnits);
}

void ClusterModel::includeUnit(const QString &name)
{
    m_namedUnits.removeAll(name);
    m_namedUnits = QStringList{name} + m_namedUnits.mid(0, kMaxProblemsPerRule);
}

QList<Unit> ClusterModel::judgedUnits(const ClusterFacts &facts) const
{
    if (m_allUnits)
        return m_allUnits->rows().values();
    QList<Unit> units = facts.units;
    for (const QString &name : m_namedUnits) {
        if (const auto unit = m_setup.fleet.unit(name);
            unit && std::ranges::count(units, name, &Unit::name) == 0)
            units += *unit;
    }
    return units;
}

/// Returns the checks that cannot run.
Task<Problems> ClusterModel::refreshRows()
{
    std::vector<Task<>> reads;
    const auto addReads = [&reads](auto &...rows) { (reads.push_back(rows.refresh()), ...); };
    // The slow ones first, so that the state of the nodes is current. The records of work follow
    // what they explain, because an operation stores its record first.
    if (m_allUnits)
        addReads(*m_allUnits);
    addReads(
        m_units, m_pods, m_updateGroups, m_certificates, m_savedBackups, m_routes, m_ingress,
        m_board, m_raft, m_quorum);
    Problems problems;
    for (const Task<> &read : reads) {
        if (const auto refreshed = co_await read; !refreshed)
            problems.append(failedCheck("collections", refreshed.error().text()));
    }
    if (!m_setup.kubernetes.cache.isReady())
        problems.append(failedCheck("workloads", "The Kubernetes objects have not been read yet"));
    co_return problems;
}

Task<> ClusterModel::evaluate()
{
    const qsizetype earlierRequests = m_waiting.size();
    Problems problems = *co_await refreshRows();

    const kube::State &objects = m_setup.kubernetes.state();
    WorkRecords records = m_board.records();
    const ClusterFacts cluster = facts(records);
    api::NodeHealth checked = gather(cluster);
    records.checked = checked.nodes;
    const QList<PlannedWork> running = plannedWorkOf(records, objects, cluster.now);
    m_planned = running + settlingWork(m_planned, running, cluster.now);
    const Stalls stalls = stallsOf(cluster, checked);
    m_stallAdvice = stalls.advice;

    if (isLeaderRemoved(m_setup.agent.store, cluster.nodes)) {
        checked.pending = true;
        problems.append(failedCheck("operations", "A removed node's lease has not expired yet"));
    }
    problems += clusterProblems(cluster) + nodeProblems(cluster, checked) +
                workloadProblems(objects, m_setup.kubernetes.nowMs()) + stalls.problems +
                overdueProblems(m_planned, cluster.now);
    // A drill reports on its copy itself, and only once it has given up.
    problems.removeIf([&](const HealthProblem &problem) {
        const QStringList parts = problem.object.split(u'/') + problem.name.split(u'/');
        return std::ranges::any_of(parts, kube::drill::isNamespace) ||
               isOfWithdrawnRelease(problem, cluster, checked);
    });
    const GroupedProblems grouped = groupedByApplication(problems, objects);
    problems = ranked(grouped.problems);

    IncidentFacts links = incidentFacts(problems, records);
    links.evidence = evidenceFor(problems, grouped.workloads, objects, links.now);
    setOnsets(problems, links);
    links.covered = coverageOf(problems, m_planned, links);
    const States states = statesOf(
        {objects, problems, grouped.workloads, links, m_planned, cluster.nodes,
         judgedUnits(cluster), m_routes.rows().values(), m_ingress.rows().value("ingress"),
         m_setup.agent.machineId, m_setup.fleet.agent().stoppedWhileLost()});
    links.outages = states.outages;
    publish(problems, links);
    publishStates(states.rows, links.now);

    for (qsizetype i = 0; i < earlierRequests; ++i) {
        if (checked.pending && !m_waiting.first().deadline.hasExpired())
            break;
        m_waiting.takeFirst().done(*this);
    }
    co_return {};
}

QList<api::LostSite> ClusterModel::sitesLostWith(const QString &machineId) const
{
    const kube::State &state = m_setup.kubernetes.state();
    QStringList cordoned; // a Node shows a new cordon only later
    for (const FleetTask &task : m_setup.fleet.state().tasks()) {
        if (task.cordonsNode())
            cordoned += task.id;
    }
    volumes::TargetChoice choice(
        state, std::bind_front(volumes::addFleetUnits, std::ref(m_setup.fleet)),
        m_setup.fleet.state().policy());
    return lostSites(
        machineId, state, m_routes.rows().values(), m_ingress.rows().value("ingress"),
        strandedPods(machineId, state, cordoned, choice));
}

Problems ClusterModel::advice() const
{
    const WorkRecords records = m_board.records();
    if (records.backups.id.isEmpty()) // the agent is starting
        return {};
    return adviceFor(facts(records), m_setup.kubernetes.state(), records.backups) +
           ranked(m_stallAdvice + m_setup.operations.advice());
}

ClusterFacts ClusterModel::facts(const WorkRecords &records) const
{
    const QList<RaftStatus> raft = m_raft.rows().values();
    ClusterFacts facts{
        .now = QDateTime::fromMSecsSinceEpoch(m_setup.kubernetes.nowMs(), Qt::UTC),
        .quorum = m_quorum.rows().value(m_setup.agent.machineId),
        .nodes = records.nodes,
        .alarms = alarmsOf(raft),
        .usesExternalEtcd = !m_raft.rows().value(m_setup.agent.machineId).etcdPrefix.isEmpty(),
        .pods = m_pods.rows().values(),
        .tasks = records.tasks,
        .updateGroups = m_updateGroups.rows().values(),
        .certificates = m_certificates.rows().values()};
    facts.tasks.removeIf([this](const FleetTask &task) { // its template has been destroyed
        return task.kind == FleetTask::Kind::Rollout && task.stage != FleetTask::Stage::Running &&
               !m_setup.fleet.text(task.id);
    });
    for (const QString &worker : m_sources.silentWorkers())
        facts.quorum.silentNodes.append({worker});
    for (const Unit &unit : m_units.rows()) {
        if (++(unit.isFailing() ? facts.failingUnits : facts.waitingUnits) <= kMaxProblemsPerRule)
            facts.units.append(unit);
    }
    return facts;
}

/// Uses the other voters' latest replies, and asks again.
api::NodeHealth ClusterModel::gather(const ClusterFacts &facts)
{
    api::NodeHealth all = m_sources.ownNodes();
    for (const Node &node : facts.nodes) {
        if (node.worker || node.role == Node::Role::Proxy || node.id == m_setup.agent.machineId)
            continue;
        ask(node.id);
        const Voter voter = m_voters.value(node.id);
        const bool isDown =
            node.state == Node::State::Lost ||
            std::ranges::count(facts.quorum.silentNodes, node.id, &SilentNode::nodeId) > 0;
        if (!voter.health) {
            all.pending |= !isDown;
        } else if (m_setup.agent.clock.monotonicMs() - voter.receivedMs <= kMaxVoterReplyAgeMs) {
            all.nodes += voter.health->nodes;
            all.problems += voter.health->problems;
            all.pending |= voter.health->pending;
        }
    }
    return all;
}

void ClusterModel::ask(const QString &voter)
{
    if (std::exchange(m_voters[voter].isAsked, true))
        return;
    m_setup.agent.links.call(
        voter, api::kHealthLocal.name, {}, kVoterCallMs,
        [self = QPointer(this), voter](const Result<QCborMap> &reply) {
            if (!self)
                return;
            // After a failure its nodes are missing, and so are reported as not checked.
            const auto health =
                reply ? api::fromCbor<api::NodeHealth>(*reply) : fail(reply.error());
            self->m_voters[voter] = {
                false, health.value_or(api::NodeHealth()), self->m_setup.agent.clock.monotonicMs()};
        });
}

IncidentFacts
ClusterModel::incidentFacts(const Problems &problems, const WorkRecords &records) const
{
    IncidentFacts facts{
        .now = QDateTime::fromSecsSinceEpoch(m_setup.kubernetes.nowMs() / 1000, Qt::UTC),
        .backupTarget = records.backups.target};
    for (const Incident &incident : m_incidents) {
        for (const QString &problem : incident.problems)
            facts.previous.insert(problem, incident.id);
    }
    for (const Node &node : records.nodes) {
        facts.nodeNames.insert(node.id, shownName(node.name, node.id));
        if (node.worker)
            facts.workers.append(node.id);
        if (node.cordon != Node::Cordon::None && node.state == Node::State::Ready)
            facts.cordoned.append(node.id);
    }
    for (const api::CheckedNode &node : records.checked) {
        if (node.started.isValid())
            facts.starting.insert(node.node, node.started);
    }
    // Finding the users of volumes reads many pods.
    const QStringList kinds{"member", "node", "volume", "backup"};
    if (std::ranges::any_of(
            problems, [&](const auto &each) { return kinds.contains(each.kind); }) ||
        (!problems.isEmpty() && !m_planned.isEmpty()))
        facts.volumes = volumeFactsOf(
            records.volumes, m_savedBackups.rows().values(), m_setup.kubernetes.state());
    return facts;
}

/// While the checks run, a problem keeps its start. After a pause it may have ended and begun
/// again, so a start that the facts show comes first. That of a crash does not: it is only the last
/// one.
void ClusterModel::setOnsets(Problems &problems, const IncidentFacts &facts)
{
    QSet<QString> lasting;
    for (const HealthProblem &problem : std::as_const(m_problems))
        lasting += problem.id;
    // A node's own problems are missing until it has reported.
    const bool isComplete = std::ranges::none_of(
        problems, [](const HealthProblem &each) { return each.severity == Severity::Unknown; });
    const Onsets known =
        isComplete || m_onsets.size() > 4 * kMaxProblems ? std::exchange(m_onsets, {}) : m_onsets;

    for (HealthProblem &problem : problems) {
        const Evidence evidence = facts.evidence.value(problem.id);
        const bool recurs =
            evidence.fault == Evidence::Fault::Crash || evidence.fault == Evidence::Fault::Memory;
        const QDateTime shown = problem.since.isValid() ? problem.since : evidence.since;
        const bool isNew = !lasting.contains(problem.id) &&
                           ((shown.isValid() && !recurs) || problem.severity == Severity::Unknown);
        problem.since = known.contains(problem.id) && !isNew ? known[problem.id]
                        : shown.isValid()                    ? std::min(shown, facts.now)
                                                             : facts.now;
        m_onsets.insert(problem.id, problem.since);
    }
}

/// A state keeps its start for as long as it lasts. Only a change that the model has seen has the
/// present time.
void ClusterModel::publishStates(QList<ObjectState> states, const QDateTime &now)
{
    QMap<QString, ObjectState> before = std::exchange(m_states, {});
    for (ObjectState &row : states) {
        const ObjectState old = before.take(row.id);
        if (!old.id.isEmpty() && old.state == row.state)
            row.since = old.since;
        else if (
            !old.id.isEmpty() && old.state != ObjectState::State::Unknown &&
            (!row.since.isValid() || row.since < old.since ||
             row.state <= ObjectState::State::Running))
            row.since = now;
        if (row != old)
            m_stateRows->set(row);
        m_states.insert(row.id, row);
    }
    for (const ObjectState &gone : std::as_const(before))
        m_stateRows->remove(gone.id);
    m_stateRows->flush();
    states.removeIf([](const ObjectState &row) { return row.kind != u"node"; });
    m_nodeRows->assign(states);
}

void ClusterModel::publish(Problems problems, const IncidentFacts &facts)
{
    m_incidents = incidentsOf(problems, facts);

    QHash<QString, const Incident *> owners;
    for (const Incident &incident : std::as_const(m_incidents)) {
        QD_INVARIANT(
            std::ranges::is_sorted(incident.choices, {}, &IncidentChoice::losesData),
            "the safe choices come first");
        for (const QString &problem : incident.problems)
            owners.insert(problem, &incident);
    }
    for (HealthProblem &problem : problems) {
        const Incident *const owner = owners.value(problem.id);
        QD_INVARIANT(
            owner && int(owner->severity) >= int(problem.severity), "incidents hide no problem");
        // Its rule would advise restoring or changing what only waits.
        if (owner->isPlanned())
            problem.remedy = "Wait: " + owner->summary;
        else if (owner->id.startsWith(u"node/") && facts.evidence.contains(problem.id))
            problem.remedy = "It waits for its node: " + owner->summary;
    }
    m_problems = std::move(problems);
    m_rows->assign(m_problems);
    m_rows->flush();
    m_incidentRows->assign(m_incidents);
    m_incidentRows->flush();
}

} // namespace qd::health
