// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <optional>

namespace qd::backup {

/// What a process has done since it started.
struct ProcessWork {
    qint64 bytes = 0; ///< read and written, through files, pipes and sockets
    qint64 cpuTicks = 0;

    /// From its files `io` and `stat` in /proc. Empty if the kernel does not count I/O.
    static std::optional<ProcessWork> parse(const QByteArray &io, const QByteArray &stat);
};

/// Decides whether restic waits for a target that will not respond. restic has no such deadline,
/// and its own progress counts what it has read, not what the target has taken. Pure.
class StallWatch {
public:
    /// Below 5 minutes, at which restic renews its lock, and from 0.17 on repeats a stuck upload.
    static constexpr qint64 kMaxStallMs = 180'000;
    /// Timers and garbage collection alone stay below both of these.
    static constexpr qint64 kMinBytes = 64 << 10;
    static constexpr qint64 kMinCpuTicks = 500;

    /// Work that is unknown counts as progress.
    bool isStalled(const std::optional<ProcessWork> &work, qint64 runningMs);

private:
    ProcessWork m_lastProgress;
    qint64 m_lastProgressMs = 0;
};

} // namespace qd::backup
