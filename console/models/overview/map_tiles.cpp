// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/map_tiles.h"

#include "shared/protocol/health/wording.h"

#include <QCoreApplication>
#include <QRegularExpression>
#include <numeric>

namespace qd::models {
namespace {

using charts::MapTile;
using ToneCounts = std::array<int, Tone::Bad + 1>;

/// "shop/web" for the pod "shop/web-6d4cf56db6-2xk9p", or a DaemonSet's "shop/web-2xk9p".
QString podLabel(QString pod)
{
    static const QRegularExpression generated(
        "(-[0-9b-df-hj-np-tv-z]{6,10})?-[2-9b-df-hj-np-tv-z]{5}$");
    return health::shortName(pod.remove(generated));
}

/// Builds the tile of one node.
class NodeTileBuilder {
    Q_DECLARE_TR_FUNCTIONS(NodeTileBuilder)
public:
    NodeTileBuilder(const ClusterState &state, const Node &node, bool byMemory)
        : m_byMemory(byMemory)
        , m_isStale(!isReporting(node, state.staleness))
        , m_unlisted(state.unitCounts.value(node.id))
    {
        const NodeUsage usage = state.usage.value(node.id);
        const bool isCordoned = node.cordon != Node::Cordon::None;
        const bool isReady = node.state == Node::State::Ready;
        m_tile.kind = QStringLiteral("node");
        m_tile.key = m_tile.node = node.id;
        m_tile.label = shownName(node.name, node.id);
        m_tile.state = isReady && m_isStale ? tr("last known")
                       : !isReady           ? nameOf(node.state)
                       : isCordoned         ? stateOf(node)
                                            : nameOf(node.role);
        m_tile.tone =
            isReady && isCordoned ? Tone::Neutral : unlessStale(toneOf(node.state), m_isStale);
        if (m_isStale && isReady && !state.staleness.isTotal()) {
            m_tile.state = tr("not responding");
            m_tile.tone = Tone::Bad;
        }
        if (const ObjectState own = state.nodeStates.value(node.id);
            own.state > ObjectState::State::Running && own.state != ObjectState::State::Unknown) {
            m_tile.state = nameOf(own.state) + " · " + m_tile.state;
            m_tile.tone = toneOf(own.state);
        }
        m_tile.capacity = byMemory ? usage.memoryCapacityBytes : usage.cpuCapacityMillicores;
        m_tile.count = std::accumulate(m_unlisted.begin(), m_unlisted.end(), 0);
        if (!usage.stale && !m_isStale)
            m_tile.used = byMemory ? usage.memoryBytes : usage.cpuMillicores;
        for (const WorkloadUsage &each : usage.workloads) {
            if (each.kind != u"container")
                m_used.insert(each.name, byMemory ? each.memoryBytes : each.cpuMillicores);
        }
    }

    /// A global unit has one state for all nodes, so it is shown only where it is measured.
    void addUnit(const Unit &unit)
    {
        if (unit.global && !m_used.contains(unit.name))
            return;
        m_tile.count += unit.global ? 1 : 0;
        m_unlisted[toneOf(unit)] -= unit.global ? 0 : 1;
        add({"unit", unit.name, m_tile.node, unit.name, stateOf(unit), toneOf(unit)}, unit.name);
    }

    void addPods(const PodGroup &group)
    {
        m_tile.count += podCount(group) - group.completed;
        m_unlisted[Tone::Bad] += group.failing;
        m_unlisted[Tone::Busy] += group.starting;
        m_unlisted[Tone::Good] += group.ready;
        for (const PodState &pod : group.pods) {
            if (pod.health == PodState::Health::Completed)
                continue;
            --m_unlisted[toneOf(pod.health)];
            const qint64 request = m_byMemory ? pod.memoryRequestBytes : pod.cpuRequestMillicores;
            add({.kind = "kube",
                 .key = "pods/" + pod.name,
                 .node = m_tile.node,
                 .label = podLabel(pod.name),
                 .state = pod.status,
                 .tone = toneOf(pod.health),
                 .capacity = request > 0 ? request : -1},
                pod.name);
        }
    }

    charts::MapNode finish()
    {
        QList<MapTile> &tiles = m_tile.children;
        double mean = 0;
        for (const MapTile &tile : std::as_const(tiles))
            mean += tile.weight / double(tiles.size());
        mean = std::max(mean, 100.0);
        // An idle workload stays visible, and a failed one, which uses nothing, stands out.
        for (MapTile &tile : tiles)
            tile.weight = std::max(tile.weight, mean * (tile.tone >= Tone::Warn ? 1 : 0.4));
        for (int tone = Tone::Bad; tone >= 0; --tone) {
            const int count = m_unlisted[size_t(tone)];
            if (count <= 0)
                continue;
            const std::array states{
                tr("inactive"), tr("running"), tr("starting or stopping"), tr("pending"),
                tr("failing")};
            tiles.append(
                {"node", m_tile.node, m_tile.node, tr("%1 more").arg(count),
                 lastKnownIf(m_isStale, states[size_t(tone)]),
                 unlessStale(Tone::Value(tone), m_isStale), mean * count, count});
        }
        std::ranges::sort(tiles, [](const MapTile &a, const MapTile &b) {
            return std::tie(b.weight, a.label) < std::tie(a.weight, b.label);
        });
        return std::move(m_tile);
    }

private:
    void add(MapTile tile, const QString &usageName)
    {
        tile.used = m_used.value(usageName, -1);
        tile.weight = double(std::max(tile.used >= 0 ? tile.used : tile.capacity, 0LL));
        if (m_tile.used < 0) // A stale sample keeps the layout steady, but is not shown.
            tile.used = -1;
        tile.state = lastKnownIf(m_isStale, tile.state);
        tile.tone = unlessStale(Tone::Value(tile.tone), m_isStale);
        m_tile.children.append(std::move(tile));
    }

    bool m_byMemory;
    bool m_isStale;
    ToneCounts m_unlisted;
    QHash<QString, qint64> m_used;
    charts::MapNode m_tile;
};

} // namespace

charts::MapData buildClusterMap(const ClusterState &state, bool byMemory)
{
    QHash<QString, QList<const Unit *>> units;
    QList<const Unit *> globalUnits;
    for (const Unit &unit : state.units)
        (unit.global ? globalUnits : units[unit.machineId]).append(&unit);
    QHash<QString, const PodGroup *> pods;
    for (const PodGroup &group : state.pods)
        pods.insert(group.node, &group);

    charts::MapData map{{}, byMemory};
    double capacities = 0;
    int known = 0;
    for (const Node &node : state.nodes) {
        NodeTileBuilder builder(state, node, byMemory);
        for (const Unit *unit : units.value(node.id) + globalUnits)
            builder.addUnit(*unit);
        if (const PodGroup *group = pods.value(node.id))
            builder.addPods(*group);
        map.nodes.append(builder.finish());
        capacities += double(std::max(map.nodes.last().capacity, 0LL));
        known += map.nodes.last().capacity > 0 ? 1 : 0;
    }
    for (MapTile &node : map.nodes)
        node.weight = node.capacity > 0 ? double(node.capacity) : capacities / std::max(known, 1);
    return map;
}

} // namespace qd::models
