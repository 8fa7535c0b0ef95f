// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>

namespace qd::charts {

/// A node of the cluster map, a workload on it, or several workloads in the same state.
struct MapTile {
    QString kind; ///< with `key` and `node`, the arguments of ClusterSession::showObject()
    QString key;
    QString node;
    QString label;
    QString state;
    int tone = 0; ///< a models::Tone
    double weight = 1;
    int count = 1;        ///< of the workloads that it stands for
    qint64 used = -1;     ///< bytes or millicores; -1: unknown
    qint64 capacity = -1; ///< of a node; of a pod, its request

    bool operator==(const MapTile &) const = default;
};

struct MapNode : MapTile {
    QList<MapTile> children;

    bool operator==(const MapNode &) const = default;
};

/// Wraps the list, so that QML passes it on without converting it.
struct MapData {
    QList<MapNode> nodes;
    bool isMemory = true;

    bool operator==(const MapData &) const = default;
};

} // namespace qd::charts
