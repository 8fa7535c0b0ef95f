// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

/// Virtual time for several processes in one thread. It replaces Qt's timers and thread pools, the
/// system's clocks, and SystemRandom.
namespace qd::opsim {

/// A timer or a posted event belongs to the process that created it. Those of a dead process never
/// run, and its objects are never destroyed, as after SIGKILL.
struct Process {
    int node = -1; ///< -1: outside the cluster
    bool isAlive = true;
    qint64 pausedUntilMs = 0;
    qint64 clockErrorMs = 0; ///< of its wall clock
};

/// Call it before QCoreApplication is constructed.
void installEventLoop();
/// The users, the network and the checks.
Process &outside();
Process &currentProcess();
qint64 nowMs();
/// The only way to run code in another process. Calls for the same time keep their order.
void after(qint64 delayMs, Process &process, std::function<void()> call);
/// Runs everything that is due within this time.
void advance(qint64 ms);

void reseed(quint64 seed);
/// Both bounds are included.
int between(int low, int high);
inline bool oneIn(int count)
{
    return between(1, count) == 1;
}
inline Pause sleepBetween(int lowMs, int highMs)
{
    return sleepFor(std::chrono::milliseconds(between(lowMs, highMs)));
}

inline bool g_isTracing = false;
void trace(const QString &text);
/// Ends the run as a failure.
[[noreturn]] void violated(const QString &what);

} // namespace qd::opsim
