// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"

#include <QLocale>

/// Helpers for tables whose rows have the fields `node`, `nodeName` and `stale`.
namespace qd::models {

/// Orders rows by a number or a time.
template <auto Field, class Row>
int compareBy(const Row &a, const Row &b)
{
    return a.*Field < b.*Field ? -1 : b.*Field < a.*Field ? 1 : 0;
}

template <class Row>
QString nodeLabel(const Row &row)
{
    return row.nodeName.isEmpty() ? row.node.left(8) : row.nodeName;
}

/// How long ago the row's `created` was. Ascending order has the newest row first.
template <class Row>
Column<Row> createdColumn()
{
    return {
        [](const Row &row) { return ageText(row.created, QDateTime::currentDateTimeUtc()); },
        [](const Row &a, const Row &b) { return compareBy<&Row::created>(b, a); }, false};
}

inline QString byteCountText(qint64 bytes)
{
    return QLocale::c().formattedDataSize(bytes, 1);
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
