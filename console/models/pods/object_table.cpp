// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/object_table.h"

#include "console/models/common/node_rows.h"

namespace qd::models {
namespace {

template <QString ObjectRow::*Field>
QString objectCell(const ObjectRow &row)
{
    return row.*Field;
}

std::vector<Column<ObjectRow>> objectColumns()
{
    return {
        {objectCell<&ObjectRow::state>},
        {objectCell<&ObjectRow::name>,
         [](const ObjectRow &a, const ObjectRow &b) { return a.name.compare(b.name); }},
        {objectCell<&ObjectRow::kind>},
        {objectCell<&ObjectRow::ns>},
        {objectCell<&ObjectRow::ready>, nullptr, false},
        {[](const ObjectRow &row) { return QString::number(row.restarts); },
         compareBy<&ObjectRow::restarts, ObjectRow>, false},
        {objectCell<&ObjectRow::node>},
        {objectCell<&ObjectRow::address>},
        {objectCell<&ObjectRow::contents>},
        createdColumn<ObjectRow>()};
}

} // namespace

ObjectTable::ObjectTable(QObject *parent)
    : LiveTableModel(&ObjectRow::key, QLatin1String("key"), objectColumns(), parent)
{
    sortBy(Name, false);
}

} // namespace qd::models
