// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/alert_relay.h"

#include "console/client/session/calls.h"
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

AlertRelay::AlertRelay(session::Client &client, const QString &source, Log log)
    : m_client(client)
    , m_log(std::move(log))
    , m_report{.source = source}
{
}

void AlertRelay::take(const QJsonObject &status)
{
    api::AlertReport report{.source = m_report.source};
    bool isSettled = true;
    const QJsonArray rules = status[u"rules"].toArray();
    for (const QJsonValue rule : rules) {
        const QString title = rule[u"title"].toString();
        const QString problem = rule[u"problem"].toString();
        if (!problem.isEmpty())
            report.alerts.append(
                {"Cannot evaluate a rule", labelOf(title), "warning", "Cannot evaluate " + title,
                 problem});
        isSettled = isSettled && rule[u"known"].toBool() && rule[u"pending"].toInt() == 0;
    }
    const QJsonArray alerts = status[u"alerts"].toArray();
    for (const QJsonValue alert : alerts) {
        const QString title = alert[u"title"].toString();
        report.alerts.append(
            {labelOf(title), labelOf(alert[u"id"].toString()), alert[u"severity"].toString(),
             title + ": " + alert[u"subject"].toString(), alert[u"text"].toString()});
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
    if (rules.isEmpty() || !(m_hasReported || isSettled || m_settling.hasExpired()))
        return;
    const bool hasChanged = api::toMap(std::exchange(m_report, report)) != api::toMap(report);
    if (!std::exchange(m_hasReported, true) || hasChanged)
        m_timer.start(0);
}

void AlertRelay::send()
{
    m_timer.start(kReportIntervalMs);
    session::call(m_client, api::kAlertReport, m_report)
        .then(this, [this](const Result<void> &reported) {
            const QString error = reported ? QString() : reported.error().text();
            if (std::exchange(m_error, error) != error && !reported)
                m_log("Cannot report the alerts: " + error);
            if (!reported)
                m_timer.start(kReportRetryMs);
        });
}

} // namespace qd::cli
