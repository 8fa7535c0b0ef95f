// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>
#include <sys/types.h>
#include <vector>

namespace qd::fleet {

/// Kills processes at a moment by the kernel alone: whoever set it, and they themselves, may be
/// stopped, frozen or asleep then, and do nothing more when they go on.
///
/// A process that does nothing else has a timer that kills it. With it the last writer of a pipe is
/// gone, and the kernel signals that to the pipe's readers: by SIGKILL, to those aimed at.
class KillTimer {
public:
    /// `atMs`: by CLOCK_BOOTTIME, which goes on while the machine sleeps. `pipe`: the file of the
    /// pipe. It is made, or shared with the timer of a process before this one.
    KillTimer(const QString &pipe, qint64 atMs);
    /// Kills nobody.
    ~KillTimer();
    KillTimer(const KillTimer &) = delete;
    KillTimer &operator=(const KillTimer &) = delete;

    void set(qint64 atMs);
    /// At these and what they start, instead of those before.
    void aimAt(const QList<qint32> &processes);
    /// The moment has come.
    bool isOver();

    /// Whether a timer with this pipe is set, and its moment has not come.
    static bool isSet(const QString &pipe);

private:
    QByteArray m_pipe;
    pid_t m_process = -1;
    qint64 m_atMs = 0;
    std::vector<int> m_aims;
};

} // namespace qd::fleet
