// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/device_messages.h"

namespace qd::kube::kubelet {

/// The devices of one resource that a pod holds.
struct DeviceGrant {
    QStringList ids; ///< limitSharesOf() gives each container's range
    bool needsPreStart = false;
    QMap<QString, QByteArray> allocations; ///< the plug-in's responses, by container

    bool operator==(const DeviceGrant &) const = default;
};

/// Which pod holds which devices. No device has two holders.
struct DeviceLedger {
    static constexpr int kVersion = 1;
    static constexpr qsizetype kMaxBytes = 64 << 20;

    /// The grants by resource and then by pod UID. A resource stays once a plug-in has offered it,
    /// so that no pod starts without its devices while the plug-in is away.
    QMap<QString, QMap<QString, DeviceGrant>> grants;

    /// The healthy devices that no other pod holds.
    QStringList
    available(const QString &resource, const QString &uid, const DeviceHealth &devices) const;
    /// Gives the pod `count` available devices: first those that it has, then the preferred ones.
    Result<QStringList> reserve(
        const QString &resource, const QString &uid, qint64 count, const DeviceHealth &devices,
        const QStringList &preferred);

    QByteArray encode() const;
    static Result<DeviceLedger> decode(const QByteArray &bytes);
};

} // namespace qd::kube::kubelet
