// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/process_tree.h"

#include <QAbstractListModel>
#include <QSet>
#include <qqmlregistration.h>

namespace qd::models {

/// Processes as the lines of a tree. The chosen one stays so while others come and go.
class ProcessList : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int count READ count NOTIFY countChanged)
    Q_PROPERTY(int currentPid READ currentPid WRITE setCurrentPid NOTIFY currentChanged)
    Q_PROPERTY(int currentRow READ currentRow NOTIFY currentChanged)
public:
    enum Role {
        PidRole = Qt::UserRole,
        BranchRole, ///< what a drawn tree has before the line
        NameRole,
        CommandRole,
        UserRole,
        StateRole, ///< in a word; empty: it sleeps or runs, as most do
        CpuRole,   ///< percent of one processor; negative: not known yet
        MemoryRole ///< bytes
    };
    using QAbstractListModel::QAbstractListModel;

    int count() const { return int(m_lines.size()); }
    /// 0: none.
    int currentPid() const { return m_currentPid; }
    void setCurrentPid(int pid);
    int currentRow() const { return rowOf(m_currentPid); }
    Q_INVOKABLE int pidAt(int row) const;

    void setProcesses(const QList<NodeProcess> &processes);

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void countChanged();
    void currentChanged();

private:
    int rowOf(int pid) const;
    void removeGone(const QSet<qint32> &left);

    QList<session::TreeProcess> m_lines;
    int m_currentPid = 0;
};

} // namespace qd::models
