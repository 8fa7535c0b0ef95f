// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/event_rules.h"

#include <QSet>

namespace qd::models {

/// Decides which events deserve a notification. Pure.
class ProblemDigest {
public:
    static constexpr qint64 kRepeatMs = 300'000; ///< between notifications of the same problem
    static constexpr qsizetype kMaxRemembered = 4096;

    /// Starts from a snapshot, of which nothing is reported.
    void reset(const QList<ClusterEvent> &events);
    void remove(const QString &id) { m_seen.remove(id); }
    /// Whether this is a warning or error that is neither old nor a repetition.
    bool admit(const ClusterEvent &event, qint64 nowMs);

private:
    QSet<QString> m_seen;
    QHash<QString, qint64> m_reportedMs; ///< by kind, subject and node
};

} // namespace qd::models
