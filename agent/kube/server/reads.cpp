// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/conversion.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/engine/view.h"
#include "agent/kube/server/handlers.h"
#include "agent/kube/server/versioned_filter.h"
#include "shared/formats/kube/status.h"

#include <QDeadlineTimer>

namespace qd::kube::server {
namespace {

quint64 oldestListable(const Cache &cache)
{
    const qint64 nowMs = QDeadlineTimer::current().deadline();
    return std::max(cache.historyStart(), oldestUnexpiredRevision(cache.history(), nowMs));
}

} // namespace

Task<http::Response> serveRead(const Context &context, CallPtr call)
{
    const Route &route = call->route;
    const auto options = parseReadOptions(route, call->query);
    const auto view = View::negotiate(
        *route.resource, call->header("Accept"), queryText(call->query, "includeObject"));
    if (!options || !view)
        co_return fail(options ? view.error() : options.error());
    Cache &cache = context.cache;
    const auto minimum =
        options->continuation ? options->continuation->revision : options->resourceVersion;
    if (!minimum || !cache.isReady() || cache.revision() < *minimum) {
        QD_CO_TRY(co_await syncCacheTo(cache, minimum.value_or(0)));
        if (route.verb == Verb::List)
            co_await awaitTurn(call->user.name);
    }
    if (route.verb == Verb::Get) {
        const ObjectPtr object = cache.state().find(route.key());
        if (!object)
            co_return fail(notFoundError(route.key()));
        QD_CO_TRY_ASSIGN(shown, co_await inRequestVersion(context, *call, object));
        co_return jsonResponse(200, view->object(**shown, context.nowMs()) + '\n');
    }
    Continuation from{options->isExact ? *minimum : cache.revision()};
    from = options->continuation.value_or(from);
    if (const quint64 oldest = oldestListable(cache); from.revision < oldest) {
        QJsonObject status = toStatus(expiredError(from.revision, oldest));
        from.revision = cache.revision();
        if (options->continuation) // lets the client read the rest from the current state
            setAt(status, "metadata.continue", from.encode());
        co_return jsonResponse(410, status);
    }
    QD_CO_TRY_ASSIGN(
        page, co_await selectInVersion(context, route, options->filter, from, options->limit));
    co_return co_await listResponse(context, *view, *page, from.revision);
}

Task<ObjectPtr> inRequestVersion(const Context &context, const Call &call, ObjectPtr object)
{
    return registry::convert(&context.state(), std::move(object), call.route.resource->version());
}

Task<http::Response> listResponse(const Context &context, View view, Page page, quint64 revision)
{
    auto shown = co_await registry::convertAll(
        &context.state(), std::move(page.objects), view.resource().version());
    QD_CO_TRY(shown);
    page.objects = std::move(*shown);
    co_return jsonResponse(200, view.list(page, revision, context.nowMs()));
}

Task<http::Response> serveMetrics(const Context &context, PodAccess &pods, CallPtr call)
{
    const Route &route = call->route;
    QD_CO_TRY_ASSIGN(options, parseReadOptions(route, call->query));
    QD_CO_TRY(co_await syncCache(context.cache));
    Page page = selectPage(context.state(), {}, options->filter, {}, 0);
    QD_CO_TRY_ASSIGN(items, co_await pods.metrics(std::move(page.objects)));
    if (route.verb == Verb::Get && items->isEmpty())
        co_return fail(notFoundError(route.key()));
    QJsonObject body = route.verb == Verb::Get
                           ? items->first().toObject()
                           : QJsonObject{{"metadata", QJsonObject()}, {"items", *items}};
    body.insert("kind", route.resource->kindName + (route.verb == Verb::Get ? "" : "List"));
    body.insert("apiVersion", route.resource->apiVersion());
    co_return jsonResponse(200, body);
}

} // namespace qd::kube::server
