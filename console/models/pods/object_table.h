// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "console/models/pods/object_summary.h"

namespace qd::models {

/// The Kubernetes objects of one section of the Pods workspace.
class ObjectTable : public QD_LIVE_TABLE(ObjectRow) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by PodsModel")
    Q_PROPERTY(int problemCount READ problemCount NOTIFY applied)
    /// The server's columns other than the name and age: {title, column, numeric, wide}.
    Q_PROPERTY(QVariantList serverColumns MEMBER m_serverColumns NOTIFY serverColumnsChanged)
public:
    enum Columns {
        State,
        Name,
        Kind,
        Namespace,
        ReadyCount,
        Restarts,
        NodeName,
        Address,
        Contents,
        Created,
        FirstCell
    };
    Q_ENUM(Columns)
    static constexpr int kMaxCells = 16;

    explicit ObjectTable(QObject *parent = nullptr);

    int problemCount() const { return countOf(Tone::Warn) + countOf(Tone::Bad); }
    /// The machine IDs of the silent nodes, by name. Call it before setStaleness().
    void setNodeIds(const QHash<QString, QString> &ids) { m_nodeIds = ids; }
    /// Takes the columnDefinitions of a Table.
    void setServerColumns(const QJsonArray &definitions);
    /// A row's cells in those columns: {label, value}.
    QVariantList serverFields(const QString &key) const;

Q_SIGNALS:
    void serverColumnsChanged();

protected:
    QStringList cells(Slot slot) const override;
    Tone::Value toneOfRow(const ObjectRow &row) const override { return Tone::Value(row.tone); }
    QString reporterOf(const ObjectRow &row) const override { return m_nodeIds.value(row.node); }

private:
    QHash<QString, QString> m_nodeIds;
    QVariantList m_serverColumns;
    QList<int> m_repeatedColumns; ///< the server's name and age
};

} // namespace qd::models
