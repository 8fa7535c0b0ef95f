// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/pod_restarts.h"

namespace qd::kube {
namespace {

std::optional<RecentRestart> lastRestartOf(const QJsonObject &status)
{
    using enum RecentRestart::Pattern;
    constexpr qint64 kMinCrashes = 3;
    constexpr qint64 kSlowRunMs = 10'000;
    constexpr qint64 kHealthyRunMs = 600'000;
    constexpr qint64 kReportDelayMs = 4'000; // times are whole seconds, and a status lags
    const qint64 restarts = integerAt(status, "restartCount");
    if (restarts == 0)
        return std::nullopt;
    const QJsonObject last = objectAt(status, "lastState.terminated");
    const QString reason = stringAt(last, "reason");
    const qint64 exitCode = integerAt(last, "exitCode");
    const qint64 endedMs = parseTime(stringAt(last, "finishedAt")).value_or(0);
    const qint64 runMs = endedMs - parseTime(stringAt(last, "startedAt")).value_or(0);
    const bool keepsCrashing = restarts >= kMinCrashes && runMs < kHealthyRunMs &&
                               (reason == u"Error" || reason == u"OOMKilled");
    const auto startedMs = parseTime(stringAt(status, "state.running.startedAt"));
    // It also counts between two runs, so that its problem does not come and go.
    if (keepsCrashing && runMs >= kSlowRunMs)
        return RecentRestart{SlowCrashes, exitCode, startedMs.value_or(endedMs) + 2 * runMs};
    if (!startedMs)
        return std::nullopt;
    if (keepsCrashing)
        return RecentRestart{
            FastCrashes, exitCode, *startedMs + runMs + std::max(runMs, kReportDelayMs)};
    return RecentRestart{Occasional, exitCode, *startedMs + kReportDelayMs};
}

} // namespace

std::optional<RecentRestart>
recentRestartOf(const QList<QJsonObject> &containerStatuses, qint64 nowMs)
{
    std::optional<RecentRestart> worst;
    for (const QJsonObject &status : containerStatuses) {
        const auto restart = lastRestartOf(status);
        if (restart && nowMs < restart->settlesAtMs &&
            (!worst || restart->pattern > worst->pattern))
            worst = restart;
    }
    return worst;
}

} // namespace qd::kube
