// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/object_table.h"

#include "console/models/common/node_rows.h"

namespace qd::models {
namespace {

/// Numbers come first, in numeric order.
int compareServerCells(const QString &a, const QString &b)
{
    const auto rank = [](const QString &cell) {
        bool isNumber = false;
        const double number = cell.toDouble(&isNumber);
        return isNumber && qIsFinite(number) ? number : qInf();
    };
    const int order = compareValues(rank(a), rank(b));
    return order != 0 ? order : a.compare(b, Qt::CaseInsensitive);
}

template <auto Field>
QString sharedText(const ListedRow &row)
{
    return row.shared().*Field;
}

template <auto Field>
Column<ListedRow> ownColumn()
{
    return {
        [](const ListedRow &row) { return ListedRow::toText((row.*Field)()); },
        [](const ListedRow &a, const ListedRow &b) { return (a.*Field)().compare((b.*Field)()); }};
}

template <int Cell>
Column<ListedRow> serverColumn()
{
    return {
        [](const ListedRow &row) { return row.shared().cells.value(Cell); },
        [](const ListedRow &a, const ListedRow &b) {
            return compareServerCells(a.shared().cells.value(Cell), b.shared().cells.value(Cell));
        }};
}

template <auto Field>
Column<ListedRow> usageColumn()
{
    return {
        [](const ListedRow &row) {
            const QString format = Field == &RowUsage::millicores ? "%1m" : "%1 MiB";
            return row.usage().*Field < 0 ? QString() : format.arg(row.usage().*Field);
        },
        [](const ListedRow &a, const ListedRow &b) {
            return compareBy<Field>(a.usage(), b.usage());
        }};
}

/// ListedRow::appendSearchText() decides which of them a filter searches.
template <int... Cells>
std::vector<Column<ListedRow>> objectColumns(std::integer_sequence<int, Cells...> /*cells*/)
{
    return {
        {sharedText<&ObjectRow::state>},
        ownColumn<&ListedRow::name>(),
        {sharedText<&ObjectRow::kind>},
        {sharedText<&ObjectRow::ns>},
        {sharedText<&ObjectRow::ready>},
        {[](const ListedRow &row) { return QString::number(row.restarts()); },
         [](const ListedRow &a, const ListedRow &b) {
             return compareValues(a.restarts(), b.restarts());
         }},
        ownColumn<&ListedRow::node>(),
        ownColumn<&ListedRow::address>(),
        {sharedText<&ObjectRow::contents>},
        {[](const ListedRow &row) {
             return ageText(row.created(), QDateTime::currentDateTimeUtc());
         },
         [](const ListedRow &a, const ListedRow &b) {
             return compareValues(b.created(), a.created());
         }},
        serverColumn<Cells>()...,
        usageColumn<&RowUsage::millicores>(),
        usageColumn<&RowUsage::memoryMiB>()};
}

} // namespace

ObjectTable::ObjectTable(QObject *parent)
    : LiveTableModel(
          nullptr, {}, objectColumns(std::make_integer_sequence<int, kMaxCells>()), parent)
{
    sortBy(Name, false);
}

void ObjectTable::restart(bool isLoading)
{
    const QString current = currentKey();
    auto keys = isLoading ? std::make_unique<session::Subscription>() : nullptr;
    m_loading = keys.get();
    m_staged.clear();
    m_removed.clear();
    attach(nullptr);
    attach(std::move(keys));
    setCurrentKey(isLoading ? current : QString());
}

void ObjectTable::setRow(const ListedRow &row)
{
    m_staged.push_back(row);
    if (phase() == Ready)
        scheduleFrame();
}

void ObjectTable::removeKey(const QString &key)
{
    m_removed.insert(key, m_staged.size());
    if (phase() == Ready)
        scheduleFrame();
}

void ObjectTable::setUsage(const QHash<QString, RowUsage> &byKey)
{
    if (std::exchange(m_usage, byKey) == byKey)
        return;
    QSet<QString> staged;
    for (const ListedRow &row : m_staged)
        staged.insert(row.key());
    forEach([&](const ListedRow &row) {
        const QString key = row.key();
        if (row.usage() != byKey.value(key) && !staged.contains(key) && !m_removed.contains(key))
            setRow(row);
    });
}

void ObjectTable::showFirstRows(bool evenIfEmpty)
{
    if (!m_loading || (m_staged.empty() && !evenIfEmpty))
        return;
    Q_EMIT std::exchange(m_loading, nullptr)->reset({});
}

LiveTable::Staged ObjectTable::takeStaged(int sortColumn)
{
    Staged changes;
    if (m_loading)
        return changes;
    std::vector<ListedRow> rows = std::exchange(m_staged, {});
    QHash<QString, size_t> removed = std::exchange(m_removed, {});
    std::vector<bool> isStored(size_t(slotCount()) + rows.size());
    for (size_t index = 0; index < rows.size(); ++index) {
        const auto removal = removed.isEmpty() ? removed.end() : removed.find(rows[index].key());
        if (removal != removed.end() && index < *removal)
            continue;
        if (removal != removed.end())
            removed.erase(removal);
        const RowUsage usage = m_usage.isEmpty() ? RowUsage() : m_usage.value(rows[index].key());
        if (usage != rows[index].usage())
            rows[index] = rows[index].withUsage(usage);
        const Put done = putRow(std::move(rows[index]), sortColumn);
        if (!isStored[size_t(done.slot)])
            changes.stored.push_back(done);
        else if (done.sortFieldChanged)
            std::ranges::find(changes.stored, done.slot, &Put::slot)->sortFieldChanged = true;
        isStored[size_t(done.slot)] = true;
    }
    for (auto key = removed.keyBegin(); key != removed.keyEnd(); ++key) {
        if (const Slot slot = slotOf(*key); slot >= 0)
            changes.removed.push_back(slot);
    }
    return changes;
}

const void *ObjectTable::recordAt(Slot slot) const
{
    const auto *const row = static_cast<const ListedRow *>(LiveTableModel::recordAt(slot));
    m_record = row->isNull() ? ObjectRow() : expanded(*row);
    return &m_record;
}

ObjectRow ObjectTable::expanded(const ListedRow &row) const
{
    ObjectRow whole = static_cast<const ObjectRow &>(row.shared());
    whole.key = row.key();
    whole.name = ListedRow::toText(row.name());
    whole.tone = shownTone(row);
    whole.node = ListedRow::toText(row.node());
    whole.address = ListedRow::toText(row.address());
    whole.created = row.created();
    whole.restarts = row.restarts();
    return whole;
}

Tone::Value ObjectTable::toneOfRow(const ListedRow &row) const
{
    const auto tone = Tone::Value(row.shared().tone);
    const bool isOnUnreadyNode =
        !m_unreadyNodes.isEmpty() && m_unreadyNodes.contains(ListedRow::toText(row.node()));
    return tone == Tone::Good && isOnUnreadyNode ? Tone::Warn : tone;
}

QString ObjectTable::reporterOf(const ListedRow &row) const
{
    return m_nodeIds.value(ListedRow::toText(row.node()));
}

void ObjectTable::setServerColumns(const QJsonArray &definitions)
{
    // The table has its own columns for these, and its age keeps counting.
    static const QStringList own{"Age", "Created At"};
    QVariantList columns;
    m_repeatedColumns.clear();
    for (int cell = 0; cell < std::min<qsizetype>(definitions.size(), kMaxCells); ++cell) {
        const QJsonObject definition = definitions.at(cell).toObject();
        const QString title = kube::stringAt(definition, "name");
        const QString type = kube::stringAt(definition, "type");
        const bool isName =
            title == u"Name" && (cell == 0 || kube::stringAt(definition, "format") == u"name");
        if (isName || own.contains(title, Qt::CaseInsensitive))
            m_repeatedColumns.append(FirstCell + cell);
        else
            columns.append(QVariantMap{
                {"title", title},
                {"column", FirstCell + cell},
                {"numeric", type == u"integer" || type == u"number"},
                {"wide", kube::integerAt(definition, "priority") > 0}});
    }
    if (std::exchange(m_serverColumns, columns) == columns)
        return;
    forgetColumnTitles(FirstCell);
    Q_EMIT serverColumnsChanged();
}

/// A screen reader reads every cell, so a row of a Table omits those that are never shown.
QStringList ObjectTable::cells(Slot slot) const
{
    QStringList texts = LiveTableModel::cells(slot);
    if (static_cast<const ObjectRow *>(recordAt(slot))->cells.isEmpty())
        return texts;
    if (texts[State] == texts[Kind])
        texts[State].clear();
    for (const int column :
         m_repeatedColumns + QList<int>{Kind, ReadyCount, Restarts, NodeName, Address, Contents})
        texts[column].clear();
    return texts;
}

QVariantList ObjectTable::serverFields(const QString &key) const
{
    const QStringList texts = cellsOf(key);
    QVariantList fields;
    for (const QVariant &entry : m_serverColumns) {
        const QVariantMap column = entry.toMap();
        fields.append(QVariantMap{
            {"label", column["title"]}, {"value", texts.value(column["column"].toInt())}});
    }
    return fields;
}

} // namespace qd::models
