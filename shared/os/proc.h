// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>
#include <optional>
#include <sys/types.h>

/// Reads /proc. A process may exit at any moment; the results are then empty.
namespace qd {

/// Fields of /proc/PID/stat; see proc(5).
struct ProcStat {
    QByteArray name;
    char state = '?';
    pid_t parent = 0;
    pid_t processGroup = 0;
    pid_t session = 0;
    qint64 cpuTicks = 0; ///< user and system time
    int threads = 0;
    qint64 startTicks = 0; ///< since boot
    qint64 residentPages = 0;
};

std::optional<ProcStat> parseProcStat(const QByteArray &line);
std::optional<ProcStat> procStat(pid_t pid);

/// The first `maxBytes` of /proc/PID/NAME.
QByteArray procFile(pid_t pid, const char *name, qsizetype maxBytes = 1 << 20);
/// Every visible process, in no particular order.
QList<pid_t> allProcesses();
/// The kernel's boot ID, with dashes.
QByteArray kernelBootId();

/// The words after `label` on the first line that starts with it; empty if there is no such line.
/// The label includes its separator: "MemTotal:", "usage_usec ".
QByteArrayList wordsAfter(const QByteArray &text, const QByteArray &label);
/// The first of these words; -1 if it is missing, negative or not a number.
qint64 numberAfter(const QByteArray &text, const QByteArray &label = {});

} // namespace qd
