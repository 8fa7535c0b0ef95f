// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/net/rpc/dial.h"

namespace qd::session {

/// What a client needs to use the Kubernetes API with a session's identity and role.
struct KubeAccess {
    QString host; ///< the node that the session is connected to
    quint16 port = 0;
    QString serverName; ///< verify the server's certificate against this name, not `host`
    QByteArray authorityPem;
    QByteArray certificatePem;
    QByteArray keyPem;  ///< an EC key; it may come from the keychain, so do not write it to disk
    rpc::Tunnel tunnel; ///< through the jump host; empty: connect directly
};

/// Call it again after each reconnection, because the node, the CA and the certificate can change.
/// code::notFound if the API is off on that node, or if the client has no credentials (the demo).
QFuture<Result<KubeAccess>> kubeAccess(Client &client);

} // namespace qd::session
