// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/device_messages.h"
#include "shared/async/task.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/grpc/channel.h"

namespace qd::kube::kubelet {

/// The connection to one device plug-in. It follows the plug-in's devices, and reconnects after a
/// failure for as long as the socket exists.
class DevicePlugin {
public:
    /// `changed` is called from the event loop after devices() has changed.
    DevicePlugin(const QString &socket, std::function<void()> changed);

    /// An error while the plug-in is not connected.
    const Result<DeviceHealth> &devices() const { return m_devices; }
    const DevicePluginOptions &options() const { return m_options; }
    /// Times out after 30 s. Keep the object alive until the task ends.
    Task<QByteArray> call(QByteArray method, QByteArray request);
    /// Stops following the devices. Calls in flight go on.
    void retire();

private:
    void connect();
    void watch();
    void update(const Result<DeviceHealth> &devices);
    void lose(const Error &error);

    const QString m_socket;
    const std::function<void()> m_changed;
    grpc::Channel m_channel;
    std::unique_ptr<grpc::ClientStream> m_watch;
    DevicePluginOptions m_options;
    Result<DeviceHealth> m_devices;
    QByteArray m_latestList;
    SingleShotTimer m_decoding; ///< bounds the work for a plug-in that floods its stream
    SingleShotTimer m_retry;
    TaskHandle m_connecting;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::kube::kubelet
