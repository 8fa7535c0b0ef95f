// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/handlers.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

QJsonObject componentStatus(const QString &name, const QString &problem)
{
    QJsonObject condition{{"type", "Healthy"}, {"status", problem.isEmpty() ? "True" : "False"}};
    condition.insert(problem.isEmpty() ? "message" : "error", problem.isEmpty() ? "ok" : problem);
    return {
        {"kind", "ComponentStatus"},
        {"apiVersion", "v1"},
        {"metadata", QJsonObject{{"name", name}}},
        {"conditions", QJsonArray{condition}}};
}

QJsonObject componentTable(const QJsonArray &items)
{
    QJsonArray columns;
    for (const char *name : {"Name", "Status", "Message", "Error"})
        columns.append(QJsonObject{{"name", name}, {"type", "string"}});
    QJsonArray rows;
    for (const QJsonValue item : items) {
        const QJsonObject condition = objectsAt(item.toObject(), "conditions").first();
        const QJsonArray cells{
            stringAt(item.toObject(), "metadata.name"),
            condition.contains(u"error") ? "Unhealthy" : "Healthy", stringAt(condition, "message"),
            stringAt(condition, "error")};
        rows.append(QJsonObject{{"cells", cells}, {"object", item}});
    }
    return {
        {"kind", "Table"},
        {"apiVersion", "meta.k8s.io/v1"},
        {"metadata", QJsonObject()},
        {"columnDefinitions", columns},
        {"rows", rows}};
}

} // namespace

Task<http::Response>
serveComponents(const Context &context, CallPtr call, std::function<bool()> hasLeader)
{
    QD_CO_TRY_ASSIGN(options, parseReadOptions(call->route, call->query));
    const auto synced = co_await syncCache(context.cache);
    const QString ofStore = synced ? QString() : synced.error().text();
    const QString ofLeader =
        synced && !hasLeader() ? QStringLiteral("no node holds the scheduler's lease") : ofStore;
    QJsonArray items;
    for (const QString &name : QStringLiteral("controller-manager etcd-0 scheduler").split(u' ')) {
        const QJsonObject item = componentStatus(name, name == u"etcd-0" ? ofStore : ofLeader);
        if (options->filter.matches(*makeObject(options->filter.kind, item, 0)))
            items.append(item);
    }
    const bool isOne = call->route.verb == Verb::Get;
    if (isOne && items.isEmpty())
        co_return fail(
            statusError(404, "NotFound", "componentstatus \"" + call->route.name + "\" not found"));
    QJsonObject body{
        {"kind", "ComponentStatusList"},
        {"apiVersion", "v1"},
        {"metadata", QJsonObject()},
        {"items", items}};
    if (call->header("Accept").contains("as=Table"))
        body = componentTable(items);
    else if (isOne)
        body = items.first().toObject();
    const QStringList warnings("v1 ComponentStatus is deprecated in v1.19+");
    co_return jsonResponse(200, body, warnings);
}

} // namespace qd::kube::server
