// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "console/client/session/client.h"

namespace qd::kubeclient {

/// The kubeconfig context behind a Kubernetes-only session. Such a session has no control protocol;
/// sessionTransport() reaches its API server, as it does for any session.
struct OpenContext {
    QString path; ///< of the kubeconfig; absolute
    QString name;
    QString server;
    QString ns; ///< may be empty; perhaps the only namespace that the user can read
};

/// The client of such a session. Its state follows the outcome of the requests that it carries.
std::unique_ptr<session::Client>
contextClient(const OpenContext &context, const std::shared_ptr<Transport> &transport);

/// Nothing for a Quarterdeck cluster.
inline std::optional<OpenContext> openContextOf(const session::Client &client)
{
    const QCborValue context = client.welcome().value(QLatin1String("kubeconfig"));
    if (!context.isMap())
        return std::nullopt;
    const auto text = [&](const char *key) { return context[QLatin1String(key)].toString(); };
    return OpenContext{text("path"), text("name"), text("server"), text("namespace")};
}

} // namespace qd::kubeclient
