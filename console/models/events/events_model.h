// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/common/live_table.h"

namespace qd::models {

/// The collections `events` and `audit` as tables, newest first. Each is subscribed to when it is
/// first shown.
class EventsModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::LiveTable *events READ events CONSTANT)
    Q_PROPERTY(qd::models::LiveTable *audit READ audit CONSTANT)
    /// "events", "audit", or empty while the workspace is hidden.
    Q_PROPERTY(QString shown READ shown WRITE setShown NOTIFY shownChanged)

public:
    enum EventColumn { EventTime, EventKind, EventNode, EventMessage };
    Q_ENUM(EventColumn)
    enum AuditColumn {
        AuditTime,
        AuditResult,
        AuditCaller,
        AuditAction,
        AuditTarget,
        AuditDetails
    };
    Q_ENUM(AuditColumn)

    explicit EventsModel(QObject *parent = nullptr);

    LiveTable *events() const { return m_events; }
    LiveTable *audit() const { return m_audit; }
    QString shown() const { return m_shown; }
    void setShown(const QString &collection);

Q_SIGNALS:
    void shownChanged();

private:
    void setClient(session::Client *client) override;
    void subscribeShown();

    LiveTable *m_events; ///< a child, like m_audit
    LiveTable *m_audit;
    session::Client *m_client = nullptr;
    QString m_shown;
};

} // namespace qd::models
