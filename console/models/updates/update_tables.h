// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/node_rows.h"
#include "shared/protocol/model/node_update.h"
#include "shared/protocol/model/release.h"

namespace qd::models {

/// Orders versions by their numbers, and then by their text.
int compareVersionTexts(const QString &a, const QString &b);

/// The rows of the `nodeUpdates` collection.
class NodeUpdateTable : public QD_NODE_ROW_TABLE(NodeUpdate) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by UpdatesModel")
    Q_PROPERTY(int unreachableCount READ unreachableCount NOTIFY applied)
    /// Why the selected node cannot roll back; empty if it can.
    Q_PROPERTY(QString rollbackObstacle READ rollbackObstacle NOTIFY currentChanged)

public:
    enum Columns { State, Name, Version, NewVersion, Progress, Group, Reason, LastCheck };
    Q_ENUM(Columns)

    explicit NodeUpdateTable(QObject *parent = nullptr);

    QString rollbackObstacle() const;
    static QString stateText(const NodeUpdate &row);
    /// Of the download; -1 if there is none.
    static int percent(const NodeUpdate &row);

protected:
    Tone::Value toneOfRow(const NodeUpdate &row) const override;
};

/// A collection of the update system that needs no properties of its own.
template <class Row>
class UpdateRecords : public LiveTableModel<Row> {
public:
    using LiveTableModel<Row>::LiveTableModel;

    /// The rows that pass the filter, in order, as plain values.
    QVariantList toList() const
    {
        QVariantList rows;
        for (int row = 0; row < this->count(); ++row)
            rows.append(codec::toJson(*this->find(this->keyAt(row))).toVariantMap());
        return rows;
    }

protected:
    Tone::Value toneOfRow(const Row &row) const override
    {
        if constexpr (std::is_same_v<Row, Release>)
            return row.warning.isEmpty() ? Tone::Good : Tone::Warn;
        if constexpr (std::is_same_v<Row, UpdateInstance>) {
            if (row.status == u"failed" || row.status == u"rolled-back")
                return Tone::Bad;
            // Not Good: the server knows only what the machine reported last.
            return row.status == u"idle" || row.status == u"complete" ? Tone::Neutral : Tone::Busy;
        }
        return Tone::Neutral;
    }
};

/// Version, board, channels, size, copies, age and warning.
std::vector<Column<Release>> releaseColumns();
/// Status, name, version, group, board, age, message, and a marker of machines outside the cluster.
std::vector<Column<UpdateInstance>> updateInstanceColumns();
/// The filter that hides the members of the cluster.
inline constexpr char kOtherMachinesFilter[] = "\x01";

} // namespace qd::models
