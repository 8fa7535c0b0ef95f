// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/client.h"

#include "shared/formats/kube/json.h"
#include "shared/os/text_file.h"

namespace qd::kubeclient {
namespace {

using TransportPointer = std::shared_ptr<Transport>;

/// Lets simdjson parse a response without copying it.
constexpr qsizetype kParserPaddingBytes = 64;

/// Names come from users, and must not lead to another path.
Result<void> checkPath(const QString &path)
{
    for (const QString &segment : path.mid(1).split(u'/')) {
        if (segment.isEmpty() || segment == QLatin1String(".") || segment == QLatin1String(".."))
            return fail(code::badInput, QStringLiteral("Invalid name in \"%1\"").arg(path));
    }
    return {};
}

/// An empty name or one with a slash would address a collection or a subresource. Both give an
/// empty segment, which checkPath() refuses.
QString pathSegment(const QString &name)
{
    return u'/' + (name.contains(u'/') ? name + u'/' : name);
}

QString objectPath(const kube::Resource &type, const QString &ns, const QString &name)
{
    return type.path(ns.isEmpty() ? QStringLiteral("default") : pathSegment(ns).mid(1)) +
           pathSegment(name);
}

Task<QByteArray> fetchOnce(TransportPointer transport, Request request, QStringList *warnings)
{
    QD_CO_TRY(checkPath(request.path));
    QByteArrayList pieces;
    qsizetype size = 0;
    const std::unique_ptr<Stream> stream = transport->open(request);
    auto ended = fromCallback<void>([&](const auto &done) {
        QObject::connect(stream.get(), &Stream::received, [&, done](const QByteArray &bytes) {
            pieces.append(bytes);
            size += bytes.size();
            if (size > kMaxResponseBytes)
                done(fail(sizeLimitError(kMaxResponseBytes).during("Cannot read the response")));
        });
        QObject::connect(stream.get(), &Stream::ended, [done](const Error &error) {
            done(error.code.isEmpty() ? Result<void>() : fail(error));
        });
    });
    QD_CO_TRY(co_await ended);
    if (warnings)
        *warnings = stream->warnings;
    QByteArray body;
    body.reserve(size + kParserPaddingBytes);
    for (const QByteArray &piece : std::as_const(pieces))
        body += piece;
    co_return body;
}

/// By the second attempt, the session has noticed the loss of its node, and waits for another.
Task<QByteArray> fetchBody(TransportPointer transport, Request request, QStringList *warnings)
{
    constexpr std::chrono::milliseconds kRepeatPause{250};
    const auto body = co_await fetchOnce(transport, request, warnings);
    if (body || request.method != "GET" || !transport->repeatsReads ||
        (body.error().code != code::unreachable && body.error().code != code::unknownOutcome))
        co_return body;
    co_await sleepFor(kRepeatPause);
    co_return co_await fetchOnce(transport, request, warnings);
}

Task<Written> roundTrip(TransportPointer transport, Request request)
{
    QStringList warnings;
    QD_CO_TRY_ASSIGN(body, co_await fetchBody(transport, request, &warnings));
    const auto object = kube::parseJsonObject(*body);
    if (!object)
        co_return fail(object.error().during(QStringLiteral("Invalid response")));
    co_return Written{*object, warnings};
}

Task<QJsonObject> fetchObject(TransportPointer transport, QString path)
{
    Request request;
    request.path = path;
    const auto response = co_await roundTrip(transport, request);
    co_return response.map([](const Written &written) { return written.object; });
}

Task<Listing>
fetchPages(TransportPointer transport, kube::Resource type, Query query, Client::PageHandler onPage)
{
    Listing listing;
    QString next;
    do {
        const Request request = pageRequest(type, query, kListPageSize, next);
        QD_CO_TRY_ASSIGN(page, co_await roundTrip(transport, request));
        listing.items += itemsOf(page->object, type);
        if (listing.columns.isEmpty())
            listing.columns = kube::arrayAt(page->object, "columnDefinitions");
        if (onPage)
            onPage(std::exchange(listing.items, {}));
        if (next.isEmpty()) // a watch from the first page's version misses nothing
            listing.resourceVersion = kube::stringAt(page->object, "metadata.resourceVersion");
        next = kube::stringAt(page->object, "metadata.continue");
    } while (!next.isEmpty());
    co_return listing;
}

/// The listing has no version, because no single watch can continue it.
Task<Listing> fetchNamespaces(
    TransportPointer transport, kube::Resource type, Query query, Client::PageHandler onPage)
{
    Listing all;
    const QStringList namespaces = query.ns.split(u',', Qt::SkipEmptyParts);
    for (const QString &ns : namespaces) {
        query.ns = ns;
        QD_CO_TRY_ASSIGN(listing, co_await fetchPages(transport, type, query, onPage));
        all.items += listing->items;
        all.columns = listing->columns;
    }
    co_return all;
}

/// The path of the collection that a manifest belongs to.
Task<QString> collectionOf(TransportPointer transport, QJsonObject manifest, QString defaultNs)
{
    const QString version = manifest.value("apiVersion").toString();
    const QString kind = manifest.value("kind").toString();
    if (version.isEmpty() || kind.isEmpty())
        co_return fail(code::badInput, QStringLiteral("The object needs an apiVersion and a kind"));
    QString ns = kube::stringAt(manifest, "metadata.namespace");
    if (ns.isEmpty())
        ns = defaultNs.isEmpty() ? QStringLiteral("default") : defaultNs;
    const QString base = (version.contains(u'/') ? "/apis/" : "/api/") + version;
    const auto discovery = co_await fetchObject(transport, base);
    if (!discovery && discovery.error().code != QLatin1String("kube.NotFound"))
        co_return fail(discovery.error());
    for (const auto &entry : kube::objectsAt(discovery.value_or(QJsonObject()), "resources")) {
        const QString plural = entry.value("name").toString();
        if (entry.value("kind").toString() == kind && !plural.contains(u'/'))
            co_return base +
                (entry.value("namespaced").toBool() ? "/namespaces" + pathSegment(ns) : "") + u'/' +
                plural;
    }
    co_return fail(
        code::badInput,
        QStringLiteral("no matches for kind \"%1\" in version \"%2\"").arg(kind, version));
}

Task<Written>
writeObject(TransportPointer transport, QByteArray method, QJsonObject object, WriteOptions options)
{
    QD_CO_TRY_ASSIGN(collection, co_await collectionOf(transport, object, options.ns));
    Request request;
    request.method = method;
    request.path = *collection;
    request.contentType = "application/json";
    request.body = kube::toCompactJson(object);
    request.add("fieldManager", "quarterdeck");
    request.add("fieldValidation", "Strict");
    request.add("dryRun", options.dryRun ? "All" : "");
    if (method != "POST") {
        const QString name = kube::stringAt(object, "metadata.name");
        if (name.isEmpty())
            co_return fail(code::badInput, QStringLiteral("metadata.name: Required value"));
        request.path += pathSegment(name);
    }
    if (method == "PATCH") {
        request.contentType = kube::contentTypeOf(kube::PatchType::Apply);
        request.add("force", options.force ? "true" : "");
    }
    co_return co_await roundTrip(transport, request);
}

Task<QJsonObject> fetchStored(TransportPointer transport, QJsonObject manifest, QString defaultNs)
{
    QD_CO_TRY_ASSIGN(collection, co_await collectionOf(transport, manifest, defaultNs));
    const QString path = *collection + pathSegment(kube::stringAt(manifest, "metadata.name"));
    co_return co_await fetchObject(transport, path);
}

Request patchRequest(const QString &path, kube::PatchType format, const QByteArray &body)
{
    Request request{
        .method = "PATCH", .path = path, .contentType = kube::contentTypeOf(format), .body = body};
    request.add("fieldManager", "quarterdeck");
    return request;
}

} // namespace

Client::Client(std::shared_ptr<Transport> transport)
    : m_transport(std::move(transport))
{
}

Task<QJsonObject>
Client::get(const kube::Resource &type, const QString &ns, const QString &name) const
{
    return fetchObject(m_transport, objectPath(type, ns, name));
}

Task<Listing>
Client::list(const kube::Resource &type, const Query &query, const PageHandler &onPage) const
{
    if (query.ns.contains(u',') && type.has(kube::Resource::Namespaced))
        return fetchNamespaces(m_transport, type, query, onPage);
    return fetchPages(m_transport, type, query, onPage);
}

Task<Written> Client::create(const QJsonObject &object, const WriteOptions &options) const
{
    return writeObject(m_transport, "POST", object, options);
}

Task<Written> Client::apply(const QJsonObject &object, const WriteOptions &options) const
{
    return writeObject(m_transport, "PATCH", object, options);
}

Task<Written> Client::replace(const QJsonObject &object, const WriteOptions &options) const
{
    return writeObject(m_transport, "PUT", object, options);
}

Task<QJsonObject> Client::getStored(const QJsonObject &manifest, const QString &defaultNs) const
{
    return fetchStored(m_transport, manifest, defaultNs);
}

Task<Written> Client::patch(
    const kube::Resource &type, const QString &ns, const QString &name, kube::PatchType format,
    const QByteArray &body) const
{
    return send(patchRequest(objectPath(type, ns, name), format, body));
}

Task<Written> Client::remove(
    const kube::Resource &type, const QString &ns, const QString &name, const QString &uid) const
{
    QJsonObject options{{"propagationPolicy", "Background"}};
    if (!uid.isEmpty())
        kube::setAt(options, "preconditions.uid", uid);
    return send(
        {.method = "DELETE",
         .path = objectPath(type, ns, name),
         .contentType = "application/json",
         .body = kube::toCompactJson(options)});
}

Task<Written> Client::scale(
    const kube::Resource &type, const QString &ns, const QString &name, int replicas) const
{
    return send(patchRequest(
        objectPath(type, ns, name) + "/scale", kube::PatchType::Merge,
        R"({"spec":{"replicas":)" + QByteArray::number(replicas) + "}}"));
}

std::unique_ptr<Stream>
Client::logs(const QString &ns, const QString &pod, const LogOptions &options) const
{
    Request request{.path = podPath(ns, pod, "log"), .isOpenEnded = true};
    request.add("container", options.container);
    request.add("follow", options.follow ? "true" : "");
    request.add("previous", options.previous ? "true" : "");
    request.add("timestamps", options.timestamps ? "true" : "");
    if (options.tailLines >= 0)
        request.add("tailLines", QString::number(options.tailLines));
    if (options.sinceSeconds > 0)
        request.add("sinceSeconds", QString::number(options.sinceSeconds));
    return m_transport->open(request);
}

Task<Written> Client::send(const Request &request) const
{
    return roundTrip(m_transport, request);
}

Task<QByteArray> Client::read(const Request &request) const
{
    return fetchBody(m_transport, request, nullptr);
}

Request pageRequest(const kube::Resource &type, const Query &query, int limit, const QString &next)
{
    Request request{.path = type.path(query.ns), .wantsTable = query.asTable};
    request.add("labelSelector", query.labelSelector);
    request.add("fieldSelector", query.fieldSelector);
    request.add("limit", limit > 0 ? QString::number(limit) : QString());
    request.add("continue", next);
    request.add("includeObject", query.asTable && !query.metadataOnly ? "Object" : "");
    return request;
}

QList<QJsonObject> itemsOf(const QJsonObject &page, const kube::Resource &type)
{
    QList<QJsonObject> items = kube::objectsAt(page, "items");
    for (const QJsonObject &row : kube::objectsAt(page, "rows")) {
        items.append(kube::objectAt(row, "object"));
        kube::removeAt(items.last(), "metadata.managedFields");
        items.last().insert(kCellsField, kube::arrayAt(row, "cells"));
    }
    for (QJsonObject &item : items) {
        item.insert("apiVersion", type.apiVersion());
        item.insert("kind", type.kindName);
    }
    return items;
}

QString podPath(const QString &ns, const QString &pod, const char *subresource)
{
    return objectPath(kube::resourceOf(kube::Kind::Pod), ns, pod) + u'/' + subresource;
}

} // namespace qd::kubeclient
