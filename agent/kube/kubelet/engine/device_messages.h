// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/device_edits.h"

/// The protobuf messages of the device plug-in API v1beta1. Errors are code::badInput.
namespace qd::kube::kubelet {

inline constexpr qsizetype kMaxDeviceMessageBytes = 4 << 20;
inline constexpr qsizetype kMaxAllocationBytes = 256 << 10;
inline constexpr qsizetype kMaxDeviceIdLength = 256;

struct DeviceRegistration {
    QString socketName;
    QString resource;
};

struct DevicePluginOptions {
    bool needsPreStart = false;
    bool hasPreferences = false;
};

/// Whether each device is healthy, by ID.
using DeviceHealth = QMap<QString, bool>;

Result<DeviceRegistration> decodeDeviceRegistration(const QByteArray &message);
Result<DevicePluginOptions> decodeDevicePluginOptions(const QByteArray &message);
Result<DeviceHealth> decodeDeviceList(const QByteArray &message);
Result<QStringList> decodePreferredDevices(const QByteArray &message);
/// Adds an AllocateResponse for one container to `edits`, and checks the result.
Result<void> decodeAllocation(const QByteArray &message, DeviceEdits &edits);

QByteArray encodePreferenceRequest(const QStringList &available, int count);
QByteArray encodeAllocateRequest(const QStringList &ids);
QByteArray encodePreStartRequest(const QStringList &ids);

} // namespace qd::kube::kubelet
