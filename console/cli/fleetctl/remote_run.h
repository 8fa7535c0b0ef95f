// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/connection.h"

namespace qd::fleetctl {

/// As one word of a command line for a shell.
QString shellWord(const QString &text);

enum class RemoteOutput {
    Session, ///< may control the terminal, as with ssh
    Text,    ///< is escaped on a terminal
};

/// Runs a command at the far side, or a shell if it is empty, with this program's own streams, and
/// waits for its end: its exit status.
Result<int> runRemotely(
    ssh::Connection &connection, const QString &command, bool lendsAgent,
    RemoteOutput output = RemoteOutput::Session);

/// Runs a local command whose output is RemoteOutput::Text. Returns a negative status if it could
/// not be started or was killed.
int runLocally(const QStringList &words);

} // namespace qd::fleetctl
