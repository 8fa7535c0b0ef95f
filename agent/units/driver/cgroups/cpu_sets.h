// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QList>
#include <QString>

namespace qd::units {

/// The processors and memory nodes of groups in version 1 of control groups (AllowedCPUs= ...). The
/// kernel lets nobody into a group that has none, and no group have what the one above it has not:
/// a group gets those that it asks for as far as it may, or else all of the group above.
class CpuSets {
public:
    /// Gives a new group what it needs to be entered.
    void fill(const QString &folder);
    /// `file`: "cpuset.cpus" or "cpuset.mems"; `asked`: none: all. What is below follows. 0, or an
    /// error's number.
    int limit(const QString &folder, const QString &file, const QList<int> &asked);
    void forget(const QString &folder);

private:
    QList<int> filled(const QString &folder, const QString &file);
    QList<int> among(const QString &folder, const QString &file, const QList<int> &above) const;
    int spread(const QString &folder, const QString &file, const QList<int> &above);

    QHash<QString, QList<int>> m_asked; ///< by the file's path
};

} // namespace qd::units
