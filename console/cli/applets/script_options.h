// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/invocation.h"
#include "console/scripting/script_supervisor.h"

/// What `qdctl run` and `qdctl repl` share. Defined in run.cpp.
namespace qd::cli {

/// --seconds, --memory and --dry-run.
QList<Option> scriptOptions();

/// A supervisor that applies those options and prints the script's output. `run` owns it.
scripting::ScriptSupervisor *makeScriptSupervisor(Invocation &run);

} // namespace qd::cli
