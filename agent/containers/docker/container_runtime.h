// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/docker/attachment.h"
#include "agent/containers/docker/image_store.h"
#include "agent/containers/service/runtime.h"

namespace qd::docker {

/// Docker's containers. When an operation ends, containers() reflects it.
class ContainerRuntime : public containers::Runtime {
public:
    ContainerRuntime(Daemon &daemon, Inventory &inventory, ImageStore &images);

    QString name() const override { return QStringLiteral("docker"); }
    QList<Container> containers() const override { return m_inventory.containers(); }
    Task<containers::Started> run(api::ContainerRun request) override;
    Task<> act(QString id, api::ContainerAction action) override;
    Task<QString> inspect(QString id) override;
    Task<std::unique_ptr<containers::Attachment>>
    logs(QString id, api::ContainerLogs request) override;
    Task<std::unique_ptr<containers::Attachment>>
    exec(QString id, api::ContainerExec request) override;
    Task<containers::Counters> counters(QString id) override;
    QMultiMap<QString, QString> unenforcedLimits() const override
    {
        return m_inventory.unenforcedLimits();
    }

private:
    /// Pulls as the request says. Produces Docker's response.
    Task<QJsonValue> create(api::ContainerRun request);
    Task<std::optional<RunStreams>> startCreated(QJsonValue created, bool attaches);

    Daemon &m_daemon;
    Inventory &m_inventory;
    ImageStore &m_images;
};

} // namespace qd::docker
