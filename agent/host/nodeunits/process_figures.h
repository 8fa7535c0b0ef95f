// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>
#include <optional>

/// What the kernel tells of one process (proc(5)).
namespace qd::nodeunits {

struct ProcessFigures {
    qint32 parent = 0;
    QString name;
    QString user;
    QString state;
    qint32 threads = 0;
    qint64 cpuMs = 0;
    qint64 memory = 0;     ///< resident, in bytes
    qint64 begun = 0;      ///< in the kernel's ticks: tells a number that is used again
    qint64 readBytes = -1; ///< from disks; -1: the agent may not know
    qint64 writtenBytes = -1;
};

/// From the text of /proc/PID/stat; nothing when it is none. Pure.
std::optional<ProcessFigures> figuresFrom(const QByteArray &stat, qint64 tickMs, qint64 pageBytes);

/// Nothing when there is no such process (any more).
std::optional<ProcessFigures> readFigures(quint32 pid);

} // namespace qd::nodeunits
