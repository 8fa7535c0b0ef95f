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

template <int Cell>
Column<ObjectRow> serverColumn()
{
    return {
        [](const ObjectRow &row) { return row.cells.value(Cell); },
        [](const ObjectRow &a, const ObjectRow &b) {
            return compareServerCells(a.cells.value(Cell), b.cells.value(Cell));
        }};
}

template <int... Cells>
std::vector<Column<ObjectRow>> objectColumns(std::integer_sequence<int, Cells...> /*cells*/)
{
    return {
        {fieldText<&ObjectRow::state>},
        {fieldText<&ObjectRow::name>,
         [](const ObjectRow &a, const ObjectRow &b) { return a.name.compare(b.name); }},
        {fieldText<&ObjectRow::kind>},
        {fieldText<&ObjectRow::ns>},
        {fieldText<&ObjectRow::ready>, nullptr, false},
        {[](const ObjectRow &row) { return QString::number(row.restarts); },
         compareBy<&ObjectRow::restarts, ObjectRow>, false},
        {fieldText<&ObjectRow::node>},
        {fieldText<&ObjectRow::address>},
        {fieldText<&ObjectRow::contents>},
        ageColumn<&ObjectRow::created, ObjectRow>(),
        serverColumn<Cells>()...};
}

} // namespace

ObjectTable::ObjectTable(QObject *parent)
    : LiveTableModel(
          &ObjectRow::key, QLatin1String("key"),
          objectColumns(std::make_integer_sequence<int, kMaxCells>()), parent)
{
    sortBy(Name, false);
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
