// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/events/events_model.h"

#include "console/api/log_rows.h"
#include "console/models/common/live_table_model.h"
#include "shared/api/methods/events.h"

namespace qd::models {
namespace {

Tone::Value logTone(const ClusterEvent &event)
{
    if (event.severity == ClusterEvent::Severity::Info)
        return Tone::Neutral;
    return event.severity == ClusterEvent::Severity::Warning ? Tone::Warn : Tone::Bad;
}

Tone::Value logTone(const AuditRecord &record)
{
    if (record.result == AuditRecord::Outcome::Ok)
        return Tone::Good;
    return record.result == AuditRecord::Outcome::Unknown ? Tone::Warn : Tone::Bad;
}

/// A table whose first column is the time, followed by `columns`.
template <class Row>
class LogTable : public LiveTableModel<Row> {
public:
    LogTable(std::vector<Column<Row>> columns, QObject *parent)
        : LiveTableModel<Row>(&Row::id, QLatin1String("id"), withTime(std::move(columns)), parent)
    {
        this->sortBy(0, true);
    }

private:
    static std::vector<Column<Row>> withTime(std::vector<Column<Row>> columns)
    {
        const Column<Row> time{
            [](const Row &row) { return row.time.toLocalTime().toString(u"yyyy-MM-dd HH:mm:ss"); },
            [](const Row &a, const Row &b) {
                const qint64 later = a.time.toMSecsSinceEpoch() - b.time.toMSecsSinceEpoch();
                return later == 0 ? a.id.compare(b.id) : later < 0 ? -1 : 1;
            }};
        columns.insert(columns.begin(), time);
        return columns;
    }

    Tone::Value toneOfRow(const Row &row) const override { return logTone(row); }
};

} // namespace

EventsModel::EventsModel(QObject *parent)
    : FeatureModel(parent)
    , m_events(new LogTable<ClusterEvent>(
          {{[](const ClusterEvent &event) { return event.kind; }},
           {[](const ClusterEvent &event) { return event.node; }},
           {session::eventMessage}},
          this))
    , m_audit(new LogTable<AuditRecord>(
          {{[](const AuditRecord &record) { return record.resultName(); }},
           {[](const AuditRecord &record) { return record.caller; }},
           {[](const AuditRecord &record) { return record.action; }},
           {[](const AuditRecord &record) { return record.target; }},
           {session::auditDetails}},
          this))
{
}

void EventsModel::setShown(const QString &collection)
{
    if (std::exchange(m_shown, collection) == collection)
        return;
    subscribeShown();
    Q_EMIT shownChanged();
}

void EventsModel::setClient(session::Client *client)
{
    m_client = client;
    m_events->attach(nullptr);
    m_audit->attach(nullptr);
    subscribeShown();
}

/// A failed subscription is retried when its table is shown again.
void EventsModel::subscribeShown()
{
    if (m_client == nullptr || m_shown.isEmpty())
        return;
    const bool isAudit = m_shown == QLatin1String(api::kAudit.name);
    LiveTable *const table = isAudit ? m_audit : m_events;
    if (table->phase() == LiveTable::Idle || table->phase() == LiveTable::Failed)
        table->attach(m_client->subscribe(isAudit ? api::kAudit.name : api::kEvents.name));
}

} // namespace qd::models
