// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/visible_model.h"
#include "console/models/overview/health_mirror.h"

namespace qd::models {

/// The agent's incidents, and their numbers for tabs and badges.
class HealthSummary : public qd::models::VisibleModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool loading MEMBER m_isLoading NOTIFY changed)
    /// The problems cannot be read, as in a capture that lacks them.
    Q_PROPERTY(bool unsupported MEMBER m_unsupported NOTIFY changed)
    Q_PROPERTY(int errors MEMBER m_errors NOTIFY changed)
    Q_PROPERTY(int warnings MEMBER m_warnings NOTIFY changed)
    Q_PROPERTY(int unchecked MEMBER m_unchecked NOTIFY changed)
    /// Errors and warnings.
    Q_PROPERTY(int count MEMBER m_count NOTIFY changed)
    /// By the kind of the cause, as in ClusterSession::showObject().
    Q_PROPERTY(QVariantMap countByKind MEMBER m_countByKind NOTIFY changed)
    /// By "NAMESPACE/NAME": the incidents that affect it, and the summary of the worst.
    Q_PROPERTY(QVariantMap countByApplication MEMBER m_countByApplication NOTIFY changed)
    Q_PROPERTY(QVariantMap summaryByApplication MEMBER m_summaryByApplication NOTIFY changed)
    /// For IncidentCard.
    Q_PROPERTY(QVariantList incidents READ incidents NOTIFY changed)
public:
    QVariantList incidents() const;

Q_SIGNALS:
    void changed();

private:
    void follow(session::Client *client) override;
    void refresh() override;

    bool m_isLoading = true;
    bool m_unsupported = false;
    int m_errors = 0;
    int m_warnings = 0;
    int m_unchecked = 0;
    int m_count = 0;
    QVariantMap m_countByKind;
    QVariantMap m_countByApplication;
    QVariantMap m_summaryByApplication;
    QList<Incident> m_ranked;
    HealthMirror m_health;
};

} // namespace qd::models
