// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

/// The API server accepts the client certificate of the control connection, with the same role.
struct KubeEndpoint {
    int port = 0;       ///< on the same host as the control port
    QString serverName; ///< a name in the server's certificate
    QString authority;  ///< PEM of the CA that signed the server's certificate
    QD_FIELDS(port, serverName, authority)
};

inline constexpr Method<NoParameters, KubeEndpoint> kKubeEndpoint{
    "kube.endpoint", Access::Viewer, "Get the port and the CA of this node's Kubernetes API."};

} // namespace qd::api
