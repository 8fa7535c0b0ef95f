// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/client/api/consent.h"
#include "console/client/api/lost_sites.h"

namespace qd::cli {

/// False in a script.
bool wasTypedAtPrompt();

/// For what no command can undo. Succeeds if there are no `losses`, with --yes, or if the user
/// agrees to `question` at a shell prompt. Without a terminal, or with --json, it needs --yes.
Result<void> obtainConsent(Invocation &run, const session::Losses &losses, const QString &question);

/// Calls `next` once the user has consented to what the request would lose, or else ends the run.
void withConsent(
    Invocation &run, const QString &method, const QCborMap &request, const QString &question,
    std::function<void()> next);

/// The option --yes of a command that needs consent.
Option consentOption();

/// For what can be undone. Asks `question` if the command was typed at a shell prompt, without
/// --yes or --json. A script is never asked, and gets true.
bool confirmAtPrompt(Invocation &run, const QString &question);

/// Prints the `losses` to stderr, except with --json, and then asks likewise if there are any.
bool confirmLosses(Invocation &run, const QStringList &losses, const QString &question);

/// Passes the warnings about the sites that go down with the node to `next`.
void withSiteWarnings(
    Invocation &run, const Node &node, session::Departure departure,
    std::function<void(const QStringList &)> next);

} // namespace qd::cli
