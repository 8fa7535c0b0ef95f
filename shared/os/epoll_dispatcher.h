// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::os {

/// Gives the main thread an event loop whose cost per wakeup does not grow with the number of
/// sockets and timers. Qt's own polls every socket and keeps the timers in a sorted list.
///
/// Call it before QCoreApplication is constructed. A child process must not use the event loop
/// between fork() and exec(). False if the kernel refuses: Qt then uses its own.
bool installEpollDispatcher();

} // namespace qd::os
