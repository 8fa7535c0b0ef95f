// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/overview/health_summary.h"

#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/problems.h"

namespace qd::models {

void HealthSummary::follow(session::Client *client)
{
    m_health.follow(client, api::kHealth, invalidator());
    disconnect(m_reconnection);
    if (client) { // the next agent may be a newer one
        m_reconnection = connect(client, &session::Client::stateChanged, this, [this](auto state) {
            if (m_unsupported && state == session::Client::State::Connected)
                Q_EMIT scopeChanged();
        });
    }
    refresh();
}

void HealthSummary::refresh()
{
    const health::Problems problems = m_health.rows.values();
    m_isLoading = !m_health.isSettled;
    m_unsupported = !m_health.error.isEmpty();
    m_errors = health::countOf(problems, health::Severity::Error);
    m_warnings = health::countOf(problems, health::Severity::Warning);
    m_unchecked = health::countOf(problems, health::Severity::Unknown);
    Q_EMIT changed();
}

} // namespace qd::models
