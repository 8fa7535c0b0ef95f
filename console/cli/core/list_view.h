// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

/// --filter and --watch for all list commands. The applets themselves know nothing of either.
namespace qd::cli {

/// Adds both options to the list commands among `applets`.
QList<Applet> withListOptions(QList<Applet> applets);
bool usesListOptions(const CommandLine &line);
/// Runs the applet once or repeatedly, and filters what it prints. `client` may be null.
void runListView(Invocation &run, session::Client *client);

} // namespace qd::cli
