// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/cache.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/collection.h"
#include "shared/protocol/model/usage.h"

#include <QPointer>
#include <set>

namespace qd::metrics {

/// How many workloads one node's row lists, so that all rows together stay small.
qsizetype listedPerNode(qsizetype nodes);

struct JudgedPod {
    PodState state;
    std::optional<qint64> expiresAtMs; ///< when the state changes even if the pod does not
};
JudgedPod judgePod(const kube::Object &pod, qint64 nowMs);

/// Empty if there is no such Node object.
QString machineIdOf(const kube::State &state, const QString &nodeName);

/// The collection `podGroups`. It exists only while it has subscribers, and reads the pods in small
/// batches so that a large cluster does not block the event loop.
class PodGroups : public rpc::Collection<PodGroup> {
public:
    /// `machineId`: the only node to include; empty for all.
    PodGroups(kube::Cache &cache, const QString &machineId);

    /// Calls `done` once the rows are complete.
    void whenComplete(std::function<void()> done);

private:
    void enqueue(const kube::Object &pod);
    PodState judge(const kube::Object &pod);
    void readBatch();
    void publish(const QString &nodeName);

    QPointer<kube::Cache> m_cache;
    QString m_machineId;
    std::set<std::pair<QString, kube::Key>> m_queue;        ///< node name and pod
    QHash<QString, std::map<kube::Key, PodState>> m_byNode; ///< by node name
    QSet<QString> m_changedNodes;
    QList<std::function<void()>> m_waiting;
    SingleShotTimer m_batchTimer{[this] { readBatch(); }};
    decltype(m_queue) m_expiring;
    SingleShotTimer m_expiryTimer{[this] {
        m_queue.merge(std::exchange(m_expiring, {}));
        m_batchTimer.start(0);
    }};
};

} // namespace qd::metrics
