// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/discovery.h"
#include "agent/kube/server/handlers.h"
#include "shared/async/async.h"
#include "shared/async/timeout.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/status.h"

#include <QScopeGuard>

namespace qd::kube::server {
namespace {

using schema::OpenApiFormat;

constexpr std::chrono::milliseconds kDiscoverySyncTimeout(1000);
constexpr int kMaxQueuedDocuments = 64;
constexpr const char *kOpenApiProtobuf =
    "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

/// Each media range as its type, followed by its parameters.
QList<QByteArrayList> acceptedRanges(const Call &call)
{
    QList<QByteArrayList> ranges;
    for (const QByteArray &range : call.header("Accept").replace(" ", "").split(','))
        ranges.append(range.split(';'));
    return ranges;
}

bool includesJson(const QByteArray &type)
{
    return type.isEmpty() || type == "application/json" || type == "application/*" || type == "*/*";
}

/// Without a body. The status is 304 if the client has the content that `tag` stands for.
http::Response taggedResponse(const Call &call, const QByteArray &type, const QByteArray &tag)
{
    const QByteArray quoted = '"' + sha256Hex(type + tag).toLatin1() + '"';
    const QByteArray fields =
        "Cache-Control: no-cache, private\r\nVary: Accept\r\nETag: " + quoted + "\r\n";
    if (call.header("If-None-Match").contains(quoted))
        return {304, fields, {}};
    return {200, "Content-Type: " + type + "\r\n" + fields, {}};
}

Result<OpenApiFormat> negotiateOpenApi(const Call &call, bool isV2)
{
    for (const QByteArrayList &range : acceptedRanges(call)) {
        if (includesJson(range[0]))
            return isV2 ? OpenApiFormat::V2Json : OpenApiFormat::V3Json;
        if (isV2 && QByteArray(range[0]).replace('@', '.') == kOpenApiProtobuf)
            return OpenApiFormat::V2Protobuf;
    }
    return fail(statusError(406, "NotAcceptable", "the document is available as application/json"));
}

Result<QByteArray> buildOpenApi(const OpenApiSource &source, OpenApiFormat format)
{
    return schema::encodeOpenApi(source.resources, format);
}

/// An empty `root` gives version 2. A document can have many megabytes, so none is kept, and one
/// thread builds them in turn.
Task<http::Response> serveOpenApi(const State *state, CallPtr call, QString root)
{
    static QThreadPool builder;
    builder.setMaxThreadCount(1);
    const OpenApiSource source = openApiSource(*state, root);
    if (source.resources.isEmpty())
        co_return fail(unknownPathError());
    QD_CO_TRY_ASSIGN(format, negotiateOpenApi(*call, root.isEmpty()));
    http::Response response = taggedResponse(
        *call, *format == OpenApiFormat::V2Protobuf ? kOpenApiProtobuf : "application/json",
        source.tag);
    if (response.status == 200) {
        static int queued = 0;
        if (queued == kMaxQueuedDocuments) {
            call->answer.also("Retry-After: 1\r\n");
            co_return fail(statusError(429, "TooManyRequests", "too many requests for OpenAPI"));
        }
        ++queued;
        const auto leave = qScopeGuard([] { --queued; });
        auto building = inWorker(builder, buildOpenApi, source, *format);
        QD_CO_TRY_ASSIGN(body, co_await building);
        response.body = *body;
    }
    co_return response;
}

/// Nothing if the client prefers the plain list of groups, or only that is available.
std::optional<http::Response>
aggregatedResponse(const State &state, const Call &call, const QString &root)
{
    for (const QByteArrayList &range : acceptedRanges(call)) {
        if (!includesJson(range[0]))
            continue;
        if (!range.contains("as=APIGroupDiscoveryList"))
            break;
        const QByteArray version = range.contains("v=v2") ? "v2" : "v2beta1";
        if (!range.contains("v=" + version))
            continue;
        const QJsonObject document = aggregatedDiscovery(state, root, QString::fromLatin1(version));
        if (document.isEmpty())
            break;
        const QByteArray body = toCompactJson(document);
        http::Response response = taggedResponse(
            call,
            "application/json;g=apidiscovery.k8s.io;v=" + version + ";as=APIGroupDiscoveryList",
            body);
        if (response.status == 200)
            response.body = body;
        return response;
    }
    return std::nullopt;
}

} // namespace

Task<http::Response> serveDocument(const Context &context, CallPtr call, QStringList path)
{
    // Another node may just have stored a definition. Without a quorum, the known ones are listed.
    if (context.cache.isActive() && (path.value(0) == u"apis" || path.value(0) == u"openapi"))
        ignore(co_await withTimeout(context.cache.sync(), kDiscoverySyncTimeout));
    const State &state = context.state();
    const QString joined = path.join(u'/');
    if (joined == u"openapi/v3")
        co_return jsonResponse(200, openApiRoots(state));
    if (joined == u"openapi/v2" || joined.startsWith(u"openapi/v3/")) {
        const QString root = joined.section(u'/', 2);
        co_return co_await serveOpenApi(&state, call, root);
    }
    if (joined == u"api" || joined == u"apis") {
        if (const auto response = aggregatedResponse(state, *call, joined))
            co_return *response;
    }
    if (const QJsonObject document = discoveryDocument(state, path); !document.isEmpty())
        co_return jsonResponse(200, document);
    co_return fail(unknownPathError());
}

} // namespace qd::kube::server
