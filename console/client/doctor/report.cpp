// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/doctor/report.h"

#include <QJsonArray>

namespace qd::doctor {
namespace {

struct CheckText {
    const char *id;
    const char *success;
};

/// In the order of Check.
constexpr CheckText kCheckTexts[] = {
    {"agents", "Every agent responds"},
    {"ports", "The nodes reach each other's ports"},
    {"clocks", "The clocks agree"},
    {"disks", "The state directories are writable and have space"},
    {"pod-network", "Probe pods get an address and reach those on other nodes"},
    {"mtu", "Full-size packets pass between the probe pods"},
    {"services", "Probe pods reach the Service default/kubernetes"},
    {"dns", "Probe pods resolve a Service's name"},
    {"health", "The cluster reports no problems"}};

QString summaryOf(const CheckResult &result, const CheckText &text)
{
    if (result.status == Status::Skipped)
        return result.findings.isEmpty() ? "Nothing to check" : result.findings.first().message;
    if (result.findings.isEmpty())
        return text.success;
    QStringList counts;
    for (const Status status :
         {Status::Failed, Status::Unknown, Status::Warning, Status::Skipped}) {
        const auto count = std::ranges::count(result.findings, status, &Finding::status);
        const QString plural = status == Status::Warning && count > 1 ? "s" : "";
        if (count > 0)
            counts.append(QString::number(count) + u' ' + statusName(status) + plural);
    }
    if (result.passed > 0)
        counts.append(QStringLiteral("%1 passed").arg(result.passed));
    return counts.join(", ");
}

} // namespace

QString statusName(Status status)
{
    static constexpr const char *kNames[] = {"skipped", "passed", "warning", "unknown", "failed"};
    return kNames[size_t(status)];
}

QList<CheckResult> Report::checks() const
{
    QList<CheckResult> results(std::ssize(kCheckTexts));
    QSet<QString> seen; // a voter is examined with each group
    for (const Finding &finding : findings) {
        CheckResult &result = results[qsizetype(finding.check)];
        result.status = std::max(result.status, finding.status);
        const QString key = QString::number(int(finding.check)) + finding.node + finding.message;
        if (finding.status == Status::Passed) {
            ++result.passed;
        } else if (!seen.contains(key)) {
            seen.insert(key);
            result.findings.append(finding);
        }
    }
    for (qsizetype i = 0; i < results.size(); ++i) {
        CheckResult &result = results[i];
        std::stable_sort(
            result.findings.begin(), result.findings.end(),
            [](const Finding &a, const Finding &b) { return a.status > b.status; });
        result.id = kCheckTexts[i].id;
        result.summary = summaryOf(result, kCheckTexts[i]);
    }
    return results;
}

Status Report::status() const
{
    Status worst = Status::Skipped;
    for (const Finding &finding : findings)
        worst = std::max(worst, finding.status);
    return worst;
}

QJsonObject Report::toJson() const
{
    QJsonArray all;
    for (const CheckResult &result : checks()) {
        QJsonArray details;
        for (const Finding &finding : result.findings) {
            details.append(QJsonObject{
                {"status", statusName(finding.status)},
                {"node", finding.node},
                {"message", finding.message},
                {"fix", finding.fix}});
        }
        all.append(QJsonObject{
            {"id", result.id},
            {"status", statusName(result.status)},
            {"summary", result.summary},
            {"passed", result.passed},
            {"findings", details}});
    }
    QJsonArray hints;
    for (const Finding &each : advice)
        hints.append(QJsonObject{{"message", each.message}, {"fix", each.fix}});
    return {
        {"status", statusName(status())},
        {"nodes", clusterNodes},
        {"checkedNodes", checkedNodes.size()},
        {"checks", all},
        {"advice", hints}};
}

} // namespace qd::doctor
