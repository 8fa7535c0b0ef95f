// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/call.h"

#include "agent/kube/schema/schema.h"
#include "agent/kube/server/engine/duplicate_fields.h"
#include "agent/kube/server/engine/view.h"
#include "shared/async/parser_thread.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/net/http/media_type.h"

namespace qd::kube::server {
namespace {

/// A reader's error as a status.
Error asBadBody(const Error &error)
{
    if (error.code == code::limit)
        return statusError(413, "RequestEntityTooLarge", error.text());
    return error.code == code::badInput ? badRequestError(error.text()) : error;
}

Error unknownFormatError(const QByteArray &accepted)
{
    return statusError(
        415, "UnsupportedMediaType",
        "the body of the request was in an unknown format - accepted media types include: " +
            QString::fromLatin1(accepted));
}

QByteArray contentTypeOfCall(const Call &call)
{
    return http::mediaType(call.header("Content-Type")).value_or("invalid");
}

Result<QJsonObject> parseYamlObject(const QByteArray &text)
{
    if (auto json = parseJsonObject(text)) // what kubectl and helm send, and faster to parse
        return json;
    const auto documents = parseYamlDocuments(text);
    if (documents && documents->size() != 1)
        return fail(code::badInput, "the body must contain exactly one YAML document");
    return documents.map([](const QList<QJsonObject> &all) { return all.first(); });
}

Result<QJsonValue> parseBody(const QByteArray &type, const QByteArray &body)
{
    if (type == contentTypeOf(PatchType::Json))
        return schema::parseJsonValue(body);
    return type.endsWith("yaml")       ? parseYamlObject(body)
           : type.endsWith("protobuf") ? schema::decodeProtobuf(body)
                                       : parseJsonObject(body);
}

Result<QJsonValue> contentOf(const Call &call, const QByteArray &type)
{
    return (call.parsed ? call.parsed->content : parseBody(type, call.body)).map_error(asBadBody);
}

QStringList duplicatesInBody(const QByteArray &type, const QByteArray &body)
{
    return type.contains("protobuf") || type.contains("json-patch") ? QStringList()
                                                                    : duplicateFields(body);
}

/// Sets a missing field. False if it has another value.
bool agree(QJsonObject &object, std::string_view path, const QString &expected)
{
    const QJsonValue value = valueAt(object, path);
    if (value.isUndefined() || value.isNull() || value == QLatin1String(""))
        setAt(object, path, expected);
    return valueAt(object, path) == expected;
}

Result<QJsonObject> bindToRoute(QJsonObject object, const Route &route)
{
    const ApiResource &resource = *route.resource;
    // kubectl 1.20 sends its evictions as policy/v1beta1.
    const bool hasOwnVersion = !resource.kindGroup.isEmpty();
    if (!agree(object, "kind", resource.kindName) ||
        (!hasOwnVersion && !agree(object, "apiVersion", resource.apiVersion())))
        return fail(badRequestError(
            QStringLiteral("%1 in version \"%2\" cannot be handled as a %3 in version \"%4\"")
                .arg(
                    stringAt(object, "kind"), stringAt(object, "apiVersion"), resource.kindName,
                    resource.apiVersion())));
    const QJsonValue metadata = object.value("metadata");
    if (!metadata.isObject() && !metadata.isUndefined() && !metadata.isNull())
        return fail(badRequestError("metadata must be an object"));
    if (!resource.namespaced)
        removeAt(object, "metadata.namespace");
    else if (!agree(object, "metadata.namespace", route.ns))
        return fail(badRequestError("the namespace of the provided object does not match the "
                                    "namespace sent on the request"));
    if (!route.name.isEmpty() && !agree(object, "metadata.name", route.name))
        return fail(badRequestError(
            QStringLiteral("the name of the object (%1) does not match the name on the URL (%2)")
                .arg(stringAt(object, "metadata.name"), route.name)));
    return object;
}

} // namespace

Call::Call(const http::Request &request, http::Answer response)
    : answer(std::move(response))
    , method(request.method)
    , methodName(request.methodName.toByteArray())
    , path(request.path.toByteArray())
    , rawQuery(request.query.toByteArray())
    , body(request.body.toByteArray())
{
    for (const http::Field &field : request.fields)
        headers.emplace_back(field.name.toByteArray(), field.value.toByteArray());
}

http::Request Call::request() const
{
    http::Request copy{method, methodName, path, rawQuery, body, {}, nullptr};
    for (const auto &[name, value] : headers)
        copy.fields.push_back({name, value});
    return copy;
}

void Call::observe(const std::function<void(int)> &observer)
{
    m_observers = [earlier = m_observers, observer](int status) {
        if (earlier)
            earlier(status);
        observer(status);
    };
    answer = answer.observed(m_observers);
}

QByteArray Call::header(QByteArrayView name) const
{
    for (const auto &[each, value] : headers) {
        if (each.compare(name, Qt::CaseInsensitive) == 0)
            return value;
    }
    return {};
}

http::Response jsonResponse(int status, const QByteArray &body, const QStringList &warnings)
{
    return {
        status,
        "Content-Type: application/json\r\nCache-Control: no-cache, private\r\n" +
            warningFields(warnings),
        body};
}

http::Response jsonResponse(int status, const QJsonObject &body, const QStringList &warnings)
{
    return jsonResponse(status, toCompactJson(body) + '\n', warnings);
}

Task<> syncCache(Cache &cache)
{
    const auto synced = co_await cache.sync();
    if (synced)
        co_return {};
    if (synced.error().code == code::corrupt)
        co_return fail(statusError(500, "InternalError", synced.error().text()));
    co_return fail(statusError(
        503, "ServiceUnavailable", "this node cannot reach a quorum: " + synced.error().text()));
}

Task<> syncCacheTo(Cache &cache, quint64 revision)
{
    QD_CO_TRY(co_await syncCache(cache));
    const quint64 current = std::max(cache.revision(), cache.syncedIndex());
    if (revision <= current)
        co_return {};
    const QJsonObject cause{
        {"reason", "ResourceVersionTooLarge"}, {"message", "Too large resource version"}};
    const QJsonObject details{{"causes", QJsonArray{cause}}, {"retryAfterSeconds", 1}};
    co_return fail(statusError(
        504, "Timeout",
        QStringLiteral("Timeout: Too large resource version: %1, current: %2")
            .arg(revision)
            .arg(current),
        details));
}

Task<ObjectPtr> findCurrent(Cache &cache, Key key)
{
    QD_CO_TRY(co_await syncCache(cache));
    if (ObjectPtr object = cache.state().find(key))
        co_return object;
    co_return fail(notFoundError(key));
}

Error expiredError(quint64 revision, quint64 oldest)
{
    return statusError(
        410, "Expired",
        QStringLiteral("too old resource version: %1 (%2)").arg(revision).arg(oldest));
}

Task<Seat> admit(CallPtr call)
{
    const Route &route = call->route;
    const bool isLease = route.resource->group == u"coordination.k8s.io" && !route.name.isEmpty();
    const Lane lane = isLease ? Lane::Renewal : route.isChange() ? Lane::Write : Lane::Read;
    auto entering = RequestQueue::ofThread().enter({lane, call->user.name, call->body.size()});
    const auto seat = co_await entering;
    if (!seat) {
        call->answer.also("Retry-After: 1\r\n"); // without it, client-go does not retry
        const QJsonObject details{{"retryAfterSeconds", 1}};
        co_return fail(statusError(
            429, "TooManyRequests", "Too many requests, please try again later.", details));
    }
    if (call->body.size() > kMaxInlineParseBytes) {
        auto parsing =
            parseOffLoop<ParsedBody>([type = contentTypeOfCall(*call), body = call->body] {
                return ParsedBody{parseBody(type, body), duplicatesInBody(type, body)};
            });
        QD_CO_TRY_ASSIGN(parsed, co_await parsing);
        call->parsed = *parsed;
        co_await awaitTurn(call->user.name);
    }
    co_return seat;
}

QStringList duplicateFieldsOf(const Call &call)
{
    return call.parsed ? call.parsed->duplicateFields
                       : duplicatesInBody(call.header("Content-Type"), call.body);
}

Result<QJsonObject> decodeBody(const Call &call)
{
    if (call.body.isEmpty())
        return QJsonObject();
    const QByteArray type = contentTypeOfCall(call);
    if (type.isEmpty() || type == "application/json" || type == "application/yaml" ||
        type == "application/vnd.kubernetes.protobuf")
        return contentOf(call, type).map([](const QJsonValue &value) { return value.toObject(); });
    return fail(unknownFormatError(
        "application/json, application/yaml, application/vnd.kubernetes.protobuf"));
}

Result<QJsonObject> decodeObject(const Call &call)
{
    if (call.body.isEmpty())
        return fail(badRequestError("the request has no body"));
    auto object = decodeBody(call);
    return object ? bindToRoute(std::move(*object), call.route) : object;
}

Result<Patch> decodePatch(const Call &call)
{
    const QByteArray given = contentTypeOfCall(call);
    if (given == contentTypeOf(PatchType::Apply)) {
        QD_TRY_ASSIGN(content, contentOf(call, given));
        QD_TRY_ASSIGN(object, bindToRoute(content->toObject(), call.route));
        return Patch{PatchType::Apply, *object};
    }
    QByteArrayList accepted;
    for (const PatchType type : {PatchType::Json, PatchType::Merge, PatchType::Strategic}) {
        accepted.append(contentTypeOf(type));
        if (given != accepted.last())
            continue;
        QD_TRY_ASSIGN(content, contentOf(call, given));
        if (type == PatchType::Json && !content->isArray())
            return fail(badRequestError("a JSON patch must be an array"));
        return Patch{type, *content};
    }
    return fail(unknownFormatError((accepted << contentTypeOf(PatchType::Apply)).join(", ")));
}

} // namespace qd::kube::server
