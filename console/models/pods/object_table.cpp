// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/object_table.h"

#include "console/models/common/node_rows.h"

namespace qd::models {
namespace {

std::vector<Column<ObjectRow>> objectColumns()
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
        ageColumn<&ObjectRow::created, ObjectRow>()};
}

} // namespace

ObjectTable::ObjectTable(QObject *parent)
    : LiveTableModel(&ObjectRow::key, QLatin1String("key"), objectColumns(), parent)
{
    sortBy(Name, false);
}

} // namespace qd::models
