// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/table.h"

#include "agent/kube/core/settings.h"
#include "shared/base/invalid.h"
#include "shared/base/visible.h"
#include "shared/formats/kube/labels.h"

#include <QRegularExpression>

namespace qd::ingress {
namespace {

constexpr qsizetype kMaxAdoptedClasses = 16;
constexpr qsizetype kMaxProxyRanges = 256;

Result<void> checkProxies(const std::optional<TrustedProxies> &proxies)
{
    if (!proxies)
        return {};
    QD_TRY(require(!proxies->ranges.isEmpty(), "The PROXY protocol needs a trusted proxy"));
    QD_TRY(require(
        proxies->ranges.size() <= kMaxProxyRanges, "There can be at most 256 trusted proxies"));
    for (const QString &range : proxies->ranges) {
        static const QRegularExpression ipv6(R"(\A[0-9a-f]*:[0-9a-f:]+(/[0-9]{1,3})?\z)");
        if (range.contains(ipv6) && !QHostAddress::parseSubnet(range).first.isNull())
            continue;
        const auto subnet = network::parseSubnet(range);
        if (!network::parseIpv4(range) && (!subnet || subnet->masked().text() != range))
            return invalid(
                "Invalid trusted proxy \"" + visible(range.left(64)) +
                "\"; expected an IP address, or a range such as 10.0.0.0/24");
    }
    return {};
}

} // namespace

void Route::declare(const QString &name, const QString &value)
{
    routes::declare(options ? *options : options.emplace(), name, value);
}

void Route::close(const QString &ns)
{
    backend = {.ns = ns};
    const bool wasRestricted = isRestricted();
    routes::Declaration kept{
        {"auth-secret", "none"}, {"auth-headers", declared().value("auth-headers")}};
    if (!routes::parseOptions(kept))
        kept.remove("auth-headers");
    options = wasRestricted ? std::optional(kept) : std::nullopt;
}

QByteArray encodeTable(Table table)
{
    QMap<QString, Route> standIns;
    for (const Route &route : std::as_const(table.routes)) {
        if (route.isRestricted())
            standIns[route.host] = {
                route.host, {}, false, {.ns = route.backend.ns, .httpsOnly = false}};
    }
    QList<Route> guarded;
    for (const Route &route : std::exchange(table.routes, standIns.values()))
        (standIns.contains(route.host) ? guarded : table.routes) << route;
    if (!guarded.isEmpty())
        table.guarded = guarded;
    return kFormat.encode(table);
}

Result<Table> decodeTable(const QByteArray &stored)
{
    auto table = kFormat.decode<Table>(stored);
    QD_TRY(table);
    const QList<Route> guarded = std::exchange(table->guarded, {}).value_or(QList<Route>());
    QSet<QString> hosts;
    for (const Route &route : guarded)
        hosts += route.host;
    table->routes.removeIf([&hosts](const Route &route) { return hosts.contains(route.host); });
    table->routes += guarded;
    return table;
}

bool isChallengeRoute(const Route &route)
{
    return route.path.startsWith(u"/.well-known/acme-challenge/");
}

Result<void> checkHost(const QString &host)
{
    if (host == kAnyHost || kube::isDnsSubdomain(host.mid(host.startsWith(u"*.") ? 2 : 0)))
        return {};
    return invalid("Invalid host; expected a DNS name in lower case");
}

Result<void> checkMatch(const Route &route)
{
    static const QRegularExpression path(R"(\A(/[!-~]{0,1023})?\z)");
    QD_TRY(checkHost(route.host));
    return require(
        path.match(route.path).hasMatch(),
        "Invalid path; expected an absolute one of at most 1,024 bytes");
}

Result<void> checkBackend(const Backend &backend)
{
    static const QRegularExpression url(R"(\A(https?://[!-~]{1,1016})?\z)");
    if (!url.match(backend.redirect).hasMatch())
        return invalid("Invalid redirect; expected an http or https URL of at most 1,024 bytes");
    if (!QStringList{"http", "https", "h2c"}.contains(backend.protocol))
        return invalid("Unknown backend protocol. Available: http, https, h2c, h2");
    const int seconds = backend.longTimeoutSeconds.value_or(backend.timeoutSeconds);
    return require(
        seconds >= 1 && seconds <= kMaxTimeoutSeconds && backend.timeoutSeconds <= kDaySeconds,
        "Invalid timeout; expected a positive number of seconds");
}

Result<void> checkTable(const Table &table)
{
    static const QRegularExpression word(R"(\A[\w-]{0,64}\z)");
    for (const Route &route : table.routes) {
        QD_TRY(checkMatch(route));
        QD_TRY(checkBackend(route.backend));
    }
    for (const QString &host : table.challengeHosts + table.certificates.keys())
        QD_TRY(checkHost(host));
    for (const QString &digest : table.certificates.values() + QStringList{table.thumbprint})
        QD_TRY(require(word.match(digest).hasMatch(), "Invalid digest"));
    return checkProxies(table.proxies);
}

bool isServerAddress(const QString &address)
{
    const QString ip = address.section(u':', 0, 0);
    const quint16 port = address.section(u':', 1).toUShort();
    // For 0.0.0.0, HAProxy would connect to the address that the client has connected to.
    return network::parseIpv4(ip).value_or(0) != 0 && port != 0 &&
           address == ip + u':' + QString::number(port);
}

Result<void> checkSettings(const Settings &settings)
{
    for (const int port : {settings.httpPort, settings.httpsPort}) {
        if (port < 1 || port > 65'535 || kube::isReservedOnNodes(port))
            return invalid(QStringLiteral("Port %1 is invalid or reserved on the nodes").arg(port));
    }
    QD_TRY(require(settings.httpPort != settings.httpsPort, "HTTP and HTTPS need different ports"));
    QD_TRY(checkProxies(settings.proxies));
    const QStringList classes = settings.classes.value_or(QStringList());
    QD_TRY(require(classes.size() <= kMaxAdoptedClasses, "At most 16 classes can be adopted"));
    for (const QString &name : classes)
        QD_TRY(require(kube::isDnsSubdomain(name), "Invalid class; expected a name such as nginx"));
    return require(
        settings.address.isEmpty() || network::parseIpv4(settings.address) ||
            kube::isDnsLabel(settings.address),
        "Invalid address; expected the name of a pool or an IPv4 address");
}

} // namespace qd::ingress
