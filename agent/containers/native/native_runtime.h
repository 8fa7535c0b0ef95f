// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/images/interfaces.h"
#include "agent/containers/service/runtime.h"

#include <QThread>
#include <map>

namespace qd::trash {
class NodeTrash;
}

namespace qd::nativeruntime {

class Instance;
class ProbeRunners;
struct LogSelection;
struct Record;
struct Services;

/// Runs containers with runc, each as a transient unit. See README.md.
class NativeRuntime : public containers::Runtime {
    Q_OBJECT
public:
    /// Takes over the stored containers. `images` must outlive this object, and its attachments
    /// must not. Destroying it leaves the containers running.
    NativeRuntime(const control::FeatureContext &context, images::NativeImages &images);
    ~NativeRuntime() override;

    QString name() const override { return QStringLiteral("native"); }
    QList<Container> containers() const override;
    Task<containers::Started> run(api::ContainerRun request) override;
    Task<> act(QString id, api::ContainerAction action) override;
    Task<QString> inspect(QString id) override;
    Task<std::unique_ptr<containers::Attachment>>
    logs(QString id, api::ContainerLogs request) override;
    Task<std::unique_ptr<containers::Attachment>>
    exec(QString id, api::ContainerExec request) override;
    Task<containers::Counters> counters(QString id) override;
    QMultiMap<QString, QString> unenforcedLimits() const override;

    // For the kubelet. The containers of pods are not among containers().

    /// Null if this node cannot run containers.
    Services *services() const { return m_services.get(); }
    trash::NodeTrash &trash() const { return *m_trash; }
    QStringList podUids() const { return m_podContainers.uniqueKeys(); }
    QList<const Instance *> podContainers(const QString &uid) const
    {
        return m_podContainers.values(uid);
    }
    /// Ends once the process runs or has exited. `record.pod` must be set.
    Task<> runInPod(Record record);
    Result<std::unique_ptr<containers::Attachment>>
    readLog(const QString &id, const LogSelection &selection);
    /// The streams of the main process from now on. It ends an earlier attachment.
    Task<std::unique_ptr<containers::Attachment>> attach(QString id, bool withInput);
    /// All streams of a container with `holdsOutput`, even after its exit. It works once.
    Result<std::unique_ptr<containers::Attachment>> attachFromStart(const QString &id);
    /// Null unless the container is running.
    std::shared_ptr<ProbeRunners> probeRunners(const QString &id);

Q_SIGNALS:
    void podChanged(const QString &uid);

private:
    using InstancePointer = std::shared_ptr<Instance>;

    void recover();
    InstancePointer add(const Record &record);
    Result<InstancePointer> find(const QString &id) const;
    Result<InstancePointer> findRunning(const QString &id) const;
    Task<> complete(InstancePointer instance, Task<> operation);

    images::NativeImages &m_images;
    const QString m_journalDirectory;
    const QString m_unavailable;
    std::unique_ptr<trash::NodeTrash> m_trash;
    std::unique_ptr<Services> m_services;
    std::map<QString, InstancePointer> m_instances;               ///< by ID
    QMultiHash<QString, const Instance *> m_podContainers;        ///< by pod UID
    QHash<QString, std::shared_ptr<ProbeRunners>> m_probeRunners; ///< by ID
    QThread m_logThread;
    QObject m_operations; ///< owns the tasks; last, so that they are cancelled first
};

} // namespace qd::nativeruntime
