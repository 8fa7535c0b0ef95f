// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/hardware.h"

/// The changes to a container that device plug-ins and CDI specs ask for.
namespace qd::kube::kubelet {

/// Of all kinds together, for one container.
inline constexpr qsizetype kMaxDeviceEdits = 4096;
inline constexpr qint64 kDefaultDriverHookSeconds = 30;

struct DeviceRequest {
    /// Without a type or a major number, they come from `hostPath`. So does a negative mode.
    nativeruntime::DeviceNode node;
    QString hostPath; ///< a device, or a directory of devices
    bool keepsOwner = false;
};

struct DeviceEdits {
    QStringList defaults;  ///< NAME=VALUE; they replace only the image's variables
    QStringList overrides; ///< NAME=VALUE; they also replace the pod's
    QList<DeviceRequest> devices;
    QList<nativeruntime::DriverMount> mounts;
    QList<nativeruntime::DriverHook> hooks;
    QList<qint64> groups;
    QStringList cdiDevices; ///< VENDOR/CLASS=NAME
};

Result<void> checkDeviceEdits(const DeviceEdits &edits);

struct CdiSpec {
    QString path;
    int priority = 0; ///< of its directory; the highest one that has a device defines it
    QJsonObject json;
};

/// Replaces `edits.cdiDevices` by their edits, and checks the result.
Result<void> expandCdiDevices(DeviceEdits &edits, const QList<CdiSpec> &specs);

} // namespace qd::kube::kubelet
