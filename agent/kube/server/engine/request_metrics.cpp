// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/request_metrics.h"

namespace qd::kube::server {

QString RequestMetrics::seriesOf(const Route &route, const QByteArray &method)
{
    const ApiResource &resource = *route.resource;
    QString verb = QString::fromLatin1(method);
    if (route.verb == Verb::List || route.verb == Verb::Watch)
        verb = verbName(route.verb).toUpper();
    else if (resource.endpoint == Endpoint::Connect || resource.endpoint == Endpoint::Proxy)
        verb = "CONNECT";
    const char *scope = route.ns.isEmpty() ? "cluster" : "namespace";
    if (!route.name.isEmpty() || route.verb == Verb::Create)
        scope = "resource";
    return QStringList{
        verb, resource.group, resource.version(), resource.plural, resource.subresource, scope}
        .join(u' ');
}

void RequestMetrics::record(const QString &series, int status, qint64 durationMs)
{
    Series &counts =
        m_series[m_series.size() < kMaxSeries || m_series.contains(series) ? series : QString()];
    ++counts.byStatus[status];
    ++counts.buckets.at(
        size_t(std::ranges::lower_bound(kBoundsMs, durationMs) - kBoundsMs.begin()));
    counts.totalMs += durationMs;
}

void RequestMetrics::addTo(Exposition &page, const State &state) const
{
    const QStringList names{"verb", "group", "version", "resource", "subresource", "scope"};
    for (const auto &[key, series] : m_series) {
        Exposition::Labels labels{{"component", "apiserver"}};
        for (qsizetype i = 0; i < names.size(); ++i)
            labels.insert(names[i], key.section(u' ', i, i));
        std::map<double, quint64> buckets{{qInf(), series.buckets.back()}};
        for (size_t i = 0; i < kBoundsMs.size(); ++i)
            buckets[double(kBoundsMs.at(i)) / 1000] = series.buckets.at(i);
        page.addHistogram(
            "apiserver_request_duration_seconds", "Time until the status was sent.", buckets,
            double(series.totalMs) / 1000, labels);
        for (const auto &[status, count] : series.byStatus) {
            labels.insert("code", QString::number(status));
            page.add("apiserver_request_total", "Requests for resources.", double(count), labels);
        }
    }
    for (const Resource &resource : resources()) {
        if (const size_t count = state.all(resource.kind).size();
            count > 0 || !resource.has(Resource::Custom))
            page.add(
                "apiserver_storage_objects", "Stored objects.", double(count),
                {{"resource", resource.qualifiedName()}});
    }
}

} // namespace qd::kube::server
