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

/// HTTP/1.1 with one connection for each request. `resolve` is called for each request.
std::shared_ptr<Transport> httpTransport(std::function<Task<Endpoint>()> resolve);

} // namespace qd::kubeclient
