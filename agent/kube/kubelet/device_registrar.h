// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/device_messages.h"

#include <QObject>

namespace qd::kube::kubelet {

inline const QString kDevicePluginDirectory = QStringLiteral("/var/lib/kubelet/device-plugins");

using RegisterDevices = std::function<Result<void>(const DeviceRegistration &)>;

/// Serves kubelet.sock until the result is destroyed. It first removes the plug-ins' sockets,
/// which makes them register again. It fails, and changes nothing, if another kubelet is there.
Result<std::unique_ptr<QObject>> serveDeviceRegistration(const RegisterDevices &accept);

} // namespace qd::kube::kubelet
