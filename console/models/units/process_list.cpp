// SPDX-License-Identifier: GPL-3.0-or-later
#include "process_list.h"

namespace qd::models {
namespace {

QString stateWord(const QString &letter)
{
    if (letter == QLatin1String("D"))
        return ProcessList::tr("disk sleep");
    if (letter == QLatin1String("T") || letter == QLatin1String("t"))
        return ProcessList::tr("stopped");
    return letter == QLatin1String("Z") ? ProcessList::tr("zombie") : QString();
}

} // namespace

int ProcessList::rowOf(int pid) const
{
    for (int row = 0; row < count(); ++row) {
        if (m_lines.at(row).process.pid == pid)
            return row;
    }
    return -1;
}

int ProcessList::pidAt(int row) const
{
    return row < 0 || row >= count() ? 0 : m_lines.at(row).process.pid;
}

void ProcessList::setCurrentPid(int pid)
{
    if (pid == m_currentPid)
        return;
    m_currentPid = pid;
    Q_EMIT currentChanged();
}

void ProcessList::removeGone(const QSet<qint32> &left)
{
    for (int row = count() - 1; row >= 0; --row) {
        if (left.contains(m_lines.at(row).process.pid))
            continue;
        beginRemoveRows({}, row, row);
        m_lines.removeAt(row);
        endRemoveRows();
    }
}

void ProcessList::setProcesses(const QList<NodeProcess> &processes)
{
    const QList<session::TreeProcess> lines = session::processTree(processes);
    const int before = count();
    const int rowBefore = currentRow();
    QSet<qint32> left;
    for (const session::TreeProcess &line : lines)
        left.insert(line.process.pid);
    removeGone(left);
    // What is left stands in the same order, unless a process has got another parent.
    for (int row = 0; row < int(lines.size()); ++row) {
        const qint32 pid = lines.at(row).process.pid;
        const int at = rowOf(pid);
        if (at < 0) {
            beginInsertRows({}, row, row);
            m_lines.insert(row, lines.at(row));
            endInsertRows();
        } else if (at != row) {
            beginMoveRows({}, at, at, {}, row);
            m_lines.move(at, row);
            endMoveRows();
        }
        m_lines[row] = lines.at(row);
    }
    if (!m_lines.isEmpty())
        Q_EMIT dataChanged(index(0), index(count() - 1));
    if (!left.contains(m_currentPid))
        setCurrentPid(0);
    else if (currentRow() != rowBefore)
        Q_EMIT currentChanged();
    if (count() != before)
        Q_EMIT countChanged();
}

int ProcessList::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : count();
}

QVariant ProcessList::data(const QModelIndex &index, int role) const
{
    if (!index.isValid() || index.row() >= count())
        return {};
    const session::TreeProcess &line = m_lines.at(index.row());
    const NodeProcess &process = line.process;
    switch (role) {
    case PidRole:
        return process.pid;
    case BranchRole:
        return session::branchText(line);
    case NameRole:
        return process.name;
    case CommandRole:
        return process.command;
    case UserRole:
        return process.user;
    case StateRole:
        return stateWord(process.state);
    case CpuRole:
        return process.cpuPercent;
    case MemoryRole:
        return process.memory;
    default:
        return {};
    }
}

QHash<int, QByteArray> ProcessList::roleNames() const
{
    return {{PidRole, "pid"},         {BranchRole, "branch"}, {NameRole, "name"},
            {CommandRole, "command"}, {UserRole, "user"},     {StateRole, "stateWord"},
            {CpuRole, "cpu"},         {MemoryRole, "memory"}};
}

} // namespace qd::models
