// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/model/raft_status.h"

#include <QHash>
#include <functional>

namespace qd::events {

/// Derives leader changes and alarms from one member's successive Raft status. All members derive
/// the same IDs: from the term, and from the number of times that an alarm has changed.
class RaftEvents {
public:
    /// `names` maps a Raft ID to the name to show.
    explicit RaftEvents(std::function<QString(const QString &raftId)> names);

    /// The events have no time.
    QList<ClusterEvent> apply(const RaftStatus &status);
    /// Continues the numbering of an alarm from the ID of a stored event.
    void noteStored(const QString &id);

private:
    ClusterEvent alarmEvent(const QString &key, const Alarm &alarm, bool isRaised);

    std::function<QString(const QString &)> m_names;
    qint64 m_term = 0; ///< the last one with a known leader
    QMap<QString, Alarm> m_alarms;
    QHash<QString, quint32> m_alarmChanges; ///< odd: raised; even: cleared
};

} // namespace qd::events
