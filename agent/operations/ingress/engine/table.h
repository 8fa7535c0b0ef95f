// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/certificates/engine/renewal.h"
#include "agent/operations/core/keys.h"

/// The stored records of the ingress.
namespace qd::ingress {

using certificates::digestOf;

inline constexpr api::RecordFormat kFormat{"the ingress", 1, 16 << 20};
inline const QString kRoot = QString(operations::kVoterRoot) + "/ingress";
inline const QString kSettingsKey = kRoot + "/settings";
/// Matches every host that has no routes of its own.
inline const QString kAnyHost = QStringLiteral("*");

/// Has the key "table", and a key for each certificate, named after its digest.
inline QString nodeDirectory(const QString &machineId)
{
    return QString(operations::kNodeSecretRoot) + u'/' + machineId + "/ingress";
}

struct Settings {
    bool enabled = false; ///< if not, the leader cleans up and then deletes the record
    QStringList nodes;    ///< machine IDs; empty: all voters
    QString address;
    int httpPort = 80;
    int httpsPort = 443;
    QD_FIELDS(enabled, nodes, address, httpPort, httpsPort)
};

struct Owners {
    QMap<QString, QString> namespaces; ///< by host
    QD_FIELDS(namespaces)
};

/// A Service, the addresses of units, or a redirect. With none of them, the response is 503.
struct Backend {
    QString ns;
    QString service;
    QString port;
    QStringList addresses; ///< "IP:PORT"
    QString redirect;
    QString protocol = QStringLiteral("http");
    int timeoutSeconds = 60;
    bool httpsOnly = true;
    QD_FIELDS(ns, service, port, addresses, redirect, protocol, timeoutSeconds, httpsOnly)

    bool operator==(const Backend &) const = default;
};

struct Route {
    QString host;
    QString path; ///< percent-encoded. Empty: the host's default. A prefix ends with a slash.
    bool exact = false;
    Backend backend;
    QD_FIELDS(host, path, exact, backend)
};

/// What the leader gives to a node. The node looks up the endpoints of Services by itself.
struct Table {
    int httpPort = 80;
    int httpsPort = 443;
    QList<Route> routes;
    QMap<QString, QString> certificates; ///< digests, by host
    QStringList challengeHosts;
    QString thumbprint;
    QD_FIELDS(httpPort, httpsPort, routes, certificates, challengeHosts, thumbprint)
};

/// A value that passes can be written to HAProxy's files as it is.
Result<void> checkHost(const QString &host);
Result<void> checkMatch(const Route &route);
Result<void> checkBackend(const Backend &backend);
Result<void> checkTable(const Table &table);
bool isServerAddress(const QString &address);

Result<void> checkSettings(const Settings &settings);

} // namespace qd::ingress
