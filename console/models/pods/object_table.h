// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "console/models/pods/listed_row.h"

namespace qd::models {

/// The Kubernetes objects of one section of the Kubernetes view.
class ObjectTable : public QD_LIVE_TABLE(ListedRow) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("created by PodsModel")
    Q_PROPERTY(int problemCount READ problemCount NOTIFY applied)
    /// The server's columns other than the name and age: {title, column, numeric, wide}.
    Q_PROPERTY(QVariantList serverColumns MEMBER m_serverColumns NOTIFY serverColumnsChanged)
public:
    static constexpr int kMaxCells = 16;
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
        FirstCell,
        Cpu = FirstCell + kMaxCells,
        Memory
    };
    Q_ENUM(Columns)

    explicit ObjectTable(QObject *parent = nullptr);

    /// Removes all rows. The table is then Loading until showFirstRows(), or Idle.
    void restart(bool isLoading);
    /// These take effect with the next frame.
    void setRow(const ListedRow &row);
    void removeKey(const QString &key);
    void setUsage(const QHash<QString, RowUsage> &byKey);
    void showFirstRows(bool evenIfEmpty);
    ObjectRow expanded(const ListedRow &row) const;
    /// Pods on these nodes are not ready, whatever their containers last reported.
    QSet<QString> &unreadyNodes() { return m_unreadyNodes; }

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
    Staged takeStaged(int sortColumn) override;
    const QMetaObject &recordType() const override { return ObjectRow::staticMetaObject; }
    /// Valid until the next call.
    const void *recordAt(Slot slot) const override;
    Tone::Value toneOfRow(const ListedRow &row) const override;
    QString reporterOf(const ListedRow &row) const override;

private:
    session::Subscription *m_loading = nullptr; ///< its reset ends the loading; the base owns it
    std::vector<ListedRow> m_staged;
    QHash<QString, size_t> m_removed; ///< by key: how many rows were staged before its removal
    mutable ObjectRow m_record;
    QSet<QString> m_unreadyNodes;
    QHash<QString, QString> m_nodeIds;
    QHash<QString, RowUsage> m_usage;
    QVariantList m_serverColumns;
    QList<int> m_repeatedColumns; ///< the server's name and age
};

} // namespace qd::models
