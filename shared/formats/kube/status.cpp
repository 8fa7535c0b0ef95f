// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/status.h"

#include "shared/formats/kube/json.h"

namespace qd::kube {
namespace {

const QString kReasonPrefix = QStringLiteral("kube.");

QJsonObject detailsOf(const Key &key, const QString &kind)
{
    QJsonObject details{{"name", key.name}, {"kind", kind}};
    if (const QString &group = resourceOf(key.kind).group; !group.isEmpty())
        details.insert("group", group);
    return details;
}

Error objectError(
    int httpCode, const char *reason, const Key &key, const QString &prefix, const QString &suffix)
{
    const Resource &resource = resourceOf(key.kind);
    return statusError(
        httpCode, reason, prefix + resource.qualifiedName() + " \"" + key.name + '"' + suffix,
        detailsOf(key, resource.plural));
}

std::pair<int, QString> statusOf(const Error &error)
{
    static const QHash<QString, std::pair<int, QString>> general{
        {code::badInput, {400, "BadRequest"}},
        {code::denied, {403, "Forbidden"}},
        {code::notFound, {404, "NotFound"}},
        {code::unsupported, {405, "MethodNotAllowed"}},
        {code::conflict, {409, "Conflict"}},
        {code::limit, {413, "RequestEntityTooLarge"}},
        {code::noLeader, {503, "ServiceUnavailable"}},
        {code::unreachable, {503, "ServiceUnavailable"}},
        {code::nodeUnreachable, {503, "ServiceUnavailable"}},
        {code::deadline, {504, "Timeout"}},
        {code::unknownOutcome, {504, "Timeout"}}};
    if (error.cause && error.cause->code == error.code) // wrapped by during()
        return statusOf(*error.cause);
    if (error.code.startsWith(kReasonPrefix))
        return {error.detail.value("http", "500").toInt(), error.code.mid(kReasonPrefix.size())};
    return general.value(error.code, {500, "InternalError"});
}

} // namespace

Error statusError(
    int httpCode, const QString &reason, const QString &message, const QJsonObject &details)
{
    Error error{kReasonPrefix + reason, message, {{"http", QString::number(httpCode)}}, nullptr};
    if (!details.isEmpty())
        error.detail.insert("details", QString::fromUtf8(toCompactJson(details)));
    return error;
}

Error badRequestError(const QString &message)
{
    return statusError(400, "BadRequest", message);
}

Error notFoundError(const Key &key)
{
    return objectError(404, "NotFound", key, {}, " not found");
}

Error alreadyExistsError(const Key &key)
{
    return objectError(409, "AlreadyExists", key, {}, " already exists");
}

Error conflictError(const Key &key, const QString &why)
{
    return objectError(409, "Conflict", key, "Operation cannot be fulfilled on ", ": " + why);
}

Error forbiddenError(const Key &key, const QString &why)
{
    return objectError(403, "Forbidden", key, {}, " is forbidden: " + why);
}

Error invalidError(const Key &key, const QList<FieldError> &causes)
{
    const Resource &resource = resourceOf(key.kind);
    QJsonArray list;
    QStringList lines;
    for (const FieldError &cause : causes) {
        list.append(QJsonObject{
            {"reason", cause.reason}, {"message", cause.message}, {"field", cause.field}});
        lines.append(cause.field + ": " + cause.message);
    }
    QJsonObject details = detailsOf(key, resource.kindName);
    details.insert("causes", list);
    const QString kind = resource.kindName + (resource.group.isEmpty() ? "" : '.' + resource.group);
    const QString why = lines.size() == 1 ? lines.first() : '[' + lines.join(", ") + ']';
    return statusError(
        422, "Invalid", QStringLiteral("%1 \"%2\" is invalid: %3").arg(kind, key.name, why),
        details);
}

bool hasReason(const Error &error, const char *reason)
{
    return error.code == kReasonPrefix + reason;
}

int httpCodeOf(const Error &error)
{
    return statusOf(error).first;
}

QJsonObject toStatus(const Error &error)
{
    const auto [httpCode, reason] = statusOf(error);
    QJsonObject status{{"kind", "Status"},          {"apiVersion", "v1"},
                       {"metadata", QJsonObject()}, {"status", "Failure"},
                       {"message", error.text()},   {"reason", reason},
                       {"code", httpCode}};
    const Error *origin = &error;
    while (origin->cause && !origin->detail.contains("details"))
        origin = origin->cause.get();
    if (const auto details = parseJsonObject(origin->detail.value("details").toUtf8()))
        status.insert("details", *details);
    return status;
}

Error fromStatus(const QJsonObject &status)
{
    return statusError(
        int(integerAt(status, "code", 500)), stringAt(status, "reason"),
        stringAt(status, "message"), objectAt(status, "details"));
}

} // namespace qd::kube
