// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/nodes/engine/node_object.h"

/// When a node is short of memory or disk space, and which pod it evicts.
namespace qd::kube::kubelet {

using nodes::Pressure;

/// In bytes. The capacity is 0 if it could not be measured.
struct Supply {
    qint64 available = 0;
    qint64 capacity = 0;
};

struct PodFootprint {
    QJsonObject pod;
    qint64 bytes = 0; ///< what its eviction would free
};

/// False for static and critical pods.
bool isEvictable(const QJsonObject &pod);

/// The state of one resource.
class PressureSignal {
public:
    /// The condition outlasts the shortage by this time, so that it does not oscillate.
    static constexpr qint64 kTransitionMs = 300'000;
    static constexpr qint64 kMinFreedBytes = 16 << 20;

    /// `thresholds` is the validated setting eviction-hard. The lowest one for a resource applies.
    PressureSignal(Pressure resource, const QString &thresholds);

    void observe(Supply supply, qint64 nowMs);

    Pressure resource() const { return m_resource; }
    bool isShort() const { return m_available < m_threshold; }
    bool hasCondition() const { return m_shortAtMs.has_value(); }
    /// The UID of the next pod to evict, in the kubelet's order; empty if none would help. A pod
    /// helps if it frees kMinFreedBytes and a tenth of what is missing.
    QString selectVictim(QList<PodFootprint> pods) const;
    QString evictionMessage() const;

private:
    Pressure m_resource;
    QStringList m_limits; ///< quantities and percentages
    qint64 m_available = 0;
    qint64 m_threshold = 0;
    std::optional<qint64> m_shortAtMs;
};

} // namespace qd::kube::kubelet
