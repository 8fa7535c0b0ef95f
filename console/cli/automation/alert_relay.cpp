// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/alert_relay.h"

#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/base/string_utils.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::cli {
namespace {

constexpr int kReportIntervalMs = 30'000;
constexpr int kReportRetryMs = 2'000;
constexpr qsizetype kMaxReportedAlerts = 100;

/// A rule or key as alert.report accepts it: one short line. Different texts stay different.
QString labelOf(const QString &text)
{
    static const QRegularExpression control(QStringLiteral(R"([\p{C}\p{Zl}\p{Zp}])"));
    const QString line = text.left(200).replace(control, " ");
    return line == text ? text : line + " #" + sha256Hex(text.toUtf8()).left(8);
}

} // namespace

AlertRelay::AlertRelay(session::Client &client, QString source, Log log)
    : m_client(client)
    , m_source(std::move(source))
    , m_log(std::move(log))
{
}

void AlertRelay::start()
{
    const auto inherit = [this](const Result<api::AlertStatus> &stored) {
        if (!stored)
            return m_timer.start(kReportRetryMs);
        m_inherited.emplace();
        for (const Alert &each : stored->alerts) {
            if (each.source == m_source)
                m_inherited->append(
                    {each.rule, each.key, each.severity, each.summary, each.details});
        }
        // If the script registers no rule by then, the first report resolves them.
        if (!m_status.isEmpty() || !m_inherited->isEmpty())
            m_timer.start(m_status.isEmpty() ? kReportIntervalMs : 0);
    };
    session::call(m_client, api::kAlertStatus).then(whileAlive(this, inherit));
}

void AlertRelay::take(const QJsonObject &status)
{
    const QCborMap before = api::toMap(report());
    const bool isFirst = std::exchange(m_status, status).isEmpty();
    if (m_inherited && (isFirst || api::toMap(report()) != before))
        m_timer.start(0);
}

api::AlertReport AlertRelay::report() const
{
    api::AlertReport report{.source = m_source};
    QSet<QString> unsettled;
    const QJsonArray rules = m_status[u"rules"].toArray();
    for (const QJsonValue rule : rules) {
        const QString title = rule[u"title"].toString();
        const QString problem = rule[u"problem"].toString();
        if (!problem.isEmpty())
            report.alerts.append(
                {"Cannot evaluate a rule", labelOf(title), "warning", "Cannot evaluate " + title,
                 problem});
        if (!rule[u"settled"].toBool())
            unsettled.insert(labelOf(title));
    }
    const QJsonArray alerts = m_status[u"alerts"].toArray();
    for (const QJsonValue alert : alerts) {
        const QString title = alert[u"title"].toString();
        report.alerts.append(
            {labelOf(title), labelOf(alert[u"id"].toString()), alert[u"severity"].toString(),
             title + ": " + alert[u"subject"].toString(), alert[u"text"].toString()});
    }
    for (const api::ReportedAlert &old : m_inherited.value_or(QList<api::ReportedAlert>())) {
        const auto isSame = [&old](const api::ReportedAlert &each) {
            return each.rule == old.rule && each.key == old.key;
        };
        if (unsettled.contains(old.rule) && std::ranges::none_of(report.alerts, isSame))
            report.alerts.append(old);
    }
    if (report.alerts.size() > kMaxReportedAlerts) {
        const qsizetype omitted = report.alerts.size() - kMaxReportedAlerts + 1;
        report.alerts.resize(kMaxReportedAlerts);
        report.alerts.last() = {
            "Too many alerts",
            {},
            "error",
            QString::number(omitted) + " more alerts are not listed"};
    }
    return report;
}

void AlertRelay::send()
{
    m_timer.start(kReportIntervalMs);
    session::call(m_client, api::kAlertReport, report())
        .then(whileAlive(this, [this](const Result<void> &reported) {
            const QString error = reported ? QString() : reported.error().text();
            if (std::exchange(m_error, error) != error && !reported)
                m_log("Cannot report the alerts: " + error);
            if (!reported)
                m_timer.start(kReportRetryMs);
        }));
}

} // namespace qd::cli
