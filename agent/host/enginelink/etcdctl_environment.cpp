// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/enginelink/etcdctl_environment.h"

#include <QHostAddress>
#include <QUrl>

namespace qd::enginelink {

QStringList etcdctlEnvironment(const QString &address, quint16 port, bool usesTls)
{
    const QHostAddress listening(address);
    QUrl url;
    url.setScheme(usesTls ? QStringLiteral("https") : QStringLiteral("http"));
    if (listening == QHostAddress::AnyIPv6)
        url.setHost(QStringLiteral("::1"));
    else if (listening == QHostAddress::AnyIPv4)
        url.setHost(QStringLiteral("127.0.0.1"));
    else
        url.setHost(address);
    url.setPort(port);
    // Of etcdctl's ways to name an endpoint, ETCDCTL_PEERS has the lowest precedence.
    // ETCDCTL_ENDPOINTS would override a unit's own --peers or --endpoint flag.
    return {QStringLiteral("ETCDCTL_API=2"), QStringLiteral("ETCDCTL_PEERS=") + url.toString()};
}

} // namespace qd::enginelink
