// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/common/live_table_model.h"
#include "console/models/events/event_lanes.h"
#include "console/models/events/scoped_feed.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/model/audit_record.h"

#include <QUrl>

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
    /// Restricts the shown table; see ScopedFeed. The timeline ignores the time range.
    Q_PROPERTY(QVariantMap scope READ scope WRITE setScope NOTIFY scopeChanged)

public:
    enum EventColumn { EventTime, EventKind, EventNode, EventMessage, EventSubject };
    Q_ENUM(EventColumn)
    enum AuditColumn {
        AuditTime,
        AuditResult,
        AuditCaller,
        AuditAction,
        AuditTarget,
        AuditDetails,
        AuditProtocol,
        AuditNode
    };
    Q_ENUM(AuditColumn)

    explicit EventsModel(QObject *parent = nullptr);

    LiveTable *events() const { return m_events; }
    LiveTable *audit() const { return m_audit; }
    QString shown() const { return m_shown; }
    void setShown(const QString &collection);
    QVariantMap scope() const { return m_scope; }
    void setScope(const QVariantMap &scope);
    const std::vector<EventLane> &lanes() const { return m_lanes; }

    /// The session's clock, in milliseconds since 1970.
    Q_INVOKABLE double now() const;
    /// The distinct values of a field of the shown log.
    Q_INVOKABLE QStringList valuesOf(const QString &field) const;
    /// {time, tone, message} of an event on the timeline.
    Q_INVOKABLE QVariantMap summaryOf(const QString &id) const;
    /// {kind, key, node} for showObject(), of a row of the shown log.
    Q_INVOKABLE QVariantMap linkOf(const QString &id) const;
    /// Parses a time as `--since` does: {time} or {error}.
    Q_INVOKABLE QVariantMap parseTime(const QString &text) const;
    /// Writes the rows that pass the filters: CSV if the name ends in .csv, otherwise JSON lines.
    Q_INVOKABLE void exportTo(const QUrl &file);

Q_SIGNALS:
    void shownChanged();
    void scopeChanged();
    void lanesChanged();

private:
    void setClient(session::Client *client) override;
    bool isAudit() const;
    void subscribeShown();
    QPointer<ScopedFeed> attach(LiveTable &table, const char *collection);
    void applyScope();
    void rebuildLanes();

    LiveTableModel<ClusterEvent> *m_events;   ///< a child, like the other tables
    LiveTableModel<ClusterEvent> *m_timeline; ///< all events, with the text filter of m_events
    LiveTableModel<AuditRecord> *m_audit;
    QPointer<ScopedFeed> m_eventFeed; ///< owned by its table
    QPointer<ScopedFeed> m_auditFeed;
    std::vector<EventLane> m_lanes;
    SingleShotTimer m_laneTimer;
    session::Client *m_client = nullptr;
    QString m_shown;
    QVariantMap m_scope;
};

} // namespace qd::models
