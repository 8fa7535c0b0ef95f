// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/router_api.h"

#include "agent/network/balancer/engine/routing_table.h"
#include "shared/base/json_text.h"
#include "shared/base/string_utils.h"

#include <QJsonArray>

namespace qd::balancer {
namespace {

/// Backends, frontends, or the servers of one backend.
struct ApiCollection {
    QString type;      ///< "Backend"
    QString directory; ///< "/backends"
    QString leaf;      ///< what follows an object's ID in its key: "/backend"
    QString id;        ///< empty: the request is for the collection
};

std::optional<ApiCollection> collectionAt(const QStringList &path)
{
    if (path.size() <= 2 && path.value(0) == u"backends")
        return ApiCollection{"Backend", "/backends", "/backend", path.value(1)};
    if (path.size() <= 2 && path.value(0) == u"frontends")
        return ApiCollection{"Frontend", "/frontends", "/frontend", path.value(1)};
    if (path.size() <= 4 && path.value(0) == u"backends" && path.value(2) == u"servers")
        return ApiCollection{"Server", "/backends/" + path[1] + "/servers", {}, path.value(3)};
    return std::nullopt;
}

/// What vulcand serves at this path and this router lacks; empty if there is nothing.
QString unsupportedFeatureAt(const QStringList &path)
{
    const QString first = path.value(0);
    if (first == u"hosts" || first == u"listeners")
        return first;
    if (first == u"frontends" && path.value(2) == u"middlewares")
        return "middlewares";
    return first == u"top" ? "statistics" : QString();
}

QMap<QString, QJsonObject> storedObjects(const ApiCollection &collection, const KeyValues &keys)
{
    QMap<QString, QJsonObject> out;
    for (auto each = keys.begin(); each != keys.end(); ++each) {
        const QString id = each.key().mid(collection.directory.size() + 1).section(u'/', 0, 0);
        if (each.key() != collection.directory + u'/' + id + collection.leaf)
            continue;
        out[id] = decodeRouterObject(each->toUtf8()).value_or(QJsonObject());
        out[id]["Id"] = id;
    }
    return out;
}

Result<void>
checkPosted(const ApiCollection &collection, const QJsonObject &object, const RoutingTable &table)
{
    if (!matchesWhole(fieldOf(object, u"Id").toString(), R"([A-Za-z0-9][\w.:@-]{0,199})"))
        return fail(
            code::badInput, collection.type + ".Id must be 1 to 200 letters, digits and _.:@-");
    if (collection.type == u"Backend")
        return decodeBackend(object).map([](const auto &) {});
    const auto backendId = collection.type == u"Server"
                               ? decodeServer(object).map([&](const QUrl &) {
                                     return collection.directory.section(u'/', 2, 2);
                                 })
                               : decodeFrontend(object).map([](const RouterFrontend &frontend) {
                                     return frontend.backendId;
                                 });
    if (backendId && !table.backends.contains(*backendId))
        return fail(code::notFound, "no backend " + *backendId);
    return backendId.map([](const QString &) {});
}

Task<QJsonObject> postObject(
    EtcdKeys &etcd, QString prefix, ApiCollection collection, QByteArray body, RoutingTable table)
{
    QD_CO_TRY_ASSIGN(wrapper, decodeRouterObject(body));
    const QJsonObject object = fieldOf(*wrapper, collection.type).toObject();
    const QString ttl = fieldOf(*wrapper, u"TTL").toVariant().toString();
    const auto ttlMs = checkPosted(collection, object, table).and_then([&] {
        return ttl.isEmpty() ? 0 : parseDurationMs(ttl);
    });
    QD_CO_TRY(ttlMs);
    const QString key =
        prefix + collection.directory + u'/' + fieldOf(object, u"Id").toString() + collection.leaf;
    const QByteArray value = compactJson(object);
    const auto written = co_await etcd.set(key, value, (*ttlMs + 999) / 1'000);
    co_return written.map([&] { return object; });
}

} // namespace

Task<QJsonObject> serveRouterApi(EtcdKeys &etcd, QString prefix, ApiRequest request)
{
    if (const QString feature = unsupportedFeatureAt(request.path); !feature.isEmpty())
        co_return fail(code::unsupported, feature + " are not supported by this router");
    const auto collection = collectionAt(request.path);
    if (!collection)
        co_return fail(code::notFound, "not found");
    QD_CO_TRY_ASSIGN(listing, co_await etcd.list(prefix));
    const KeyValues keys = withoutPrefix(listing->values, prefix);
    const RoutingTable table = buildRoutingTable(keys);
    const QMap<QString, QJsonObject> objects = storedObjects(*collection, keys);
    const QString &id = collection->id;
    if (id.isEmpty() && request.method == "POST")
        co_return co_await postObject(etcd, prefix, *collection, request.body, table);
    if (id.isEmpty() && request.method == "GET") {
        QJsonArray all;
        for (const QJsonObject &object : objects)
            all.append(object);
        co_return QJsonObject{{collection->type + u's', all}};
    }
    if (id.isEmpty() || (request.method != "GET" && request.method != "DELETE"))
        co_return fail(code::badInput, "unsupported method");
    if (!objects.contains(id))
        co_return fail(code::notFound, "no " + collection->type.toLower() + u' ' + id);
    if (request.method == "GET")
        co_return objects[id];
    for (const RouterFrontend &frontend : table.frontends) {
        if (collection->type == u"Backend" && frontend.backendId == id)
            co_return fail(code::conflict, "the frontend " + frontend.id + " uses this backend");
    }
    const QString key = prefix + collection->directory + u'/' + id;
    const auto removed = co_await etcd.remove(key);
    co_return removed.map([&] { return QJsonObject{{"message", collection->type + " deleted"}}; });
}

KeyValues withoutPrefix(const KeyValues &values, const QString &prefix)
{
    KeyValues out;
    for (auto each = values.begin(); each != values.end(); ++each)
        out.insert(each.key().mid(prefix.size()), *each);
    return out;
}

} // namespace qd::balancer
