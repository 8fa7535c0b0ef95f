// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/storage_limits.h"

#include "agent/kube/kubelet/engine/limit_shares.h"
#include "agent/kube/kubelet/engine/pressure.h"
#include "shared/formats/kube/quantity.h"

#include <algorithm>

namespace qd::kube::kubelet {

QList<QJsonObject> emptyDirsOnDisk(const QJsonObject &pod)
{
    QList<QJsonObject> volumes = objectsAt(pod, "spec.volumes");
    volumes.removeIf([](const QJsonObject &volume) {
        return !volume.contains(u"emptyDir") || stringAt(volume, "emptyDir.medium") == u"Memory";
    });
    return volumes;
}

bool hasStorageLimits(const QJsonObject &pod)
{
    const auto isLimited = [](const QJsonObject &volume) {
        return unitsOf(valueAt(volume, "emptyDir.sizeLimit")) > 0;
    };
    return isEvictable(pod) && (limitSharesOf(pod, "ephemeral-storage").total > 0 ||
                                std::ranges::any_of(emptyDirsOnDisk(pod), isLimited));
}

Result<void> checkStorageLimits(const QJsonObject &pod, const StorageUsage &usage)
{
    for (const QJsonObject &volume : emptyDirsOnDisk(pod)) {
        const QJsonValue limit = valueAt(volume, "emptyDir.sizeLimit");
        const QString name = stringAt(volume, "name");
        if (unitsOf(limit) > 0 && usage.volumes.value(name) > unitsOf(limit))
            return fail(
                code::limit,
                QStringLiteral("Usage of EmptyDir volume \"%1\" exceeds the limit \"%2\".")
                    .arg(name, limit.toString()));
    }
    const LimitShares limits = limitSharesOf(pod, "ephemeral-storage");
    qint64 total = 0;
    for (const qint64 bytes : usage.volumes.values() + usage.containers.values())
        total += bytes;
    if (limits.total > 0 && total > limits.total)
        return fail(
            code::limit,
            "Pod ephemeral local storage usage exceeds the total limit of containers " +
                formatBytes(limits.total) + u'.');
    for (const LimitShare &share : limits.shares) {
        if (usage.containers.value(share.container) > share.amount)
            return fail(
                code::limit,
                QStringLiteral("Container %1 exceeded its local ephemeral storage limit \"%2\".")
                    .arg(share.container, formatBytes(share.amount)));
    }
    return {};
}

} // namespace qd::kube::kubelet
