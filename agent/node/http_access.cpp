// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/http_access.h"

#include <QHostAddress>

namespace qd::node {

namespace {

QString exposureWarning(const char *api, const Endpoint &listener)
{
    return QStringLiteral("The %1 API at %2 is open to the network: unless etcd authentication "
                          "restricts them, remote callers can run commands as root on every node")
        .arg(QLatin1String(api), listener.url());
}

bool isBeyondLoopback(const Endpoint &listener)
{
    return !QHostAddress(listener.host).isLoopback();
}

} // namespace

http::AccessPolicy accessPolicy(const Config &config)
{
    return {config.openLocalAccess, config.trustedUids};
}

QStringList accessWarnings(const Config &config, const QString &address, bool servesFleet)
{
    QStringList warnings;
    if (config.openLocalAccess)
        warnings.append(QStringLiteral(
            "local-access is \"open\": every local user can run commands as root on every node"));
    QList<Endpoint> listeners = config.etcd.listenClient;
    if (listeners.isEmpty())
        listeners.append({QStringLiteral("http"), etcdAddress(config, address), config.etcdPort});
    for (const Endpoint &listener : std::as_const(listeners)) {
        const bool needsCertificate =
            listener.isHttps() && !config.etcd.clientTls.trusted.isEmpty();
        if (isBeyondLoopback(listener) && !needsCertificate)
            warnings.append(exposureWarning("etcd", listener));
    }
    // The fleet API shares the first etcd address, unless that uses TLS.
    const Endpoint &first = listeners.constFirst();
    if (servesFleet && config.fleetPort != 0 && !first.isHttps() && isBeyondLoopback(first))
        warnings.append(exposureWarning("fleet", {first.scheme, first.host, config.fleetPort}));
    return warnings;
}

} // namespace qd::node
