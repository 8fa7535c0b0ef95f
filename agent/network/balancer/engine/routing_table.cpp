// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/routing_table.h"

#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"
#include "shared/base/string_utils.h"
#include "shared/options/go_duration.h"
#include "shared/os/text_file.h"

#include <cmath>

namespace qd::balancer {
namespace {

/// vulcand's own tools write every setting, with Go's zero value for those that are not set.
bool isZeroJson(const QJsonValue &value)
{
    const QJsonObject object = value.toObject();
    return value.isObject() ? std::all_of(
                                  object.begin(), object.end(),
                                  [](const QJsonValue &each) { return isZeroJson(each); })
                            : !isTruthy(value.toVariant());
}

Result<void> checkSettings(const QJsonObject &object, const QStringList &known)
{
    for (auto each = object.begin(); each != object.end(); ++each) {
        if (!known.contains(each.key(), Qt::CaseInsensitive) && !isZeroJson(each.value()))
            return fail(
                code::unsupported,
                QStringLiteral("the setting %1 is not supported").arg(each.key()));
    }
    return {};
}

Result<void> checkHttpType(const QJsonObject &object)
{
    if (fieldOf(object, u"Type") != "http")
        return invalid("Type must be \"http\"");
    return {};
}

Result<void> checkFrontendSettings(const QJsonObject &settings)
{
    return checkSettings(settings, {"Limits", "TrustForwardHeader", "PassHostHeader"})
        .and_then([&] {
            return checkSettings(
                fieldOf(settings, u"Limits").toObject(), {"MaxBodyBytes", "MaxMemBodyBytes"});
        });
}

Result<void> addFrontend(RoutingTable &table, const QString &id, QJsonObject object)
{
    auto frontend = decodeFrontend(object);
    Result<void> outcome = frontend.map([](const auto &) {});
    if (!frontend && frontend.error().code == code::unsupported) {
        // Its requests must not fall through to a frontend that lacks the setting.
        object = {
            {"Type", "http"},
            {"BackendId", fieldOf(object, u"BackendId")},
            {"Route", fieldOf(object, u"Route")}};
        if ((frontend = decodeFrontend(object)))
            frontend->isRefused = true;
    }
    if (frontend) {
        frontend->id = id;
        table.frontends.append(*frontend);
    }
    return outcome;
}

/// Relies on the order of keys: "backend" precedes "servers", and "frontend" "middlewares".
Result<void> addKey(RoutingTable &table, const QStringList &path, const QString &value)
{
    const QString shape = path.value(0) + u'/' + path.value(2) + (path.size() == 4 ? "/*" : "");
    const QString id = path.value(1);
    if (shape == u"frontends/middlewares/*") {
        if (!table.frontends.isEmpty() && table.frontends.last().id == id)
            table.frontends.last().isRefused = true;
        return fail(
            code::unsupported, "middlewares are not supported, so the frontend refuses requests");
    }
    if (path.size() > 4 ||
        !QStringList{"backends/backend", "backends/servers/*", "frontends/frontend"}.contains(
            shape))
        return fail(code::unsupported, "only backends, servers and frontends are supported");
    QD_TRY_ASSIGN(object, decodeRouterObject(value.toUtf8()));
    if (shape == u"frontends/frontend")
        return addFrontend(table, id, *object);
    if (shape == u"backends/backend")
        return decodeBackend(*object).map(
            [&](const RouterBackend &backend) { table.backends.insert(id, backend); });
    if (!table.backends.contains(id))
        return fail(code::notFound, "its backend is missing or invalid");
    return decodeServer(*object).map(
        [&](const QUrl &url) { table.backends[id].servers.append(url); });
}

} // namespace

const RouterFrontend *RoutingTable::find(const RoutedRequest &request) const
{
    const auto found =
        std::find_if(frontends.begin(), frontends.end(), [&](const RouterFrontend &each) {
            return each.route.matches(request);
        });
    return found == frontends.end() ? nullptr : &*found;
}

RoutingTable buildRoutingTable(const KeyValues &keys)
{
    RoutingTable table;
    for (auto each = keys.begin(); each != keys.end(); ++each) {
        if (const auto added = addKey(table, each.key().split(u'/', Qt::SkipEmptyParts), *each);
            !added)
            table.problems.append(each.key() + ": " + added.error().text());
    }
    for (const RouterFrontend &frontend : std::as_const(table.frontends)) {
        if (!table.backends.contains(frontend.backendId))
            table.problems.append(
                QStringLiteral("/frontends/%1/frontend: the backend %2 is missing or invalid")
                    .arg(frontend.id, frontend.backendId));
    }
    std::stable_sort(
        table.frontends.begin(), table.frontends.end(),
        [](const RouterFrontend &left, const RouterFrontend &right) {
            return left.route.specificity() > right.route.specificity();
        });
    return table;
}

Result<QJsonObject> decodeRouterObject(const QByteArray &text)
{
    if (text.size() > kMaxRouterValueBytes)
        return fail(sizeLimitError(kMaxRouterValueBytes));
    QD_TRY(checkJsonNesting(text));
    QD_TRY_ASSIGN(document, parseJsonDocument(text));
    if (!document->isObject())
        return invalid("expected a JSON object");
    return document->object();
}

Result<RouterBackend> decodeBackend(const QJsonObject &object)
{
    const QJsonObject settings = fieldOf(object, u"Settings").toObject();
    const QJsonObject timeouts = fieldOf(settings, u"Timeouts").toObject();
    const auto timeout = [&](QStringView name) {
        const QJsonValue value = fieldOf(timeouts, name);
        return isZeroJson(value) ? 0 : parseDurationMs(value.toVariant().toString());
    };
    const auto dial = timeout(u"Dial");
    const auto read = timeout(u"Read");
    if (!dial || !read)
        return fail((dial ? read : dial).error());
    // KeepAlive tunes a connection pool, which the router does not have.
    return checkHttpType(object)
        .and_then([&] {
            return checkSettings(settings, {"Timeouts", "KeepAlive"});
        })
        .map([&] {
            return RouterBackend{*dial, *read};
        });
}

Result<QUrl> decodeServer(const QJsonObject &object)
{
    const QString text = fieldOf(object, u"URL").toString();
    const QUrl url(text, QUrl::StrictMode);
    const bool isHttp = url.scheme() == u"http" || url.scheme() == u"https";
    if (!isHttp || url.host().isEmpty() || url.path().size() > 1 || url.hasQuery() ||
        !url.userInfo().isEmpty())
        return invalid(
            QStringLiteral("invalid URL \"%1\"; expected http://HOST:PORT or https://HOST:PORT")
                .arg(text));
    return url;
}

Result<RouterFrontend> decodeFrontend(const QJsonObject &object)
{
    const QJsonObject settings = fieldOf(object, u"Settings").toObject();
    const auto route =
        checkHttpType(object)
            .and_then([&] { return checkFrontendSettings(settings); })
            .and_then([&] { return Route::parse(fieldOf(object, u"Route").toString()); });
    QD_TRY(route);
    RouterFrontend out{{}, fieldOf(object, u"BackendId").toString(), *route};
    if (out.backendId.isEmpty())
        return invalid("BackendId is required");
    out.trustsForwardHeaders = fieldOf(settings, u"TrustForwardHeader").toBool();
    out.passesHost = fieldOf(settings, u"PassHostHeader").toBool(true);
    out.maxBodyBytes =
        fieldOf(fieldOf(settings, u"Limits").toObject(), u"MaxBodyBytes").toInteger();
    return out;
}

QJsonValue fieldOf(const QJsonObject &object, QStringView name)
{
    for (auto each = object.begin(); each != object.end(); ++each) {
        if (each.key().compare(name, Qt::CaseInsensitive) == 0)
            return each.value();
    }
    return {};
}

Result<int> parseDurationMs(const QString &text)
{
    const auto ms = options::parseGoDurationMs(text);
    if (!ms || *ms > 86'400'000 || !matchesWhole(text, R"((\d{1,9}(\.\d{1,9})?(ms|s|m|h))+)"))
        return invalid(QStringLiteral("invalid duration \"%1\"; expected one such as 5s, up to 24h")
                           .arg(text));
    return int(std::ceil(*ms));
}

} // namespace qd::balancer
