// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/events/events_model.h"

#include "console/client/api/log_rows.h"
#include "console/client/logs/log_times.h"
#include "console/models/common/event_rules.h"
#include "shared/base/json_text.h"
#include "shared/os/replace_file.h"
#include "shared/protocol/api/methods/events.h"
#include "shared/protocol/health/wording.h"

namespace qd::models {
namespace {

constexpr int kLaneDelayMs = 50;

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

QString plainMessageOf(ClusterEvent event)
{
    event.message = health::plainWords(event.message);
    return session::eventMessage(event);
}

/// The message of a volume's event names its claim.
QString plainSubjectOf(const ClusterEvent &event)
{
    const bool isVolume = event.subject.startsWith(u"pvc-") && event.message.startsWith(u"Volume ");
    return isVolume ? event.message.section(u' ', 1, 1) : health::plainWords(event.subject);
}

std::vector<Column<ClusterEvent>> eventColumns()
{
    return {
        {[](const ClusterEvent &event) { return event.kind; }},
        {[](const ClusterEvent &event) { return event.node; }},
        {[](const ClusterEvent &event) { return plainMessageOf(event); }},
        {plainSubjectOf},
        // Not shown. Links filter by the full name.
        {[](const ClusterEvent &event) { return event.subject; }}};
}

template <class Row>
QByteArray exportedRows(const LiveTableModel<Row> &table, const QStringList &csvFields)
{
    QByteArray text = csvFields.isEmpty() ? QByteArray() : csvRecord(csvFields);
    for (int index = 0; index < table.count(); ++index) {
        const Row &row = *table.find(table.keyAt(index));
        QJsonObject json = codec::toJson(row);
        if (csvFields.isEmpty()) {
            text += compactJson(json) + '\n';
            continue;
        }
        json.insert(u"time", row.time.toUTC().toString(Qt::ISODateWithMs));
        QStringList cells;
        for (const QString &field : csvFields)
            cells.append(json.value(field).toVariant().toString());
        text += csvRecord(cells);
    }
    return text;
}

} // namespace

EventsModel::EventsModel(QObject *parent)
    : FeatureModel(parent)
    , m_events(new LogTable<ClusterEvent>(eventColumns(), this))
    , m_timeline(new LogTable<ClusterEvent>(eventColumns(), this))
    , m_audit(new LogTable<AuditRecord>(
          {{[](const AuditRecord &record) { return record.resultName(); }},
           {session::auditCaller},
           {[](const AuditRecord &record) { return record.action; }},
           {[](const AuditRecord &record) { return record.target; }},
           {session::auditDetails},
           {[](const AuditRecord &record) { return record.protocol; }},
           {[](const AuditRecord &record) { return record.node; }}},
          this))
    , m_laneTimer([this] { rebuildLanes(); }, kLaneDelayMs)
{
    connect(m_timeline, &LiveTable::phaseChanged, this, &EventsModel::rebuildLanes);
    for (const auto signal : {&LiveTable::applied, &LiveTable::filterChanged}) {
        connect(m_timeline, signal, this, [this] { m_laneTimer.schedule(); });
    }
    connect(m_events, &LiveTable::filterChanged, this, [this] {
        m_timeline->setFilter(m_events->filter());
    });
}

bool EventsModel::isAudit() const
{
    return m_shown == QLatin1String(api::kAudit.name);
}

void EventsModel::setShown(const QString &collection)
{
    if (std::exchange(m_shown, collection) == collection)
        return;
    subscribeShown();
    rebuildLanes();
    Q_EMIT shownChanged();
}

void EventsModel::setScope(const QVariantMap &scope)
{
    if (std::exchange(m_scope, scope) == scope)
        return;
    applyScope();
    rebuildLanes();
    Q_EMIT scopeChanged();
}

void EventsModel::applyScope()
{
    for (ScopedFeed *feed : {m_eventFeed.data(), m_auditFeed.data()}) {
        if (feed != nullptr)
            feed->setScope(m_scope);
    }
}

void EventsModel::setClient(session::Client *client)
{
    m_client = client;
    m_events->attach(nullptr);
    m_timeline->attach(nullptr);
    m_audit->attach(nullptr);
    subscribeShown();
}

QPointer<ScopedFeed> EventsModel::attach(LiveTable &table, const char *collection)
{
    auto feed = std::make_unique<ScopedFeed>(m_client->subscribe(collection));
    QPointer<ScopedFeed> attached = feed.get();
    feed->setScope(m_scope);
    table.attach(std::move(feed));
    return attached;
}

/// A failed subscription is retried when its table is shown again.
void EventsModel::subscribeShown()
{
    const LiveTable::Phase phase = isAudit() ? m_audit->phase() : m_events->phase();
    const bool isDue = phase == LiveTable::Idle || phase == LiveTable::Failed;
    if (m_client == nullptr || m_shown.isEmpty() || !isDue)
        return;
    if (isAudit()) {
        m_auditFeed = attach(*m_audit, api::kAudit.name);
        return;
    }
    m_eventFeed = attach(*m_events, api::kEvents.name);
    m_timeline->attach(m_client->subscribe(api::kEvents.name));
}

void EventsModel::rebuildLanes()
{
    if (session() == nullptr || m_shown.isEmpty() || isAudit())
        return;
    const QStringList severities = m_scope.value(QStringLiteral("severity")).toStringList();
    const QMetaEnum names = QMetaEnum::fromType<ClusterEvent::Severity>();
    QSet<QString> shown;
    for (int row = 0; row < m_timeline->count(); ++row) {
        const ClusterEvent &event = *m_timeline->find(m_timeline->keyAt(row));
        if (severities.isEmpty() || severities.contains(names.valueToKey(int(event.severity))))
            shown.insert(event.id);
    }
    std::vector<const ClusterEvent *> events;
    m_timeline->forEach([&events](const ClusterEvent &event) { events.push_back(&event); });
    QStringList nodes;
    session()->nodes()->forEach([&nodes](const Node &node) { nodes.append(node.name); });
    m_lanes = buildEventLanes(std::move(events), shown, nodes);
    Q_EMIT lanesChanged();
}

double EventsModel::now() const
{
    return session() == nullptr ? 0 : double(session()->staleness()->clock().wallUs()) / 1000;
}

QStringList EventsModel::valuesOf(const QString &field) const
{
    const ScopedFeed *const feed = isAudit() ? m_auditFeed : m_eventFeed;
    return feed == nullptr ? QStringList() : feed->valuesOf(field);
}

QVariantMap EventsModel::summaryOf(const QString &id) const
{
    const ClusterEvent *const event = m_timeline->find(id);
    if (event == nullptr)
        return {};
    return {
        {"time", event->time.toMSecsSinceEpoch()},
        {"tone", int(logTone(*event))},
        {"message", plainMessageOf(*event)}};
}

QVariantMap EventsModel::linkOf(const QString &id) const
{
    ObjectLink link;
    if (const AuditRecord *const record = isAudit() ? m_audit->find(id) : nullptr)
        link = models::linkOf(*record);
    else if (const ClusterEvent *const event = m_timeline->find(id))
        link = models::linkOf(*event);
    return {{"kind", link.kind}, {"key", link.key}, {"node", link.node}};
}

QVariantMap EventsModel::parseTime(const QString &text) const
{
    const auto us = logs::parseLogTime(text, qint64(now()) * 1000);
    return us ? QVariantMap{{"time", *us / 1000}} : QVariantMap{{"error", us.error().text()}};
}

void EventsModel::exportTo(const QUrl &file)
{
    const QString path = file.toLocalFile();
    QStringList fields;
    if (path.endsWith(u".csv", Qt::CaseInsensitive))
        fields =
            isAudit()
                ? QStringList{"time",    "caller", "protocol", "node",  "action",     "target",
                              "details", "result", "error",    "count", "certificate"}
                : QStringList{"time", "severity", "kind", "subject", "node", "message", "count"};
    const QByteArray text =
        isAudit() ? exportedRows(*m_audit, fields) : exportedRows(*m_events, fields);
    if (const auto saved = replaceFile(path, text, 0600); !saved) {
        Q_EMIT failed(tr("Cannot write %1").arg(path), saved.error().cause->text());
        return;
    }
    const int count = isAudit() ? m_audit->count() : m_events->count();
    Q_EMIT done(
        count == 1 ? tr("Exported 1 row to %1").arg(path)
                   : tr("Exported %1 rows to %2").arg(QString::number(count), path));
}

} // namespace qd::models
