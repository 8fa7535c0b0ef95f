// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"

/// Helpers for tables whose rows have the fields `node`, `nodeName` and `stale`.
namespace qd::models {

template <class Row>
QString nodeLabel(const Row &row)
{
    return row.nodeName.isEmpty() ? row.node.left(8) : row.nodeName;
}

template <class Row>
class NodeRowTable : public LiveTableModel<Row> {
public:
    using LiveTableModel<Row>::LiveTableModel;

    /// Whether the agent or the console knows that the row may be out of date.
    bool isLastKnown(const Row &row) const { return row.stale || this->isStale(row); }
    template <class Predicate>
    int countIf(Predicate matches) const
    {
        int count = 0;
        this->forEach([&](const Row &row) { count += matches(row) ? 1 : 0; });
        return count;
    }
    /// The number of rows that the agent has marked as stale.
    int unreachableCount() const
    {
        return countIf([](const Row &row) { return row.stale; });
    }

protected:
    QString reporterOf(const Row &row) const override { return row.node; }
};

} // namespace qd::models

// moc cannot see through the template, which has no meta-object of its own.
#ifdef Q_MOC_RUN
#define QD_NODE_ROW_TABLE(Row) qd::models::LiveTable
#else
#define QD_NODE_ROW_TABLE(Row) NodeRowTable<Row>
#endif
