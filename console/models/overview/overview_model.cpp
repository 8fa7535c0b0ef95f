// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/overview_model.h"

#include "console/client/api/raft_alarms.h"
#include "console/models/common/preferences.h"
#include "console/models/overview/attention.h"
#include "console/models/overview/map_tiles.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/api/methods/releases.h"
#include "shared/protocol/api/methods/updates.h"
#include "shared/protocol/health/wording.h"

namespace qd::models {

void OverviewModel::setByMemory(bool byMemory)
{
    if (std::exchange(m_byMemory, byMemory) == byMemory)
        return;
    Q_EMIT byMemoryChanged();
    if (m_connections)
        refresh();
}

void OverviewModel::follow(session::Client *client)
{
    const auto changed = invalidator();
    m_usage.follow(client, api::kNodeUsage, changed);
    m_pods.follow(client, api::kPodGroups, changed);
    m_nodeStates.follow(client, api::kNodeStates, invalidator());
    m_tasks.follow(client, api::kFleetTasks, changed);
    m_updateGroups.follow(client, api::kUpdateGroups, changed);
    const auto followForLocalChecks = [this, changed](session::Client *source) {
        m_checksLocally = source != nullptr;
        m_nodeUpdates.follow(source, api::kNodeUpdates, changed);
        m_certificates.follow(source, api::kAccess, changed);
    };
    followForLocalChecks(nullptr);
    m_health.follow(client, [=, this] {
        if (!m_health.problems.error.isEmpty() && !m_checksLocally)
            followForLocalChecks(client);
        changed();
    });
    m_connections = client ? std::make_unique<QObject>() : nullptr;
    if (!client)
        return;
    const std::array<LiveTable *, 3> tables{
        session()->nodes(), session()->units(), session()->raft()};
    for (const LiveTable *table : tables) {
        connect(table, &LiveTable::applied, m_connections.get(), changed);
        connect(table, &LiveTable::phaseChanged, m_connections.get(), changed);
    }
    connect(session()->staleness(), &StalenessModel::changed, m_connections.get(), changed);
}

ClusterState OverviewModel::collect() const
{
    ClusterState state{
        .now = QDateTime::fromMSecsSinceEpoch(session()->staleness()->clock().wallUs() / 1000),
        .staleness = session()->staleness()->value(),
        .usage = m_usage.rows,
        .pods = m_pods.rows,
        .tasks = m_tasks.rows,
        .updateGroups = m_updateGroups.rows,
        .nodeUpdates = m_nodeUpdates.rows,
        .certificates = m_certificates.rows,
        .nodeStates = m_nodeStates.rows};
    if (m_health.problems.error.isEmpty())
        state.reported = m_health.problems.rows.values();
    noteSilentWorkers(state);
    session()->nodes()->forEach([&state](const Node &node) { state.nodes.append(node); });
    std::ranges::sort(
        state.nodes, {}, [](const Node &node) { return std::tie(node.name, node.id); });
    QList<RaftStatus> members;
    session()->raft()->forEach([&members](const RaftStatus &member) { members.append(member); });
    state.alarms = session::alarmsOf(members);
    state.usesExternalEtcd = session()->raft()->usesExternalEtcd();

    const UnitsModel &units = *session()->units();
    if (units.total() <= kMaxListedUnits)
        units.forEach([&state](const Unit &unit) { state.units.append(unit); });
    else
        state.units = units.problems(kMaxFindings);
    std::ranges::sort(state.units, {}, &Unit::name);
    for (const auto &[machineId, counts] : units.countsByNode())
        state.unitCounts.insert(machineId, counts);
    return state;
}

QVariantMap
OverviewModel::summarize(const ClusterState &state, const QList<Incident> &incidents) const
{
    QSet<QString> reporting;
    int silentNodes = 0;
    for (const Node &node : state.nodes) {
        if (isReporting(node, state.staleness))
            reporting.insert(node.id);
        else if (node.state == Node::State::Ready && !state.staleness.isTotal())
            ++silentNodes;
    }
    const auto isStale = [&](const QString &node) {
        return node.isEmpty() ? state.staleness.isTotal() : !reporting.contains(node);
    };
    QList<int> units(Tone::Bad + 1);
    QList<int> pods(Tone::Bad + 1);
    for (auto node = state.unitCounts.begin(); node != state.unitCounts.end(); ++node) {
        for (int tone = 0; tone <= Tone::Bad; ++tone)
            units[unlessStale(Tone::Value(tone), isStale(node.key()))] += node->at(size_t(tone));
    }
    for (const PodGroup &group : state.pods) {
        pods[Tone::Bad] += group.failing;
        pods[Tone::Warn] += group.unschedulable;
        pods[Tone::Busy] += group.starting;
        pods[unlessStale(Tone::Good, isStale(group.node))] += group.ready;
    }
    int reachableVoters = 0;
    session()->raft()->forEach([&](const RaftStatus &member) {
        const bool isUp = member.reachable && !state.staleness.ageOf(member.nodeId);
        reachableVoters += isUp && member.role != Node::Role::Learner ? 1 : 0;
    });
    const std::array<const LiveTable *, 3> tables{
        session()->nodes(), session()->units(), session()->raft()};
    QStringList unchecked{m_usage.error, m_pods.error, m_tasks.error, m_updateGroups.error};
    if (!state.reported)
        unchecked +=
            {tr("The network and the workloads were not checked: %1").arg(m_health.problems.error),
             m_nodeUpdates.error, m_certificates.error};
    // The merged collections wait for unreachable nodes, which are reported anyway.
    bool isLoading = !m_health.isSettled() || !m_pods.isSettled || !m_tasks.isSettled ||
                     !m_updateGroups.isSettled;
    for (const LiveTable *table : tables) {
        isLoading |= table->phase() == LiveTable::Idle || table->phase() == LiveTable::Loading;
        unchecked.append(table->errorText());
    }
    unchecked.removeAll(QString());
    unchecked.removeDuplicates();
    const auto planned = std::ranges::find_if(incidents, &Incident::isPlanned);
    return {
        {"planned",
         planned == incidents.end() ? QString() : health::translatedIncident(*planned).summary},
        {"units", QVariantList(units.begin(), units.end())},
        {"pods", QVariantList(pods.begin(), pods.end())},
        {"errors", health::countOf(incidents, Incident::Severity::Error)},
        {"warnings", health::countOf(incidents, Incident::Severity::Warning)},
        {"unknown", health::countOf(incidents, Incident::Severity::Unknown)},
        {"reachableVoters", reachableVoters},
        {"readyNodes", state.nodes.isEmpty() ? QVariant() : QVariant(reporting.size())},
        {"silentNodes", silentNodes},
        {"loading", isLoading},
        {"unchecked", unchecked.join(u'\n')}};
}

/// Translating and converting an incident is slow, and most stay the same between updates.
QVariantList OverviewModel::problemRows(const ClusterState &state, const QList<Incident> &incidents)
{
    QVariantList rows = Attention::rows(Attention::findings(state, {}));
    const QVariant language = Preferences::instance().value("language", QString());
    if (std::exchange(m_language, language) != language)
        m_knownRows.clear();
    const auto before = std::exchange(m_knownRows, {});
    for (const Incident &incident : incidents) {
        const auto known = before.constFind(incident.id);
        rows.append(
            known != before.cend() && known->first == incident
                ? known->second
                : Attention::rows(Attention::findings({}, {incident})).constLast());
        m_knownRows.insert(incident.id, {incident, rows.constLast()});
    }
    return rows;
}

void OverviewModel::refresh()
{
    const ClusterState state = collect();
    m_throttleMs = state.nodes.size() > 100 ? 2000 : state.units.size() > 100 ? 1000 : 200;
    const health::Incidents incidents =
        m_health.ranked([&state] { return Attention::problems(state); });
    const auto assign = [this](auto &member, const auto &value, void (OverviewModel::*signal)()) {
        if (std::exchange(member, value) != value)
            Q_EMIT(this->*signal)();
    };
    assign(
        m_problems, problemRows(state, incidents.mid(0, kMaxFindings)),
        &OverviewModel::problemsChanged);
    assign(
        m_operations, Attention::rows(Attention::operations(state).mid(0, kMaxFindings)),
        &OverviewModel::operationsChanged);
    assign(m_summary, summarize(state, incidents), &OverviewModel::summaryChanged);
    assign(
        m_map, QVariant::fromValue(buildClusterMap(state, m_byMemory)), &OverviewModel::mapChanged);
}

} // namespace qd::models
