// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/docker/inventory.h"
#include "agent/containers/images/interfaces.h"

namespace qd::docker {

/// Docker's images. When an operation ends, images() reflects it.
class ImageStore : public images::DockerImages {
public:
    ImageStore(Daemon &daemon, Inventory &inventory);

    bool isRunning() const override { return m_inventory.isLoaded(); }
    QList<Image> images() const override { return m_inventory.images(); }
    /// Uses the credentials of root's `docker login`. `progress` may be empty.
    Task<> pull(QString name, images::ProgressHandler progress) override;
    Task<> load(QString archivePath) override;
    Task<> remove(QString name) override;

private:
    Task<> finishTransfer(Connection &connection, images::ProgressHandler progress);

    Daemon &m_daemon;
    Inventory &m_inventory;
};

} // namespace qd::docker
