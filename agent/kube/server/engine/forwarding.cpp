// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/forwarding.h"

#include "agent/kube/core/service_endpoints.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kinds/api_service.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/site_guard.h"

namespace qd::kube::server {
namespace {

/// `port` is a number or a name. The default is the pod's first port, and else 80.
quint16 podPortOf(const QJsonObject &pod, const QString &port)
{
    for (const QJsonObject &container : objectsAt(pod, "spec.containers")) {
        for (const QJsonObject &each : objectsAt(container, "ports")) {
            if (port.isEmpty() || stringAt(each, "name") == port)
                return quint16(integerAt(each, "containerPort"));
        }
    }
    return port.isEmpty() ? 80 : port.toUShort();
}

/// The agent connects as root, which a node's own ports trust.
bool isOffLimits(const State &state, const ProxyTarget &target)
{
    const QHostAddress address(target.address);
    if (address.protocol() != QHostAddress::IPv4Protocol || !address.isGlobal())
        return true;
    return isReservedOnNodes(target.port) &&
           std::ranges::any_of(state.all(Kind::Node), [&](const auto &node) {
               return std::ranges::any_of(
                   objectsAt(node.second->json, "status.addresses"), [&](const QJsonObject &each) {
                       return QHostAddress(stringAt(each, "address")) == address;
                   });
           });
}

} // namespace

Result<ProxyTarget> proxyTargetOf(const State &state, const Route &route, Random &random)
{
    QStringList parts = route.name.split(u':');
    const QString scheme = parts.size() == 3 ? parts.takeFirst() : QString();
    if (parts.size() > 2 || (!scheme.isEmpty() && scheme != u"http" && scheme != u"https"))
        return fail(badRequestError("expected NAME, NAME:PORT or https:NAME:PORT"));
    Key key{route.resource->kind, route.ns, parts[0]};
    QString port = parts.value(1);
    if (key.kind == Kind::Service) {
        QD_TRY_ASSIGN(ready, readyEndpoints(state, key, port));
        const ReadyEndpoint &chosen = ready->at(qsizetype(random.below(ready->size())));
        if (chosen.pod.isEmpty())
            return fail(forbiddenError(key, "its endpoint is not a pod"));
        key = {Kind::Pod, route.ns, chosen.pod};
        port = QString::number(chosen.port);
    }
    const ObjectPtr pod = state.find(key);
    if (!pod)
        return fail(notFoundError(key));
    const ProxyTarget target{
        stringAt(pod->json, "status.podIP"), podPortOf(pod->json, port), scheme == u"https"};
    if (target.address.isEmpty() || isPodTerminal(pod->json))
        return fail(badRequestError("pod \"" + key.name + "\" is not running"));
    if (target.port == 0)
        return fail(badRequestError("pod \"" + key.name + "\" has no port " + port));
    if (isOffLimits(state, target))
        return fail(forbiddenError(key, "address not allowed"));
    return target;
}

QByteArray proxyPrefixOf(const QByteArray &path, const Route &route)
{
    QByteArrayList segments = path.split('/');
    for (qsizetype left = route.proxiedSegments; left > 0 || segments.last().isEmpty();)
        left -= segments.takeLast().isEmpty() ? 0 : 1;
    return segments.join('/');
}

ObjectPtr apiServiceFor(const State &state, const QStringList &path)
{
    if (path.size() < 3 || path[0] != u"apis" || path[2].contains(u'.'))
        return nullptr;
    const ObjectPtr service = state.find({kinds::kApiService, {}, path[2] + u'.' + path[1]});
    return service && kinds::isForwarded(*service) ? service : nullptr;
}

Result<rbac::Action> aggregatedActionOf(http::Method method, const QStringList &path, bool watch)
{
    QStringList rest = path.mid(3);
    if (rest.isEmpty() && http::onlyReads(method))
        return rbac::Action{.verb = "get", .path = u'/' + path.join(u'/')};
    const bool isWatchPath = rest.value(0) == u"watch";
    rest.remove(0, isWatchPath ? 1 : 0);
    const QString ns = rest.value(0) == u"namespaces" ? rest.value(1) : QString();
    rest.remove(0, !ns.isEmpty() && rest.size() > 2 ? 2 : 0);
    const bool isNamed = rest.size() > 1;
    const auto verb = verbOf(method, isNamed, isWatchPath || (watch && !isNamed));
    if (!verb || rest.isEmpty())
        return fail(methodNotAllowedError());
    const QString resource = rest.size() > 2 ? QString(rest[0] + u'/' + rest[2]) : rest[0];
    return rbac::Action{verbName(*verb), path[1], resource, rest.value(1), ns};
}

Result<QByteArray> forwardedFields(const Headers &headers)
{
    static const QByteArrayList dropped =
        QByteArray("authorization connection content-length expect host keep-alive "
                   "proxy-authorization te trailer transfer-encoding")
            .split(' ');
    QByteArray fields = "Connection: close\r\n";
    for (const auto &[name, value] : headers) {
        const QByteArray lower = name.toLower();
        if (lower == "upgrade")
            return fail(badRequestError("protocol upgrades are not forwarded; use port-forward"));
        if (!dropped.contains(lower) && !lower.startsWith("impersonate-") &&
            !lower.startsWith("x-remote-"))
            fields += name + ": " + value + "\r\n";
    }
    return fields;
}

Result<QByteArray> identityFields(const User &user)
{
    std::vector<std::pair<QByteArray, QString>> values{{"User", requesterOf(user).name}};
    QStringList groups = user.groups;
    // The extension server has its requests reviewed by name and groups alone.
    if (user.privilege == Privilege::Operator &&
        namedUser(user.name, groups).privilege != user.privilege)
        groups.append("quarterdeck:operator");
    for (const QString &group : std::as_const(groups))
        values.emplace_back("Group", group);
    for (auto entry = user.extra.begin(); entry != user.extra.end(); ++entry) {
        for (const QString &value : *entry)
            values.emplace_back("Extra-" + entry.key().toUtf8().toPercentEncoding(), value);
    }
    QByteArray fields;
    for (const auto &[name, value] : values) {
        if (std::ranges::any_of(value, [](QChar c) { return c < u' '; }))
            return fail(badRequestError("the user's identity contains a control character"));
        fields += "X-Remote-" + name + ": " + value.toUtf8() + "\r\n";
    }
    return fields;
}

} // namespace qd::kube::server
