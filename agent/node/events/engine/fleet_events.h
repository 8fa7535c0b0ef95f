// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "shared/protocol/model/cluster_event.h"

#include <QHash>
#include <QMap>
#include <functional>
#include <optional>

namespace qd::events {

/// Maps a machine ID to the name to show.
using NodeNames = std::function<QString(const QString &machineId)>;

/// Derives node, unit and task events from the changes of fleet's keys. An event's ID follows from
/// the store index of its change, so every node derives the same IDs.
class FleetEvents {
public:
    explicit FleetEvents(NodeNames names);

    /// The key has this value now; without a value it is gone, with everything below it.
    /// The events have no time.
    QList<ClusterEvent>
    apply(const QString &key, const std::optional<QByteArray> &value, quint64 index);
    /// Takes one key or directory (no value) of a listing, without reporting anything.
    void load(const QString &key, const std::optional<QByteArray> &value);
    void clear();

private:
    using Value = std::optional<QByteArray>;
    using Events = QList<ClusterEvent>;
    struct Placement {
        QString machineId; ///< the current or last one
        bool isCurrent = false;
    };
    /// What the events need of a unit's state on one node.
    struct Run {
        enum class Phase { Stopped, Running, AwaitingRestart, Failed };
        Phase phase = Phase::Stopped;
        QString invocationId;
    };

    Events derive(const QString &key, const Value &value);
    Events applyPresence(const QStringList &path, const Value &value);
    Events applyJob(const QStringList &path, const Value &value);
    Events applyState(const QStringList &path, const Value &value);
    Events applyExit(const QString &name, const Value &value);
    Events applyTask(const QString &id, const Value &value);
    ClusterEvent taskEvent(const FleetTask &task) const;

    NodeNames m_names;
    QString m_prefix = fleet::Keys().prefix() + u'/';
    QHash<QString, bool> m_present;            ///< by machine ID
    QHash<QString, Placement> m_placements;    ///< by unit
    QHash<QString, QMap<QString, Run>> m_runs; ///< by unit, then machine ID
    QHash<QString, FleetTask> m_tasks;
    QSet<QString> m_crashLoops; ///< "UNIT,MACHINE"
};

} // namespace qd::events
