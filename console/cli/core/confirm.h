// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// False in a script.
bool wasTypedAtPrompt();

/// Asks `question` if the command was typed at a shell prompt, without --yes or --json. A script
/// is never asked, and gets true.
bool confirmAtPrompt(Invocation &run, const QString &question);

/// Prints the `losses` to stderr, except with --json, and then asks likewise if there are any.
bool confirmLosses(Invocation &run, const QStringList &losses, const QString &question);

} // namespace qd::cli
