// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/docker/container_runtime.h"

namespace qd::docker {

/// The node's Docker engine, as the agent sees it. It is idle on a node that has no dockerd or may
/// not run containers.
class Engine : public QObject {
public:
    explicit Engine(const control::FeatureContext &context);

    containers::Runtime &runtime() { return m_runtime; }
    images::DockerImages &images() { return m_images; }

private:
    Daemon m_daemon{Daemon::Paths()};
    Inventory m_inventory{m_daemon};
    ImageStore m_images{m_daemon, m_inventory};
    ContainerRuntime m_runtime{m_daemon, m_inventory, m_images};
};

} // namespace qd::docker
