// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/pod_files.h"
#include "shared/net/http/answer.h"

namespace qd::http {
class Server;
}

namespace qd::kube::kubelet {

/// Serves a request from the pod with this key and UID.
using DockerHandler = std::function<void(
    const Key &pod, const QString &uid, const http::Request &, const http::Answer &)>;

/// The socket of a pod that has the view of agent/kube/docker_view.
///
/// A mount holds on to one socket, and no new agent can listen on that again. So the containers
/// receive the node's later mounts at its place, and each agent mounts its own on top.
class DockerSocket {
public:
    DockerSocket();
    ~DockerSocket();
    Q_DISABLE_COPY_MOVE(DockerSocket)

    /// Listens once for each sandbox. `sandbox` is empty while the pod has none.
    Result<void> follow(
        const QJsonObject &pod, const PodPaths &paths, const QString &sandbox,
        const DockerHandler &handler);
    /// Replaces the volume that stands for it.
    Result<void> mountInto(ContainerPlan &plan, const PodPaths &paths) const;

private:
    QString m_sandbox;
    std::unique_ptr<http::Server> m_server;
};

} // namespace qd::kube::kubelet
