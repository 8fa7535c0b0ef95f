// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/engine/records.h"
#include "shared/protocol/health/incidents.h"

namespace qd::alerts {

/// The alert for a problem. One of unknown severity has the severity "info".
Alert alertOf(const HealthProblem &problem);
/// Likewise, as a part of `incident`. The alert of its first problem has the incident's texts.
Alert alertOf(const HealthProblem &problem, const Incident &incident);

/// Turns successive health reports into alerts. An alert ends once its problem has been absent for
/// a while. While the check that would find the problem does not run, the alert stays, as stale.
/// Planned work raises no alert, and ends none.
class HealthTracker {
public:
    static constexpr qint64 kClearMs = 5'000;
    /// For what only the scheduler's leader reports: a successor needs time to take over.
    static constexpr qint64 kHandoverClearMs = 45'000;
    /// A symptom outlasts its cause by a few checks. After this long, it is an incident of its own.
    static constexpr qint64 kAftermathMs = 15'000;
    /// Beyond this number, alerts whose problems are absent are dropped.
    static constexpr qsizetype kMaxAlerts = 2 * health::kMaxProblems;

    explicit HealthTracker(Alerts firing)
        : m_alerts(std::move(firing))
    {
    }

    /// `nowMs` is monotonic. `isUnsent` tells the alerts that no receiver knows; they need not
    /// wait for a handover. Returns the alerts, sorted by ID.
    const Alerts &update(
        const health::Problems &problems, qint64 nowMs, const health::Incidents &incidents = {},
        const std::function<bool(const Alert &)> &isUnsent = {});

private:
    Alerts m_alerts;
    QMap<QString, qint64> m_absentSinceMs;
    QMap<QString, qint64> m_apartSinceMs; ///< of symptoms that have left their incidents
};

} // namespace qd::alerts
