// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The `ephemeral-storage` limits of containers, and the `sizeLimit` of emptyDir volumes on disk.
namespace qd::kube::kubelet {

/// Bytes by name.
struct StorageUsage {
    QMap<QString, qint64> volumes;
    QMap<QString, qint64> containers; ///< the writable layers of those that run
};

QList<QJsonObject> emptyDirsOnDisk(const QJsonObject &pod);
/// False for a pod that is never evicted.
bool hasStorageLimits(const QJsonObject &pod);
/// The error has the message of the eviction.
Result<void> checkStorageLimits(const QJsonObject &pod, const StorageUsage &usage);

} // namespace qd::kube::kubelet
