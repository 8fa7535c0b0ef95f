// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "console/client/session/client.h"

namespace qd::kubeclient {

/// The kubeconfig context behind a Kubernetes-only session. Such a session has no control port;
/// sessionTransport() reaches its API server, as it does for any session.
struct OpenContext {
    QString path; ///< of the kubeconfig; absolute
    QString name;
    QString server;
    QString ns; ///< may be empty; perhaps the only namespace that the user can read
    QStringList namespaces = {}; ///< not empty: the session shows only these
};

/// How a session stays connected.
struct ContextLink {
    bool checksReadiness = false; ///< periodically, and not only after a failure
    bool isInvited = false;       ///< the server's gateway offers some control methods
    bool learnsNamespaces = false;
    QStringList hosts; ///< of the other API servers, which use the same port
    std::function<Result<std::shared_ptr<Transport>>(const QString &server)> transportTo;
};

/// The client of such a session. Its state follows the outcome of the requests that it carries.
std::unique_ptr<session::Client> contextClient(
    const OpenContext &context, const std::shared_ptr<Transport> &transport,
    const ContextLink &link = {});

/// Nothing for a Quarterdeck cluster.
inline std::optional<OpenContext> openContextOf(const session::Client &client)
{
    const QCborValue context = client.welcome().value(QLatin1String("kubeconfig"));
    if (!context.isMap())
        return std::nullopt;
    const auto text = [&](const char *key) { return context[QLatin1String(key)].toString(); };
    return OpenContext{
        text("path"), text("name"), text("server"), text("namespace"),
        text("namespaces").split(u',', Qt::SkipEmptyParts)};
}

/// The namespaces that a session's user works in. Empty: all.
inline QStringList namespacesOf(const session::Client &client)
{
    const OpenContext context = openContextOf(client).value_or(OpenContext());
    return context.namespaces.isEmpty() && !context.ns.isEmpty() ? QStringList(context.ns)
                                                                 : context.namespaces;
}

/// Rewords a refusal by RBAC. Other errors stay as they are.
Error plainRefusal(Error error);

} // namespace qd::kubeclient
