// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/kube_access.h"

#include "console/client/session/calls.h"
#include "console/client/session/remote_client.h"
#include "shared/base/host_port.h"
#include "shared/protocol/api/methods/kube.h"

namespace qd::session {

QFuture<Result<KubeAccess>> kubeAccess(Client &client)
{
    const QPointer<RemoteClient> remote = qobject_cast<RemoteClient *>(&client);
    return call(client, api::kKubeEndpoint)
        .then([remote](const Result<api::KubeEndpoint> &endpoint) -> Result<KubeAccess> {
            QD_TRY(endpoint);
            if (!remote)
                return fail(code::notFound, QStringLiteral("This session has no certificate."));
            QD_TRY_ASSIGN(node, parseHostPort(remote->connectedTo(), rpc::kControlPort));
            return KubeAccess{
                node->host,
                quint16(endpoint->port),
                endpoint->serverName,
                endpoint->authority.toLatin1(),
                remote->credentials().certificate.toPem(),
                remote->credentials().key.toPem(),
                remote->tunnel()};
        });
}

} // namespace qd::session
