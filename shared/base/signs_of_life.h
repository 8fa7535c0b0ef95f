// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd {

/// A machine that has died, or was cut off, says nothing: left to itself the kernel asks it after
/// two hours whether it is there. With this an idle TCP connection ends after so many seconds
/// without a sign of life, 6 at least. Other sockets stay as they are.
void askForSignsOfLife(int socket, int seconds);

/// Also when what was sent is not taken in that time. The kernel would send it again for a quarter
/// of an hour, at longer and longer intervals, and so find a machine that is back minutes late.
void endWhenSilent(int socket, int seconds);

/// Whether the peer's kernel has acknowledged anything on this TCP connection in the last `ms`.
bool wasAcknowledgedWithin(int socket, unsigned ms);

} // namespace qd
