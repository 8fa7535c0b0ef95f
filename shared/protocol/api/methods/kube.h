// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

/// The API server accepts the client certificate of the control connection, with the same role.
struct KubeEndpoint {
    int port = 0;        ///< on the same host as the control port
    QString serverName;  ///< a name in the server's certificate
    QString authority;   ///< PEM of the CA that signed the server's certificate
    bool active = false; ///< the API has been used, so a request starts nothing new
    QD_FIELDS(port, serverName, authority, active)
};

inline constexpr Method<NoParameters, KubeEndpoint> kKubeEndpoint{
    "kube.endpoint", Access::Viewer, "Get the port and the CA of this node's Kubernetes API."};

struct PodTokenRequest {
    QString podNamespace;
    QString podName;
    QString podUid;
    QString audience; ///< empty: the API server
    qint64 seconds = 0;
    QD_FIELDS(podNamespace, podName, podUid, audience, seconds)
};

struct PodToken {
    QByteArray token;
    QD_FIELDS(token)
};

inline constexpr Method<PodTokenRequest, PodToken> kWorkerPodToken{
    "worker.podToken", Access::Worker,
    "Get a service account token that a volume of one of the worker's pods names.", Effect::Read};

} // namespace qd::api
