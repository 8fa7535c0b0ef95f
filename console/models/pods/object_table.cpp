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
    return *row.shared.*Field;
}

template <int Cell>
Column<ListedRow> serverColumn()
{
    return {
        [](const ListedRow &row) { return row.shared->cells.value(Cell); },
        [](const ListedRow &a, const ListedRow &b) {
            return compareServerCells(a.shared->cells.value(Cell), b.shared->cells.value(Cell));
        }};
}

template <int... Cells>
std::vector<Column<ListedRow>> objectColumns(std::integer_sequence<int, Cells...> /*cells*/)
{
    return {
        {sharedText<&ObjectRow::state>},
        {[](const ListedRow &row) { return row.name().toString(); },
         [](const ListedRow &a, const ListedRow &b) { return a.name().compare(b.name()); }},
        {sharedText<&ObjectRow::kind>},
        {sharedText<&ObjectRow::ns>},
        {sharedText<&ObjectRow::ready>, nullptr, false},
        {[](const ListedRow &row) { return QString::number(row.restarts); },
         compareBy<&ListedRow::restarts, ListedRow>, false},
        {fieldText<&ListedRow::node>},
        {[](const ListedRow &row) { return QString::fromStdString(row.address); }},
        {sharedText<&ObjectRow::contents>},
        ageColumn<&ListedRow::created, ListedRow>(),
        serverColumn<Cells>()...};
}

} // namespace

ListedRow ListedRow::of(const ObjectRow &row)
{
    const auto shared = std::make_shared<SharedRow>(SharedRow{row, {}, {}});
    return {row.key, shared, row.node, row.address.toStdString(), row.created, row.restarts};
}

ObjectTable::ObjectTable(QObject *parent)
    : LiveTableModel(
          &ListedRow::key, QLatin1String("key"),
          objectColumns(std::make_integer_sequence<int, kMaxCells>()), parent)
{
    sortBy(Name, false);
}

void ObjectTable::restart(bool isLoading)
{
    const QString current = currentKey();
    auto keys = isLoading ? std::make_unique<session::Subscription>() : nullptr;
    m_keys = keys.get();
    m_staged.clear();
    attach(nullptr);
    attach(std::move(keys));
    setCurrentKey(isLoading ? current : QString());
}

void ObjectTable::setRow(const ListedRow &row)
{
    if (std::exchange(m_isStagedTaken, false))
        m_staged = std::vector<ListedRow>();
    if (row.shared)
        m_staged.push_back(row);
    if (phase() == Ready && row.shared)
        Q_EMIT m_keys->changed({QCborMap{{0, qint64(m_staged.size() - 1)}}}, {});
    else if (phase() == Ready)
        Q_EMIT m_keys->changed({}, {row.key});
    else if (!row.shared)
        std::erase_if(m_staged, [&row](const ListedRow &each) { return each.key == row.key; });
}

void ObjectTable::showFirstRows(bool evenIfEmpty)
{
    if (phase() != Loading || (m_staged.empty() && !evenIfEmpty))
        return;
    QList<QCborMap> indexes;
    for (size_t index = 0; index < m_staged.size(); ++index)
        indexes.append(QCborMap{{0, qint64(index)}});
    Q_EMIT m_keys->reset(indexes);
}

QString ObjectTable::pendingKey(const QCborMap &index) const
{
    return m_staged[size_t(index.cbegin().value().toInteger())].key;
}

LiveTable::Put ObjectTable::put(const QCborMap &index, int sortColumn)
{
    m_isStagedTaken = true;
    return putRow(std::move(m_staged[size_t(index.cbegin().value().toInteger())]), sortColumn);
}

const void *ObjectTable::recordAt(Slot slot) const
{
    const auto *const row = static_cast<const ListedRow *>(LiveTableModel::recordAt(slot));
    m_record = row->shared ? expanded(*row) : ObjectRow();
    return &m_record;
}

ObjectRow ObjectTable::expanded(const ListedRow &row) const
{
    ObjectRow whole = static_cast<const ObjectRow &>(*row.shared);
    whole.key = row.key;
    whole.name = row.name().toString();
    whole.tone = shownTone(row);
    whole.node = row.node;
    whole.address = QString::fromStdString(row.address);
    whole.created = row.created;
    whole.restarts = row.restarts;
    return whole;
}

Tone::Value ObjectTable::toneOfRow(const ListedRow &row) const
{
    const auto tone = Tone::Value(row.shared->tone);
    return tone == Tone::Good && m_unreadyNodes.contains(row.node) ? Tone::Warn : tone;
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
