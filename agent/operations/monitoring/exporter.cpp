// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/exporter.h"

#include "agent/cluster/control/local_rows.h"
#include "agent/cluster/control/node_lookup.h"
#include "agent/fleet/service.h"
#include "agent/operations/monitoring/engine/samples.h"
#include "agent/operations/monitoring/events.h"
#include "agent/operations/monitoring/scrape_setup.h"
#include "shared/async/async.h"
#include "shared/async/timeout.h"
#include "shared/base/build_version.h"
#include "shared/net/http/client.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/api/methods/network.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/api/methods/releases.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/api/methods/updates.h"

#include <QSslCertificate>

namespace qd::monitoring {
namespace {

constexpr std::chrono::seconds kCollectorTimeout(3);
constexpr qint64 kMaxUsageAgeMs = 60'000;
constexpr http::Limits kScrapeLimits{
    .headBytes = 8 << 10, .bodyBytes = 1 << 10, .connections = 256};

operations::Sample collectorSample(const char *name, bool isComplete)
{
    const QMap<QString, QString> labels{{"collector", name}};
    return {
        "quarterdeck_collector_success", "0 if its metrics are missing.", double(isComplete),
        labels};
}

/// Never fails.
template <class Row, class Parameters>
Task<Samples> collectRows(const rpc::Methods &methods, api::Collection<Row, Parameters> collection)
{
    control::LocalRows<Row> rows(methods, collection);
    auto reading = withTimeout(rows.refresh(), kCollectorTimeout);
    const auto read = co_await reading;
    Samples all{collectorSample(collection.name, read.has_value())};
    for (const Row &row : rows.rows())
        all += samplesOf(row);
    co_return all;
}

Samples nodeSamples(const operations::Context &context)
{
    const kube::Context &kubernetes = context.kubernetes;
    const NodeUsage usage = context.figures.usage();
    const bool isFresh = kubernetes.nowMs() - usage.time.toMSecsSinceEpoch() <= kMaxUsageAgeMs;
    const QMap<QString, QString> labels{
        {"version", runningVersion()}, {"role", context.agent.isWorker ? "worker" : "voter"}};
    Samples all{
        {"quarterdeck_agent_info", "The agent's version and role.", 1, labels},
        collectorSample("usage", isFresh),
        collectorSample("pods", kubernetes.cache.isReady())};
    if (isFresh)
        all += samplesOf(usage);
    for (const kube::ObjectPtr &pod : kubernetes.state().podsOnNode(kubernetes.nodeName))
        all += samplesOf(*pod);
    return all + context.features.samples();
}

} // namespace

Exporter::Exporter(
    const operations::Context &context, MetricsSettings settings, std::function<void()> onChange)
    : m_context(context)
    , m_settings(std::move(settings))
    , m_clientDer(QSslCertificate(m_settings.clientCertificate.toLatin1()).toDer())
    , m_onChange(std::move(onChange))
    , m_server(std::bind_front(&Exporter::handle, this), kScrapeLimits)
{
    tryListening();
}

void Exporter::tryListening()
{
    const auto listening =
        listen().map_error([](const Error &error) { return error.during("Cannot serve metrics"); });
    trackFailure(m_context.agent, "metrics", m_status.error, listening);
    if (!listening)
        m_retry.start();
    m_onChange();
}

Result<void> Exporter::listen()
{
    QHostAddress address(m_context.agent.workloads.nodeIp);
    for (const control::Member &member : m_context.agent.membership.members()) {
        if (member.nodeId == m_context.agent.machineId && !QHostAddress(member.address).isNull())
            address.setAddress(member.address);
    }
    const http::TlsIdentity identity{
        .certificate = m_settings.serverCertificate.toLatin1(),
        .key = m_settings.serverKey.toLatin1(),
        .requestsCertificate = true};
    const auto port = quint16(m_settings.port);
    QD_TRY_ASSIGN(tls, http::TlsContext::make(identity));
    QD_TRY(m_server.listenTls(address, port, *tls));
    m_status.url = "https://" + formatHostPort(address.toString(), port) + "/metrics";
    return {};
}

void Exporter::handle(const http::Request &request, const http::Answer &answer)
{
    if (m_clientDer.isEmpty() || request.client->certificate() != m_clientDer)
        return answer.send(
            http::text(403, "Use the certificate from qdctl monitoring metrics enable\n"));
    if (request.method != http::Method::Get)
        return answer.send({405, "Allow: GET\r\n", {}});
    if (request.path == QByteArrayView("/targets") && !m_context.agent.isWorker)
        return answer.send(
            {200, "Content-Type: application/json\r\n",
             scrapeTargets(control::NodeLookup(m_context.agent).members(), m_settings.port)});
    if (request.path != QByteArrayView("/metrics"))
        return answer.send(http::text(404, "Nodes serve /metrics, and voters also /targets\n"));
    scrape().spawn(&m_tasks, [this, answer](const Result<QByteArray> &page) {
        if (!page)
            return answer.send(http::text(500, page.error().text().toUtf8()));
        answer.send({200, "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n", *page});
        m_status.lastScrape = QDateTime::fromMSecsSinceEpoch(m_context.kubernetes.nowMs()).toUTC();
        m_onChange();
    });
}

Task<QByteArray> Exporter::scrape()
{
    std::vector<Task<Samples>> collectors;
    const auto add = [&](const auto &...collections) {
        (collectors.push_back(collectRows(m_context.agent.methods, collections)), ...);
    };
    add(api::kNodeOverlay, api::kNodeUpdate);
    if (!m_context.agent.isWorker)
        add(api::kQuorum);
    if (m_context.runtime.isLeader())
        add(api::kNodes, api::kUnits, api::kPodGroups, api::kUpdateGroups, api::kAccess);
    Samples all = nodeSamples(m_context);
    for (const Task<Samples> &collector : collectors) {
        QD_CO_TRY_ASSIGN(samples, co_await collector);
        all += *samples;
    }
    const QByteArray store =
        m_context.agent.isWorker ? QByteArray() : m_context.figures.storeMetrics();
    auto rendering = inWorker(*QThreadPool::globalInstance(), [store, all] {
        return Result<QByteArray>(QByteArray(store + exposition(all)));
    });
    co_return co_await rendering;
}

} // namespace qd::monitoring
