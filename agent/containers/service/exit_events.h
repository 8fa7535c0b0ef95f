// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/model/container.h"

#include <QHash>

namespace qd::containers {

/// Decides which exits of this node's containers become `container.failed` events. Pure.
///
/// It skips requested exits, exits by SIGTERM, and the Docker containers of units, whose failures
/// are already reported as `unit.failed`.
class ExitEvents {
public:
    static constexpr qint64 kContainerIntervalMs = 600'000; ///< between two events of a container
    static constexpr qint64 kWindowMs = 60'000;
    static constexpr int kMaxEventsPerWindow = 10;

    /// Exits before `since` were the previous agent's to report.
    explicit ExitEvents(QDateTime since);

    /// The current run of this container is being stopped on request.
    void expectExit(const Container &container);
    QList<ClusterEvent> observe(const QList<Container> &containers, qint64 nowMs);

private:
    struct History {
        std::optional<QDateTime> expectedRun; ///< the start time of the run that is being stopped
        QDateTime lastExit;
        std::optional<qint64> reportedMs;
    };

    bool isNewFailure(const Container &container, History &history) const;
    bool admit(History &history, qint64 nowMs);

    QDateTime m_since;
    QHash<QString, History> m_histories;
    qint64 m_windowStartMs = 0;
    int m_windowEvents = 0;
};

} // namespace qd::containers
