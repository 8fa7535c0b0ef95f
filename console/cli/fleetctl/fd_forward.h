// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/commands.h"

namespace qd::fleetctl {

/// The far end of a tunnel: standard input goes to a socket of this machine, and what comes from
/// there to standard output, until the socket ends. The exit status.
int forwardToSocket(const QStringList &words, const Streams &streams);

} // namespace qd::fleetctl
