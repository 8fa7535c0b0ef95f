// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/certificates/engine/renewal.h"
#include "agent/operations/core/keys.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/upgrade/history.h"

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

/// See api::IngressSupport.
inline constexpr int kSupportLevel = 2;
inline constexpr int kDaySeconds = 86'400;
/// HAProxy counts milliseconds in 31 bits.
inline constexpr int kMaxTimeoutSeconds = 24 * kDaySeconds;

/// Load balancers in front of the ingress, which may report the client's address.
struct TrustedProxies {
    QStringList ranges;
    bool proxyProtocol = false;
    QD_FIELDS(ranges, proxyProtocol)
};

// The optional fields of these records are absent unless they are used.

struct Settings {
    bool enabled = false; ///< if not, the leader cleans up and then deletes the record
    QStringList nodes;    ///< machine IDs; empty: all voters
    QString address;
    int httpPort = 80;
    int httpsPort = 443;
    std::optional<QStringList> classes = {};
    std::optional<TrustedProxies> proxies = {};
    std::optional<bool> ipv6 = {}; ///< read it with wantsIpv6()
    QD_FIELDS(enabled, nodes, address, httpPort, httpsPort, classes, proxies, ipv6)
};

/// The records of releases up to 0.5 lack the setting. It then has the value that the cluster had.
inline bool wantsIpv6(std::optional<bool> setting, const upgrade::History &history)
{
    return setting.value_or(!history.lacked(upgrade::Rule::PublishedPorts));
}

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
    int timeoutSeconds = 60; ///< at most a day
    bool httpsOnly = true;
    std::optional<int> longTimeoutSeconds = {}; ///< replaces `timeoutSeconds`
    std::optional<bool> http2 = {};             ///< for the protocol "https"
    std::optional<bool> isPodPort = {}; ///< a verifier's headless Service need not list `port`
    QD_FIELDS(
        ns, service, port, addresses, redirect, protocol, timeoutSeconds, httpsOnly,
        longTimeoutSeconds, http2, isPodPort)

    bool operator==(const Backend &) const = default;
};

struct Route {
    QString host;
    /// Percent-encoded. Empty: the host's default. A prefix of whole segments ends with a slash.
    QString path;
    bool exact = false;
    Backend backend;
    std::optional<routes::Declaration> options = {}; ///< those that `backend` has no field for
    std::optional<Backend> verifier = {};            ///< where auth-url leads
    QD_FIELDS(host, path, exact, backend, options, verifier)

    routes::Declaration declared() const { return options.value_or(routes::Declaration()); }
    void declare(const QString &name, const QString &value);
    bool isRestricted() const { return options && routes::isRestricted(*options); }
    /// A closed route responds with 503. It stays restricted, which affects its host's other
    /// routes.
    void close(const QString &ns);
    bool isClosed() const { return backend.port.isEmpty() && backend.redirect.isEmpty(); }
};

/// What the leader gives to a node. The node looks up the endpoints of Services by itself.
struct Table {
    int httpPort = 80;
    int httpsPort = 443;
    QList<Route> routes;
    QMap<QString, QString> certificates; ///< digests, by host
    QStringList challengeHosts;
    QString thumbprint;
    std::optional<TrustedProxies> proxies = {};
    std::optional<QList<Route>> guarded = {}; ///< only in the stored form
    std::optional<bool> ipv6 = {};
    QD_FIELDS(
        httpPort, httpsPort, routes, certificates, challengeHosts, thumbprint, proxies, guarded,
        ipv6)
};

/// All routes of a host with a restriction are stored in `guarded`, with one closed route in their
/// place. Each voter compares the nodes' digests with that of its own encoding, so voters of
/// different releases must produce the same bytes.
QByteArray encodeTable(Table table);
Result<Table> decodeTable(const QByteArray &stored);

/// Whether the route leads to another ACME client, such as a solver of cert-manager.
bool isChallengeRoute(const Route &route);

/// A value that passes can be written to HAProxy's files as it is.
Result<void> checkHost(const QString &host);
Result<void> checkMatch(const Route &route);
Result<void> checkBackend(const Backend &backend);
Result<void> checkTable(const Table &table);
bool isServerAddress(const QString &address);

Result<void> checkSettings(const Settings &settings);

} // namespace qd::ingress
