// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "shared/async/task.h"
#include "shared/net/rpc/dial.h"

namespace qd::kubeclient {

/// How to reach an API server and authenticate to it.
struct Endpoint {
    QString host;
    quint16 port = 0;
    QString pathPrefix;
    std::optional<QSslConfiguration> tls; ///< none: plain HTTP, without the token
    QString serverName;                   ///< in the certificate; empty: the host
    rpc::Tunnel tunnel;
    QByteArray token;
    std::function<void()> onUnauthorized;
};

/// HTTP/1.1. `resolve` is called for each request. Connections are reused; if such a one is lost
/// before the response, only a read or a dry run is repeated.
std::shared_ptr<Transport> httpTransport(std::function<Task<Endpoint>()> resolve);

} // namespace qd::kubeclient
