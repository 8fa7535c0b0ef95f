// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QString>

namespace qd {

/// A process of a node's unit. Collection `nodeProcesses`, key `id`. What is not known is -1.
struct NodeProcess {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(qint32 pid MEMBER pid)
    Q_PROPERTY(qint32 parent MEMBER parent)
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString command MEMBER command)
    Q_PROPERTY(QString user MEMBER user)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(qint32 threads MEMBER threads)
    Q_PROPERTY(double cpuPercent MEMBER cpuPercent)
    Q_PROPERTY(qint64 cpuMs MEMBER cpuMs)
    Q_PROPERTY(qint64 memory MEMBER memory)

public:
    QString id; ///< the pid as text
    qint32 pid = 0;
    qint32 parent = 0;
    QString unit;
    QString name;    ///< the kernel's, of 15 characters at most
    QString command; ///< with its arguments
    QString user;    ///< by name if it has one
    QString state;   ///< the kernel's letter: R, S, D, Z, T ...
    qint32 threads = 0;
    double cpuPercent = -1; ///< of one processor, since the sample before
    qint64 cpuMs = 0;       ///< since it began
    qint64 memory = 0;      ///< resident, in bytes

    bool operator==(const NodeProcess &) const = default;
};

/// What a unit uses. Collection `nodeUse`, key `name`; each row is new with each sample. What is
/// not known is -1.
struct UnitUse {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QDateTime at MEMBER at)
    Q_PROPERTY(double cpuPercent MEMBER cpuPercent)
    Q_PROPERTY(qint64 cpuMs MEMBER cpuMs)
    Q_PROPERTY(qint64 memory MEMBER memory)
    Q_PROPERTY(qint64 tasks MEMBER tasks)
    Q_PROPERTY(double readRate MEMBER readRate)
    Q_PROPERTY(double writeRate MEMBER writeRate)
    Q_PROPERTY(bool byGroup MEMBER byGroup)

public:
    QString name;
    QDateTime at;
    double cpuPercent = -1; ///< of one processor, since the sample before
    qint64 cpuMs = -1;      ///< since it began
    qint64 memory = -1;     ///< bytes
    qint64 tasks = -1;      ///< threads count
    double readRate = -1;   ///< bytes a second, from disks
    double writeRate = -1;
    /// Memory and time are those of its control group; else the sum over its processes, in which
    /// shared memory counts more than once.
    bool byGroup = false;

    bool operator==(const UnitUse &) const = default;
};

} // namespace qd
