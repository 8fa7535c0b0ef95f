// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/cluster_model.h"

#include "agent/cluster/control/node_links.h"
#include "agent/fleet/engine/documents.h"
#include "agent/kube/core/cluster_switches.h"
#include "agent/node/health/engine/advice.h"
#include "agent/node/health/engine/application_rules.h"
#include "agent/node/health/engine/node_rules.h"
#include "agent/node/health/engine/workload_rules.h"
#include "agent/store/raft/check.h"
#include "shared/formats/kube/drill.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/api/methods/releases.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/health/alarms.h"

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

ClusterModel::ClusterModel(const Setup &setup, Sources sources)
    : m_setup(setup)
    , m_sources(std::move(sources))
    , m_quorum(setup.agent.methods, api::kQuorum)
    , m_nodes(setup.agent.methods, api::kNodes)
    , m_raft(setup.agent.methods, api::kRaft)
    , m_units(setup.agent.methods, api::kUnits, needsAttention)
    , m_pods(setup.agent.methods, api::kPodGroups)
    , m_fleetTasks(setup.agent.methods, api::kFleetTasks)
    , m_updateGroups(setup.agent.methods, api::kUpdateGroups)
    , m_certificates(setup.agent.methods, api::kAccess)
    , m_backups(setup.agent.methods, api::kBackupStatus)
    , m_savedBackups(setup.agent.methods, api::kBackups)
    , m_volumes(setup.agent.methods, api::kVolumes)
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

Task<> ClusterModel::evaluate()
{
    const qsizetype earlierRequests = m_waiting.size();
    std::vector<Task<>> reads;
    const auto addReads = [&reads](auto &...rows) { (reads.push_back(rows.refresh()), ...); };
    // The slow ones first, so that the state of the nodes is current.
    addReads(
        m_units, m_pods, m_fleetTasks, m_updateGroups, m_certificates, m_backups, m_savedBackups,
        m_volumes, m_nodes, m_raft, m_quorum);
    Problems problems;
    for (const Task<> &read : reads) {
        if (const auto refreshed = co_await read; !refreshed)
            problems.append(failedCheck("collections", refreshed.error().text()));
    }
    if (!m_setup.kubernetes.cache.isReady())
        problems.append(failedCheck("workloads", "The Kubernetes objects have not been read yet"));

    const ClusterFacts cluster = facts();
    api::NodeHealth checked = gather(cluster);
    if (isLeaderRemoved(m_setup.agent.store, cluster.nodes)) {
        checked.pending = true;
        problems.append(failedCheck("operations", "A removed node's lease has not expired yet"));
    }
    problems += clusterProblems(cluster) + nodeProblems(cluster, checked) +
                workloadProblems(m_setup.kubernetes.state(), m_setup.kubernetes.nowMs());
    // A drill reports on its copy itself, and only once it has given up.
    problems.removeIf([](const HealthProblem &problem) {
        const QStringList parts = problem.object.split(u'/') + problem.name.split(u'/');
        return std::ranges::any_of(parts, kube::drill::isNamespace);
    });
    const GroupedProblems grouped = groupedByApplication(problems, m_setup.kubernetes.state());
    if (kube::isSwitchedOn(m_setup.kubernetes.state(), "application-problems"))
        problems = grouped.problems;
    problems = ranked(problems);
    IncidentFacts links = incidentFacts(problems, checked);
    links.evidence =
        evidenceFor(problems, grouped.workloads, m_setup.kubernetes.state(), links.now);
    publish(problems, links);

    for (qsizetype i = 0; i < earlierRequests; ++i) {
        if (checked.pending && !m_waiting.first().deadline.hasExpired())
            break;
        m_waiting.takeFirst().done(*this);
    }
    co_return {};
}

Problems ClusterModel::advice() const
{
    if (m_backups.rows().isEmpty()) // the agent is starting
        return {};
    return adviceFor(facts(), m_setup.kubernetes.state(), m_backups.rows().first());
}

ClusterFacts ClusterModel::facts() const
{
    const QList<RaftStatus> raft = m_raft.rows().values();
    ClusterFacts facts{
        .now = QDateTime::fromMSecsSinceEpoch(m_setup.kubernetes.nowMs(), Qt::UTC),
        .quorum = m_quorum.rows().value(m_setup.agent.machineId),
        .nodes = m_nodes.rows().values(),
        .alarms = alarmsOf(raft),
        .usesExternalEtcd = !m_raft.rows().value(m_setup.agent.machineId).etcdPrefix.isEmpty(),
        .pods = m_pods.rows().values(),
        .tasks = m_fleetTasks.rows().values(),
        .updateGroups = m_updateGroups.rows().values(),
        .certificates = m_certificates.rows().values()};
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
ClusterModel::incidentFacts(const Problems &problems, const api::NodeHealth &checked) const
{
    IncidentFacts facts{
        .now = QDateTime::fromSecsSinceEpoch(m_setup.kubernetes.nowMs() / 1000, Qt::UTC),
        .backupTarget = m_backups.rows().value("backup").target};
    for (const Incident &incident : m_incidents) {
        for (const QString &problem : incident.problems)
            facts.previous.insert(problem, incident.id);
    }
    for (const Node &node : m_nodes.rows()) {
        facts.nodeNames.insert(node.id, shownName(node.name, node.id));
        if (node.worker)
            facts.workers.append(node.id);
    }
    for (const api::CheckedNode &node : checked.nodes) {
        if (node.started.isValid())
            facts.starting.insert(node.node, node.started);
    }
    // Finding the users of volumes reads many pods.
    const QStringList kinds{"member", "node", "volume", "backup"};
    if (std::ranges::any_of(problems, [&](const auto &each) { return kinds.contains(each.kind); }))
        facts.volumes = volumeFactsOf(
            m_volumes.rows().values(), m_savedBackups.rows().values(), m_setup.kubernetes.state());
    return facts;
}

void ClusterModel::publish(Problems problems, const IncidentFacts &facts)
{
    QHash<QString, QDateTime> since;
    for (const HealthProblem &problem : std::as_const(m_problems))
        since.insert(problem.id, problem.since);
    for (HealthProblem &problem : problems)
        problem.since = since.value(
            problem.id, problem.since.isValid() ? std::min(problem.since, facts.now) : facts.now);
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
        // Its rule would advise changing a workload that only waits for its node.
        if (owner->id.startsWith(u"node/") && facts.evidence.contains(problem.id))
            problem.remedy = "It waits for its node: " + owner->summary;
    }
    m_problems = std::move(problems);
    m_rows->assign(m_problems);
    m_rows->flush();
    m_incidentRows->assign(m_incidents);
    m_incidentRows->flush();
}

} // namespace qd::health
