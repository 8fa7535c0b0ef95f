// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/cache.h"
#include "agent/kube/core/pod_failures.h"
#include "shared/base/clock.h"

namespace qd::kube {

enum class EventType { Normal, Warning };

/// Writes Event objects in the background. A repeated event increments the count of the first.
/// The rate is limited, and events that do not fit in the queue are dropped, Normal ones first.
class EventRecorder : public QObject {
public:
    static constexpr size_t kMaxQueued = 200;
    static constexpr int kBurst = 50;
    static constexpr int kPerSecond = 10;

    /// Receives the pod failures that belong in the cluster's event log.
    using FailureSink = std::function<void(const ClusterEvent &)>;

    EventRecorder(
        Cache &cache, Api &api, const Clock &clock, QString nodeName, FailureSink failureSink = {});

    /// `component` is "kubelet", "default-scheduler", "deployment-controller", ... `fieldPath`
    /// names a container, as in "spec.containers{web}".
    void record(
        const Object &subject, const QString &component, EventType type, const QString &reason,
        const QString &message, const QString &fieldPath = {});
    /// Reports a failure for which Kubernetes has no Event, such as a container's exit.
    void reportFailure(const Object &pod, const QString &reason, const QString &message);

private:
    /// Equal occurrences get the same name. Names sort by time, which orders the events of one
    /// second.
    QString eventName(const Object &subject, const QStringList &occurrence);
    Task<> drain();
    Task<> write(QJsonObject event);

    Cache &m_cache;
    Api &m_api;
    const Clock &m_clock;
    QString m_nodeName;
    FailureSink m_failureSink;
    PodFailures m_failures;
    std::deque<QJsonObject> m_queue;
    qint64 m_nextWriteMs = 0;           ///< when the token bucket is full again
    QHash<QByteArray, qint64> m_stamps; ///< the first time of each occurrence, by its hash
    qint64 m_lastStamp = 0;
    TaskHandle m_draining;
};

} // namespace qd::kube
