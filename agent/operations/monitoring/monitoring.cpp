// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/monitoring.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/cluster_collection.h"
#include "agent/operations/core/keys.h"
#include "agent/operations/monitoring/events.h"
#include "agent/operations/monitoring/exporter.h"
#include "agent/operations/monitoring/forwarder.h"
#include "agent/operations/monitoring/scrape_setup.h"
#include "shared/base/invalid.h"
#include "shared/protocol/api/methods/monitoring.h"
#include "shared/protocol/health/problems.h"

#include <QSslCertificate>

namespace qd::monitoring {
namespace {

const QString kMonitoringKey = operations::kSharedRoot + QLatin1String("/monitoring");

Result<Settings> readSettings(const QByteArray &stored)
{
    return decodeSettings(stored).map_error(
        [](const Error &error) { return error.during("Cannot read " + kMonitoringKey); });
}

/// Returns only the certificates, so that a key in the same file is not stored.
Result<QString> checkedCa(const QString &pem, const LogTarget &target)
{
    if (pem.isEmpty())
        return {};
    QD_TRY(require(target.kind == LogTarget::Kind::Tls, "A CA needs a tls:// target"));
    QD_TRY(require(pem.size() <= kMaxCaBytes, "The CA certificates exceed 64 KiB"));
    const auto certificates = QSslCertificate::fromData(pem.toLatin1());
    QD_TRY(require(
        !certificates.isEmpty() && certificates.size() == pem.count(u"BEGIN CERTIFICATE"),
        "The CA is not a valid PEM certificate"));
    QString kept;
    for (const QSslCertificate &certificate : certificates)
        kept += QString::fromLatin1(certificate.toPem());
    return kept;
}

class Monitoring : public operations::Feature {
public:
    explicit Monitoring(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    void apply();
    void publish();
    MonitoringSettings settingsRow() const;
    QString metricsError() const;
    QString logsError() const { return m_forwarder ? m_forwarder->status().error : QString(); }
    Task<api::MonitoringStatus> status();
    Task<> change(QString message, std::function<void(Settings &)> edit);
    Task<api::ScrapeFiles> enableMetrics(api::EnableMetrics request);
    Task<> enableLogs(api::EnableLogs request);

    operations::Context m_context;
    Settings m_settings; ///< the last that could be read
    QString m_settingsError = QStringLiteral("The settings have not been read yet");
    rpc::Collection<MonitoringSettings> m_settingsRows{&MonitoringSettings::id};
    control::ClusterCollection<MonitoringNode> m_nodes;
    SingleShotTimer m_publishTimer{[this] { publish(); }, 500};
    std::optional<Exporter> m_exporter;
    std::optional<Forwarder> m_forwarder;
    operations::Records<QByteArray> m_stored{m_context.agent.store, kMonitoringKey};
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

Monitoring::Monitoring(const operations::Context &context)
    : m_context(context)
    , m_nodes(
          context.agent.methods, control::NodeLookup(context.agent), api::kMonitoringNodes,
          api::kNodeMonitoring, &MonitoringNode::node)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serve(methods, api::kMonitoringSettings, m_settingsRows);
    rpc::serveTask(methods, api::kMonitoringStatus, this, &Monitoring::status, &m_tasks);
    rpc::serveTask(
        methods, api::kMonitoringEnableMetrics, this, &Monitoring::enableMetrics, &m_tasks);
    rpc::serveTask(methods, api::kMonitoringEnableLogs, this, &Monitoring::enableLogs, &m_tasks);
    rpc::serve(methods, api::kMonitoringDisableMetrics, [this](const auto &call) {
        change("Metrics are off", [](Settings &all) { all.metrics = {}; }).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kMonitoringDisableLogs, [this](const auto &call) {
        change("Log forwarding is off", [](Settings &all) { all.logs = {}; }).spawn(&m_tasks, call);
    });
    publish();
    connect(&m_stored, &operations::RecordMirror::changed, this, &Monitoring::apply);
}

void Monitoring::apply()
{
    const auto next = m_stored.get().and_then(readSettings);
    m_settingsError = next ? QString() : next.error().text();
    const Settings before = std::exchange(m_settings, next.value_or(m_settings));
    const auto onChange = [this] { m_publishTimer.schedule(); };
    if (m_settings.metrics.port == 0)
        m_exporter.reset();
    else if (m_settings.metrics != before.metrics)
        m_exporter.emplace(m_context, m_settings.metrics, onChange);
    if (m_settings.logs.target.isEmpty())
        m_forwarder.reset();
    else if (m_settings.logs != before.logs)
        m_forwarder.emplace(m_context, m_settings.logs, onChange);
    publish();
}

MonitoringSettings Monitoring::settingsRow() const
{
    return {
        .metricsPort = m_settings.metrics.port,
        .credentialsExpire = m_settings.metrics.expires,
        .logTarget = m_settings.logs.target,
        .error = m_settingsError};
}

QString Monitoring::metricsError() const
{
    return health::joinFacts(
        {m_settingsError, m_exporter ? m_exporter->status().error : QString()});
}

void Monitoring::publish()
{
    MonitoringNode row{
        .metrics = "off", .logs = "off", .error = health::joinFacts({metricsError(), logsError()})};
    if (m_exporter) {
        row.metrics = m_exporter->status().error.isEmpty() ? "serving" : "failed";
        row.metricsUrl = m_exporter->status().url;
        row.lastScrape = m_exporter->status().lastScrape;
    }
    if (m_forwarder) {
        row.logs = m_forwarder->status().state;
        row.forwardedLines = m_forwarder->status().lines;
    }
    m_nodes.assignLocal({row});
    m_settingsRows.set(settingsRow());
}

QList<HealthProblem> Monitoring::problems() const
{
    const auto node = health::Subject::ofNode(m_context.agent.machineId, m_context.agent.nodeName);
    // Other rules report a store that cannot be read.
    const QString metrics = health::joinFacts(
        {m_stored.isReady() ? metricsError() : QString(), m_context.figures.historyError()});
    QList<HealthProblem> all;
    if (!metrics.isEmpty())
        all += health::problemOf("metrics.failed", health::Severity::Warning, node, metrics);
    if (!logsError().isEmpty())
        all += health::problemOf("logs.export", health::Severity::Warning, node, logsError());
    return all;
}

QList<operations::Sample> Monitoring::samples() const
{
    if (!m_forwarder)
        return {};
    const Forwarder::Status &logs = m_forwarder->status();
    const qint64 lagUs =
        logs.waitingSinceUs > 0 ? m_context.agent.clock.wallUs() - logs.waitingSinceUs : 0;
    return {
        {"quarterdeck_logs_forwarded_lines_total", "Lines sent to the target.", double(logs.lines)},
        {"quarterdeck_logs_failing", "1 if forwarding fails.", double(!logs.error.isEmpty())},
        {"quarterdeck_logs_lag_seconds", "Age of the batch that is being sent.",
         double(lagUs) / 1e6}};
}

Task<api::MonitoringStatus> Monitoring::status()
{
    QD_CO_TRY_ASSIGN(nodes, co_await m_nodes.list());
    co_return api::MonitoringStatus{settingsRow(), nodes->items, nodes->warnings};
}

Task<> Monitoring::change(QString message, std::function<void(Settings &)> edit)
{
    bool isChanged = false;
    auto editing = store::editKey(
        m_context.agent.store, kMonitoringKey, [&](const Result<QByteArray> &stored) {
            return readSettings(stored.value_or(QByteArray())).map([&](Settings settings) {
                edit(settings);
                const QByteArray next = encodeSettings(settings);
                isChanged = next != stored.value_or(QByteArray());
                return next;
            });
        });
    QD_CO_TRY(co_await editing);
    if (isChanged)
        recordEvent(m_context.agent, ClusterEvent::Severity::Info, "monitoring.changed", message);
    co_return {};
}

Task<api::ScrapeFiles> Monitoring::enableMetrics(api::EnableMetrics request)
{
    int port = request.port.value_or(kDefaultMetricsPort);
    QD_CO_TRY(require(port >= 1 && port <= 65'535, "Invalid port; expected 1 to 65535"));
    // At the next start, the exporter could take the port before its owner.
    const node::Config &config = m_context.config;
    const QList<int> own{
        config.controlPort, config.peerPort, config.etcdPort, config.fleetPort, config.kubePort};
    if (request.port && own.contains(port))
        co_return invalid(QStringLiteral("The agent already uses port %1").arg(port));
    QD_CO_TRY_ASSIGN(fresh, issueScrapeCredentials());
    api::ScrapeFiles reply;
    auto changing = change("Metrics are on", [&](Settings &all) {
        const bool isOn = all.metrics.port != 0;
        port = request.port.value_or(isOn ? all.metrics.port : kDefaultMetricsPort);
        reply.files.clear();
        if (!isOn || request.rotate) {
            all.metrics = fresh->settings;
            reply.files = fresh->files;
        }
        all.metrics.port = port;
    });
    QD_CO_TRY(co_await changing);
    reply.files.insert(
        "prometheus.yml",
        scrapeConfiguration(control::NodeLookup(m_context.agent).members(), port));
    co_return reply;
}

Task<> Monitoring::enableLogs(api::EnableLogs request)
{
    QD_CO_TRY_ASSIGN(target, parseLogTarget(request.target));
    QD_CO_TRY_ASSIGN(ca, checkedCa(request.ca, *target));
    const qint64 nowUs = m_context.agent.clock.wallUs();
    auto changing = change("Workload logs go to " + request.target, [&](Settings &all) {
        all.logs = {request.target, *ca, all.logs.target.isEmpty() ? nowUs : all.logs.sinceUs};
    });
    co_return co_await changing;
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return std::make_unique<Monitoring>(context);
}

} // namespace qd::monitoring
