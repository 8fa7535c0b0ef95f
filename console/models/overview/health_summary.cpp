// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/health_summary.h"

#include "console/models/overview/attention.h"
#include "shared/protocol/health/wording.h"

namespace qd::models {

void HealthSummary::follow(session::Client *client)
{
    m_health.follow(client, invalidator());
    refresh();
}

QVariantList HealthSummary::incidents() const
{
    return Attention::rows(Attention::findings({}, m_ranked));
}

void HealthSummary::refresh()
{
    m_ranked = m_health.ranked([this] { return m_health.problems.rows.values(); });
    m_isLoading = !m_health.isSettled();
    m_unsupported = !m_health.problems.error.isEmpty();
    m_errors = health::countOf(m_ranked, Incident::Severity::Error);
    m_warnings = health::countOf(m_ranked, Incident::Severity::Warning);
    m_unchecked = health::countOf(m_ranked, Incident::Severity::Unknown);
    m_count = m_errors + m_warnings;
    m_countByKind = m_countByApplication = m_summaryByApplication = {};
    for (const Incident &incident : std::as_const(m_ranked)) {
        if (incident.severity == Incident::Severity::Unknown || incident.isPlanned())
            continue;
        // A row for unlisted problems has no kind of its own.
        const health::Rule *const rule = health::findRule(incident.rule.toStdString());
        QString kind = rule ? rule->kind : incident.kind;
        if (kind == u"kube" && !incident.applications.isEmpty())
            kind = "application";
        m_countByKind[kind] = m_countByKind.value(kind).toInt() + incident.count;
        for (const QString &key : incident.applications) {
            m_countByApplication[key] = m_countByApplication.value(key).toInt() + 1;
            if (!m_summaryByApplication.contains(key))
                m_summaryByApplication[key] = health::translatedIncident(incident).summary;
        }
    }
    Q_EMIT changed();
}

} // namespace qd::models
