// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"
#include "console/cli/core/arguments.h"
#include "console/client/logs/journal_lists.h"
#include "console/client/logs/log_text.h"
#include "shared/base/result.h"
#include "shared/protocol/model/journal_query.h"

/// journalctl's command line as a query, and as the form in which its answer is printed.
namespace qd::cli {

QList<Option> journalOptions();

/// What --rotate and the --vacuum-... options ask for; nothing without them. Error: code::badInput.
Result<std::optional<logs::Vacuum>> journalVacuum(const Values &values);

/// Errors: code::badInput with a sentence.
Result<JournalQuery> journalQuery(const Values &values, qint64 nowUs);
Result<logs::LogTextOptions> journalForm(const Values &values, bool json, bool isTerminal);

} // namespace qd::cli
