// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/traffic.h"

namespace qd::ingress {

QList<api::RouteTraffic> parseTraffic(const QString &dump, const Configuration &configuration)
{
    const QStringList lines = dump.split(u'\n');
    const QStringList columns = lines.first().split(u',');
    QList<api::RouteTraffic> rows;
    for (const QString &line : lines) {
        const QStringList cells = line.split(u',');
        const auto cell = [&](QStringView name) {
            return cells.value(columns.indexOf(name)).toLongLong();
        };
        const QString routes = configuration.pools.value(cells.first()).routes.join(u' ');
        if (!routes.isEmpty())
            rows.append(
                {routes, cell(u"stot"), cell(u"hrsp_4xx"), cell(u"hrsp_5xx"), cell(u"rtime")});
    }
    return rows;
}

QList<api::RouteTraffic> sumTraffic(const QList<api::RouteTraffic> &rows)
{
    QMap<QString, api::RouteTraffic> sums;
    for (const api::RouteTraffic &row : rows) {
        api::RouteTraffic &sum = sums[row.routes];
        sum.routes = row.routes;
        sum.requests += row.requests;
        sum.clientErrors += row.clientErrors;
        sum.serverErrors += row.serverErrors;
        sum.latencyMs += row.latencyMs * row.requests;
    }
    for (api::RouteTraffic &sum : sums)
        sum.latencyMs /= std::max<qint64>(sum.requests, 1);
    return sums.values();
}

} // namespace qd::ingress
