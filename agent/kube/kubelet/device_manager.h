// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/kube/core/context.h"
#include "agent/kube/kubelet/device_plugin.h"
#include "agent/kube/kubelet/engine/device_ledger.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/nodes/engine/device_supply.h"

#include <QThreadPool>

namespace qd::kube::kubelet {

/// Gives the devices of the node's plug-ins to pods. A grant is on disk before a container uses it.
class DeviceManager {
public:
    static constexpr qsizetype kMaxResources = 256;

    struct Setup {
        QString stateDirectory;
        std::shared_ptr<nodes::DeviceSupply> supply;
        /// Whether the pod with this UID may have a process, now or later.
        std::function<bool(const QString &)> isActive;
        /// A pod that waits for devices may succeed now.
        std::function<void()> changed;
    };
    DeviceManager(Context context, Setup setup);

    /// Starts to accept plug-ins if their directory exists, or the pod mounts it.
    void listenIfNeeded(const QJsonObject &pod = {});
    QStringList resources() const { return m_ledger.grants.keys(); }
    bool isRequestedBy(const QJsonObject &pod) const;
    /// Call it before each new sandbox. The error's code is the reason of an event.
    Task<> allocate(QJsonObject pod);
    /// Call it before each start of a container. It adds the container's devices.
    Task<nativeruntime::Launch>
    equip(PodInputs inputs, QJsonObject container, nativeruntime::Launch launch);

private:
    using PluginPtr = std::shared_ptr<DevicePlugin>;

    Result<void> accept(const DeviceRegistration &registration);
    Task<> publish(QString resource);
    Result<PluginPtr> pluginOf(const QString &resource) const;
    Task<QStringList> reserve(PluginPtr plugin, QString resource, QString uid, qint64 count);
    Task<> allocateResource(QJsonObject pod, QString resource);
    Task<> preStart(QJsonObject pod, QString container, QString resource);
    Task<> save();
    void warn(const QString &message) const;

    const Context m_context;
    const Setup m_setup;
    const QString m_path;
    DeviceLedger m_ledger;
    QByteArray m_saved;
    Result<void> m_loaded;              ///< without the ledger, any device may be in use
    QMap<QString, PluginPtr> m_plugins; ///< by resource; calls in flight share them
    std::unique_ptr<QObject> m_registrar;
    QString m_listenError;
    QThreadPool m_writer; ///< one thread, so that the last state is written last
    QObject m_tasks;      ///< last, so that the tasks are cancelled first
};

} // namespace qd::kube::kubelet
