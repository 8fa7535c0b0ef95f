// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/users/users.h"

#include "console/client/kube/client.h"
#include "console/client/session/calls.h"
#include "console/client/session/node_addresses.h"
#include "console/client/session/remote_client.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/invitations.h"
#include "shared/protocol/api/methods/kube.h"
#include "shared/protocol/api/methods/sso.h"

namespace qd::users {
namespace {

using namespace kube::confined;
using kube::stringAt;
using Kube = kubeclient::Client;
using Object = QJsonObject;

constexpr qint64 kDaySeconds = 86'400;
const kube::Resource kNamespaces{{}, "Namespace", {}, "namespaces"};
const kube::Resource kAccounts{{}, "ServiceAccount",          {}, "serviceaccounts",
                               {}, kube::Resource::Namespaced};
const kube::Resource kBindings{
    {}, "RoleBinding", "rbac.authorization.k8s.io", "rolebindings", {}, kube::Resource::Namespaced};
const kube::Resource kNamespacePods{{}, "Pod", {}, "pods", {}, kube::Resource::Namespaced};
const kube::Resource kNamespacePolicies{
    {}, "NetworkPolicy", "networking.k8s.io", "networkpolicies", {}, kube::Resource::Namespaced};

Task<kubeclient::Written> post(const Kube &server, const QString &path, const Object &body)
{
    return server.send({"POST", path, {}, "application/json", kube::toCompactJson(body)});
}

Result<void> checkConfined(const Request &request)
{
    if (!kube::isDnsLabel(request.name))
        return invalid("With namespaces, a name has 1 to 63 lowercase letters, digits or dashes.");
    if (request.ttl < 600 || request.ttl > 365 * kDaySeconds)
        return invalid("Access to namespaces lasts from 10 minutes to 365 days.");
    return checkScope(request.role, request.namespaces);
}

Task<QJsonArray> readVoterHosts(session::Client &client)
{
    QJsonArray hosts;
    QD_CO_TRY_ASSIGN(book, co_await session::readAddressBook(client));
    QD_CO_TRY_ASSIGN(nodes, co_await fromFuture(session::call(client, api::kNodeList)));
    for (const Node &node : nodes->items) {
        if (node.worker || node.role == Node::Role::Proxy)
            continue;
        QD_CO_TRY_ASSIGN(address, parseHostPort(node.address, rpc::kControlPort));
        hosts.append(session::reachableHost(*book, {address->host}));
    }
    co_return hosts;
}

/// Creates the namespace if it is missing.
Task<> prepareNamespace(Kube server, QString ns, QString role, bool dryRun)
{
    const auto stored = co_await server.get(kNamespaces, QString(), ns);
    if (!stored && !kube::hasReason(stored.error(), "NotFound"))
        co_return fail(stored.error());
    QD_CO_TRY_ASSIGN(object, preparedNamespace(stored.value_or(Object()), ns, role));
    if (object->isEmpty())
        co_return {};
    const kubeclient::WriteOptions options{.dryRun = dryRun};
    auto write = stored ? server.replace(*object, options) : server.create(*object, options);
    QD_CO_TRY_ASSIGN(written, co_await write);
    QD_CO_TRY(require(written->warnings.isEmpty(), written->warnings.join("; ")));
    if (!stored || !dryRun)
        co_return {};

    const kubeclient::Query query{ns};
    QD_CO_TRY_ASSIGN(pods, co_await server.list(kNamespacePods, query));
    QD_CO_TRY_ASSIGN(policies, co_await server.list(kNamespacePolicies, query));
    co_return checkConfinement(*stored, role, pods->items, policies->items);
}

Task<> removeBindings(Kube server, QString user)
{
    const kubeclient::Query query{{}, kUserLabel + u'=' + user};
    QD_CO_TRY_ASSIGN(bindings, co_await server.list(kBindings, query));
    for (const Object &each : bindings->items) {
        const QString ns = stringAt(each, "metadata.namespace");
        QD_CO_TRY(co_await server.remove(kBindings, ns, stringAt(each, "metadata.name")));
    }
    co_return {};
}

/// Returns the token.
Task<QString> grant(Kube server, Request request)
{
    QD_CO_TRY(co_await removeBindings(server, request.name)); // of an earlier user of this name
    for (const QString &ns : std::as_const(request.namespaces)) {
        QD_CO_TRY(co_await prepareNamespace(server, ns, request.role, false));
        QD_CO_TRY(
            co_await post(server, kBindings.path(ns), bindingOf(request.name, request.role, ns)));
    }
    const Object lifetime{{"spec", Object{{"expirationSeconds", request.ttl}}}};
    const QString path = kAccounts.path(kHome, request.name) + "/token";
    QD_CO_TRY_ASSIGN(issued, co_await post(server, path, lifetime));
    co_return stringAt(issued->object, "status.token");
}

Task<Invitation> inviteConfined(session::Client &client, Request request, QString host)
{
    request.ttl = request.ttl == 0 ? 90 * kDaySeconds : request.ttl;
    request.namespaces.removeDuplicates();
    QD_CO_TRY(checkConfined(request));
    // Only an admin may list the tokens. Anyone else must be refused before the first change.
    auto listing = fromFuture(session::call(client, api::kAccessTokens));
    QD_CO_TRY(co_await listing);
    QD_CO_TRY_ASSIGN(hosts, co_await readVoterHosts(client));
    QD_CO_TRY_ASSIGN(endpoint, co_await fromFuture(session::call(client, api::kKubeEndpoint)));
    QD_CO_TRY_ASSIGN(ca, co_await fromFuture(session::call(client, api::kAccessRotation)));
    const Kube server(kubeclient::sessionTransport(client));
    for (const QString &ns : std::as_const(request.namespaces))
        QD_CO_TRY(co_await prepareNamespace(server, ns, request.role, true));
    QD_CO_TRY(co_await prepareNamespace(server, kHome, "viewer", false));
    const QDateTime expires = QDateTime::currentDateTimeUtc().addSecs(request.ttl);
    Object account =
        accountOf(request.name, request.role, request.namespaces, expires, ca->fingerprint);
    const auto note = [&](const QString &annotation, QLatin1String field) {
        kube::setEntry(
            account, "metadata.annotations", annotation, client.welcome().value(field).toString());
    };
    note(api::kInviterAnnotation, QLatin1String("certificate"));
    note(api::kInviterNameAnnotation, QLatin1String("certificateName"));
    const auto created = co_await post(server, kAccounts.path(kHome), account);
    if (!created && kube::hasReason(created.error(), "AlreadyExists"))
        co_return fail(code::conflict, request.name + " exists already. Revoke that user first.");
    QD_CO_TRY(created);
    const auto token = co_await grant(server, request);
    if (!token) {
        const auto undone = co_await revokeConfined(client, request.name);
        co_return fail(undone ? token.error() : token.error().during("Revoke the incomplete user"));
    }
    const Object lists{
        {"hosts", *hosts}, {"namespaces", QJsonArray::fromStringList(request.namespaces)}};
    const Object cluster{
        {"extensions", QJsonArray{Object{{"name", "quarterdeck"}, {"extension", lists}}}},
        {"server", "https://" + formatHostPort(host, quint16(endpoint->port))},
        {"tls-server-name", endpoint->serverName},
        {"certificate-authority-data", QString(endpoint->authority.toLatin1().toBase64())}};
    const Object file = kubeconfigOf(
        request.name + u'@' + host, cluster, {{"token", *token}}, request.namespaces.first());
    co_return Invitation{kube::toYaml(file), expires};
}

Task<QString> outsideAddress(session::Client &client, QString connectedTo)
{
    QD_CO_TRY_ASSIGN(book, co_await session::readAddressBook(client));
    QD_CO_TRY_ASSIGN(own, parseHostPort(connectedTo, rpc::kControlPort));
    const QString host = session::reachableHost(*book, {own->host});
    co_return host == own->host ? connectedTo : formatHostPort(host, own->port);
}

} // namespace

Object
kubeconfigOf(const QString &name, const Object &cluster, const Object &user, const QString &ns)
{
    const auto named = [&name](const char *field, const Object &value) {
        return QJsonArray{Object{{"name", name}, {field, value}}};
    };
    Object context{{"cluster", name}, {"user", name}};
    if (!ns.isEmpty())
        context.insert("namespace", ns);
    return {
        {"apiVersion", "v1"},
        {"kind", "Config"},
        {"clusters", named("cluster", cluster)},
        {"users", named("user", user)},
        {"contexts", named("context", context)},
        {"current-context", name}};
}

QString addressOf(const session::Client &client)
{
    const auto *const remote = qobject_cast<const session::RemoteClient *>(&client);
    return remote ? remote->connectedTo() : QStringLiteral("localhost");
}

Task<Invitation> invite(session::Client &client, Request request, QString connectedTo)
{
    if (request.address.isEmpty()) {
        QD_CO_TRY_ASSIGN(address, co_await outsideAddress(client, connectedTo));
        request.address = *address;
    }
    QD_CO_TRY_ASSIGN(node, parseHostPort(request.address, rpc::kControlPort));
    if (!request.namespaces.isEmpty())
        co_return co_await inviteConfined(client, request, node->host);
    auto call =
        session::call(client, api::kAccessInvite, {request.name, request.role, request.ttl});
    QD_CO_TRY_ASSIGN(issued, co_await fromFuture(call));
    co_return Invitation{issued->token + u'@' + request.address.trimmed(), issued->expires};
}

Task<QString> signInLink(session::Client &client, QString connectedTo)
{
    QD_CO_TRY_ASSIGN(ca, co_await fromFuture(session::call(client, api::kAccessRotation)));
    QD_CO_TRY_ASSIGN(address, co_await outsideAddress(client, connectedTo));
    co_return sso::kLinkPrefix + ca->fingerprint + u'@' + *address;
}

Task<api::Items<ConfinedUser>> listConfined(session::Client &client)
{
    QD_CO_TRY_ASSIGN(ca, co_await fromFuture(session::call(client, api::kAccessRotation)));
    const Kube server(kubeclient::sessionTransport(client));
    const kubeclient::Query query{kHome, kUserLabel};
    QD_CO_TRY_ASSIGN(accounts, co_await server.list(kAccounts, query));
    api::Items<ConfinedUser> users;
    for (const Object &account : accounts->items) {
        const auto notes = kube::stringMapAt(account, "metadata.annotations");
        const auto expires = QDateTime::fromString(notes["quarterdeck/expires"], Qt::ISODate);
        users.items.append(
            {stringAt(account, "metadata.name"), notes["quarterdeck/role"],
             notes["quarterdeck/namespaces"].split(u','), expires,
             notes["quarterdeck/ca"] == ca->fingerprint && expires > QDateTime::currentDateTime()});
    }
    co_return users;
}

Task<> revokeConfined(session::Client &client, QString name)
{
    QD_CO_TRY(require(kube::isDnsLabel(name), "Invalid user name"));
    const Kube server(kubeclient::sessionTransport(client));
    QD_CO_TRY(co_await server.remove(kAccounts, kHome, name));
    co_return co_await removeBindings(server, name);
}

} // namespace qd::users
