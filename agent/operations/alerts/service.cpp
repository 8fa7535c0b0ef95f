// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/service.h"

#include "agent/cluster/control/local_rows.h"
#include "agent/cluster/control/node_links.h"
#include "agent/operations/alerts/evaluator.h"
#include "agent/operations/alerts/quorum_reporter.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/health/problems.h"

namespace qd::alerts {
namespace {

constexpr std::chrono::seconds kQuorumPause(1);
constexpr int kNoticeMs = 5'000;

class AlertService : public operations::Feature {
public:
    explicit AlertService(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    void serveMethods();
    void apply();
    void step(operations::Step &step);
    Task<> followQuorum();
    Alerts complete(Alerts alerts) const;
    bool hasQuorum() const { return !m_quorum || m_quorum->quorum; }
    api::AlertStatus status() const;
    void publish(operations::Step &step);
    Task<> test(QString name);
    void announce(const api::AlertNotice &notice);
    void takeNotice(const api::AlertNotice &notice);

    control::FeatureContext m_agent;
    kube::Context m_kubernetes;
    operations::Runtime &m_runtime;
    Catalog m_records{m_agent};
    QMap<QString, qint64> m_heardMs;      ///< when each source last reported to any voter
    std::optional<QuorumStatus> m_quorum; ///< while a receiver exists, after the first second
    rpc::Collection<Alert> m_alertRows{&Alert::id};
    rpc::Collection<AlertReceiver> m_receiverRows{&AlertReceiver::name};
    rpc::Collection<AlertSilence> m_silenceRows{&AlertSilence::id};
    std::optional<QuorumReporter> m_quorumReporter; ///< while a receiver exists
    std::optional<Evaluator> m_evaluator;           ///< likewise, with a quorum
    operations::Controller m_publisher;
    operations::Controller m_controller;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

AlertService::AlertService(const operations::Context &context)
    : m_agent(context.agent)
    , m_kubernetes(context.kubernetes)
    , m_runtime(context.runtime)
    , m_publisher(
          m_runtime, {.name = "alert rows",
                      .scope = operations::Scope::EveryNode,
                      .step = std::bind_front(&AlertService::publish, this)})
    , m_controller(
          m_runtime, {.name = "quorum alert",
                      .scope = operations::Scope::EveryNode,
                      .needsQuorum = false,
                      .step = std::bind_front(&AlertService::step, this)})
{
    serveMethods();
    for (const auto &mirror : m_records.mirrors)
        connect(mirror.get(), &operations::RecordMirror::changed, this, &AlertService::apply);
}

void AlertService::serveMethods()
{
    rpc::Methods &methods = m_agent.methods;
    rpc::serve(methods, api::kAlerts, m_alertRows);
    rpc::serve(methods, api::kAlertReceivers, m_receiverRows);
    rpc::serve(methods, api::kAlertSilences, m_silenceRows);
    rpc::serve(methods, api::kAlertStatus, [this](const auto &call) {
        if (m_records.isReady())
            call.reply(status());
        else
            call.reply(fail(code::io, QStringLiteral("The alerts have not been read yet")));
    });
    rpc::serve(methods, api::kAlertSetReceiver, [this](const auto &call) {
        m_records.setReceiver(call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAlertRemoveReceiver, [this](const auto &call) {
        m_records.removeReceiver(call->name).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAlertTestReceiver, [this](const auto &call) {
        test(call->name).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAlertAddSilence, [this](const auto &call) {
        m_records.addSilence(call.request(), call.caller().text()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAlertRemoveSilence, [this](const auto &call) {
        m_records.removeSilence(call->id).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAlertReport, [this](const auto &call) {
        const auto finish = [this, call](const Result<void> &stored) {
            if (stored && !call->alerts.isEmpty())
                announce({.source = call->source});
            call.reply(stored);
        };
        m_records.report(call.request(), call.caller()).spawn(&m_tasks, finish);
    });
    rpc::serve(methods, api::kAlertNotice, [this](const auto &call) {
        takeNotice(call.request());
        call.reply({});
    });
    rpc::serve(methods, api::kAlertProbe, [this](const auto &call) {
        call.reply(api::AlertProbe{
            m_quorumReporter.has_value(), hasQuorum(),
            m_quorumReporter && m_quorumReporter->dispatcher() != nullptr});
    });
}

void AlertService::apply()
{
    QMap<QString, qint64> heardMs;
    for (const QString &source : m_records.reports.keys())
        heardMs.insert(source, m_heardMs.value(source, m_agent.clock.monotonicMs()));
    m_heardMs = heardMs;
    m_controller.wake();
    m_publisher.wake();
}

void AlertService::step(operations::Step &step)
{
    if (m_records.receivers.isEmpty() || !m_records.isReady()) {
        m_evaluator.reset();
        m_quorumReporter.reset();
        return m_quorum.reset();
    }
    if (!m_quorumReporter)
        m_quorumReporter.emplace(m_records);
    step.sustain("quorum", followQuorum());
    if (!m_quorum)
        return;
    m_quorumReporter->update(step, *m_quorum);
    if (!hasQuorum())
        m_evaluator.reset();
    else if (!m_evaluator)
        m_evaluator.emplace(m_runtime, m_records, std::bind_front(&AlertService::complete, this));
}

Task<> AlertService::followQuorum()
{
    control::LocalRows<QuorumStatus> quorum(m_agent.methods, api::kQuorum);
    for (;;) {
        co_await sleepFor(kQuorumPause);
        const auto refreshed = co_await quorum.refresh();
        const bool hadQuorum = hasQuorum();
        if (refreshed) // health reports an unreadable collection
            m_quorum = quorum.rows().value(m_agent.machineId);
        m_controller.wake();
        if (!hadQuorum || !hasQuorum())
            m_publisher.wake(); // it runs after that step
    }
}

Alerts AlertService::complete(Alerts alerts) const
{
    const qint64 nowMs = m_agent.clock.monotonicMs();
    for (auto report = m_records.reports.begin(); report != m_records.reports.end(); ++report) {
        for (Alert alert : report->alerts) {
            alert.stale = nowMs - m_heardMs.value(report.key()) >= 1'000LL * report->ttlSeconds;
            alerts += alert;
        }
    }
    return withSilences(alerts, m_records.silences.values(), currentTime(m_agent));
}

api::AlertStatus AlertService::status() const
{
    api::AlertStatus all{.silences = m_records.silences.values()};
    all.alerts = complete(
        m_quorumReporter ? m_quorumReporter->alerts() + m_records.health.value({}).alerts
                         : Alerts());
    for (Alert &alert : all.alerts)
        alert.stale |= !hasQuorum() && alert.id != u"health/cluster.quorum";
    for (const Receiver &receiver : m_records.receivers) {
        const api::SetAlertReceiver &settings = receiver.settings;
        Delivery known = m_records.deliveries.value(settings.name);
        if (known.receiverId != receiver.id)
            known = {};
        all.receivers += AlertReceiver{
            settings.name,
            settings.kind,
            settings.minSeverity,
            settings.groupWaitSeconds,
            settings.repeatSeconds,
            settings.sendResolved,
            settings.from,
            settings.to,
            known.error.isEmpty() ? "ready" : "failed",
            known.lastSent,
            known.error,
            settings.everyProblem};
    }
    return all;
}

void AlertService::publish(operations::Step &step)
{
    const api::AlertStatus all = status();
    m_alertRows.assign(all.alerts);
    m_receiverRows.assign(all.receivers);
    m_silenceRows.assign(all.silences);
    for (const auto &[source, report] : m_records.reports.asKeyValueRange()) {
        const qint64 staleAtMs = m_heardMs.value(source) + 1'000LL * report.ttlSeconds;
        if (staleAtMs > step.monotonicMs)
            step.repeatIn(staleAtMs - step.monotonicMs);
    }
}

Task<> AlertService::test(QString name)
{
    QD_CO_TRY_ASSIGN(receiver, co_await m_records.readReceiver(name));
    const Notification message = testNotification(originOf(m_agent));
    const auto sent = co_await sendNotification(m_agent, receiver->settings, message);
    if (!sent)
        co_return fail(sent.error().during("Cannot send from " + m_agent.nodeName + " to " + name));
    const api::AlertNotice notice{.receiver = name};
    announce(notice);
    co_return {};
}

/// A voter that misses a notice shows the source as stale, or keeps the receiver's retry delay.
void AlertService::announce(const api::AlertNotice &notice)
{
    takeNotice(notice);
    for (const control::Member &member : m_agent.membership.members()) {
        if (!member.worker && member.nodeId != m_agent.machineId)
            m_agent.links.call(
                member.nodeId, api::kAlertNotice.name, api::toMap(notice), kNoticeMs,
                [](const Result<QCborMap> &) {});
    }
}

void AlertService::takeNotice(const api::AlertNotice &notice)
{
    if (m_heardMs.contains(notice.source)) {
        m_heardMs.insert(notice.source, m_agent.clock.monotonicMs());
        m_publisher.wake();
    }
    if (m_evaluator && m_evaluator->dispatcher())
        m_evaluator->dispatcher()->resume(notice.receiver);
}

QList<HealthProblem> AlertService::problems() const
{
    QList<HealthProblem> all = m_evaluator ? m_evaluator->problems() : QList<HealthProblem>();
    if (m_quorumReporter && m_quorumReporter->dispatcher())
        all += m_quorumReporter->dispatcher()->problems();
    const QMap<QString, QString> errors = m_records.errors();
    for (auto error = errors.begin(); error != errors.end(); ++error) {
        const QString name = error.key().section(u'/', -1);
        all += store::isAtOrBelow(error.key(), kReceiversKey)
                   ? health::problemOf(
                         "alert.delivery", health::Severity::Warning, {name, name}, *error)
                   : health::failedCheck("alerts", *error);
    }
    return all;
}

QList<operations::Sample> AlertService::samples() const
{
    if (!m_evaluator || !m_evaluator->dispatcher())
        return {};
    QList<operations::Sample> all = m_evaluator->dispatcher()->samples();
    const Alerts firing = status().alerts;
    for (const QString &severity : QStringList{"info", "warning", "error"}) {
        all += operations::Sample{
            "quarterdeck_alerts_firing",
            "Firing alerts, including silenced ones.",
            double(std::ranges::count(firing, severity, &Alert::severity)),
            {{"severity", severity}}};
    }
    return all;
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return nullptr;
    return std::make_unique<AlertService>(context);
}

} // namespace qd::alerts
