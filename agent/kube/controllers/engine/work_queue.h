// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/resources.h"

#include <array>
#include <map>
#include <optional>
#include <set>

namespace qd::kube::controllers {

/// In the order in which due work is started.
enum class Controller {
    EndpointSlice,
    Endpoints,
    ReplicaSet, ///< also ReplicationControllers
    Deployment,
    DaemonSet,
    Job,
    JobPod, ///< removes the Job finalizer from pods that no Job will count
    Namespace,
    ClusterRole, ///< aggregation
    StatefulSet,
    CronJob,
    EphemeralVolume,
    Claim,
    Volume,
    DisruptionBudget,
    ResourceQuota,
    SigningRequest,
    Definition,
    LoadBalancer,
    GarbageCollector,
};
inline constexpr size_t kControllerCount = size_t(Controller::GarbageCollector) + 1;

/// A reconcile of one key by one controller.
struct Work {
    Controller controller = Controller::EndpointSlice;
    Key key;

    friend bool operator<(const Work &a, const Work &b)
    {
        return std::tie(a.controller, a.key) < std::tie(b.controller, b.key);
    }
};

/// Deduplicates and delays work. A work item is never taken twice at once, and each controller has
/// its own concurrency limit, so that a backlog in one does not delay another. Times are monotonic.
class WorkQueue {
public:
    static constexpr int kMaxInFlight = 8; ///< per controller

    /// If the item is already queued, the earlier time wins.
    void add(const Work &work, qint64 dueMs);
    std::optional<Work> take(qint64 nowMs);
    /// Ends a taken item. Its next run is held back until `notBeforeMs`.
    void done(const Work &work, qint64 notBeforeMs = 0);
    /// When take() next returns an item, unless done() is called first.
    std::optional<qint64> nextDueMs() const;

private:
    struct Entry {
        std::optional<qint64> dueMs;
        qint64 notBeforeMs = 0;
        bool inFlight = false;
    };
    struct Lane {
        std::set<std::pair<qint64, Key>> waiting; ///< by due time; excludes items in flight
        int inFlight = 0;

        bool canStart() const { return inFlight < kMaxInFlight && !waiting.empty(); }
    };

    std::map<Work, Entry> m_entries;
    std::array<Lane, kControllerCount> m_lanes;
};

} // namespace qd::kube::controllers
