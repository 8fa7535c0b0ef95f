// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/runtime.h"
#include "agent/control/feature.h"
#include "agent/images/interfaces.h"

#include <QThread>
#include <map>

namespace qd::nativeruntime {

class Instance;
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
    std::unique_ptr<Services> m_services;
    std::map<QString, InstancePointer> m_instances; ///< by ID
    QThread m_logThread;
    QObject m_operations; ///< owns the tasks; last, so that they are cancelled first
};

} // namespace qd::nativeruntime
