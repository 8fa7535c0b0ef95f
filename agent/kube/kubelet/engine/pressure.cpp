// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pressure.h"

#include "agent/kube/core/static_pod.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <algorithm>

namespace qd::kube::kubelet {
namespace {

qint64 bytesAboveRequest(const PodFootprint &footprint, Pressure resource)
{
    if (resource == Pressure::Memory)
        return footprint.bytes - podRequests(footprint.pod).memoryBytes;
    qint64 excess = footprint.bytes;
    for (const QJsonObject &container : objectsAt(footprint.pod, "spec.containers")) {
        if (qSubOverflow(
                excess, unitsOf(valueAt(container, "resources.requests.ephemeral-storage")),
                &excess))
            return 0;
    }
    return excess;
}

} // namespace

bool isEvictable(const QJsonObject &pod)
{
    constexpr qint64 kCriticalPriority = 2'000'000'000;
    // A pod that is older than the support for PriorityClasses has only the name.
    const QString name = stringAt(pod, "spec.priorityClassName");
    return !isStaticPodUid(stringAt(pod, "metadata.uid")) &&
           integerAt(pod, "spec.priority") < kCriticalPriority && name != u"system-node-critical" &&
           name != u"system-cluster-critical";
}

PressureSignal::PressureSignal(Pressure resource, const QString &thresholds)
    : m_resource(resource)
{
    for (const QString &threshold : thresholds.split(u',')) {
        if (threshold.startsWith(resource == Pressure::Memory ? "memory." : "nodefs."))
            m_limits += threshold.section(u'<', 1);
    }
}

void PressureSignal::observe(Supply supply, qint64 nowMs)
{
    m_available = std::max<qint64>(supply.available, 0);
    m_threshold = m_limits.isEmpty() ? 0 : supply.capacity;
    for (const QString &limit : std::as_const(m_limits)) {
        const qint64 bytes =
            limit.endsWith(u'%')
                ? qint64(double(supply.capacity) * limit.chopped(1).toDouble() / 100)
                : unitsOf(limit);
        m_threshold = std::min(m_threshold, bytes);
    }
    if (isShort())
        m_shortAtMs = nowMs;
    else if (m_shortAtMs && nowMs - *m_shortAtMs >= kTransitionMs)
        m_shortAtMs.reset();
}

QString PressureSignal::selectVictim(QList<PodFootprint> pods) const
{
    const qint64 minBytes = std::max(kMinFreedBytes, (m_threshold - m_available) / 10);
    pods.removeIf([minBytes](const PodFootprint &one) {
        return one.bytes < minBytes || !isEvictable(one.pod);
    });
    if (!isShort() || pods.isEmpty())
        return {};
    const auto first = std::ranges::max_element(pods, {}, [this](const PodFootprint &one) {
        const qint64 excess = bytesAboveRequest(one, m_resource);
        return std::tuple(excess > 0, -integerAt(one.pod, "spec.priority"), excess);
    });
    return stringAt(first->pod, "metadata.uid");
}

QString PressureSignal::evictionMessage() const
{
    return QStringLiteral(
               "The node was low on resource: %1. Threshold quantity: %2, available: %3.")
        .arg(
            QLatin1String(m_resource == Pressure::Memory ? "memory" : "ephemeral-storage"),
            formatBytes(m_threshold), formatBytes(m_available));
}

} // namespace qd::kube::kubelet
