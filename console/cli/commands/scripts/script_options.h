// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/cli/core/line_editor.h"
#include "console/scripting/script_supervisor.h"

/// What `qdctl run` and `qdctl repl` share. Defined in run.cpp.
namespace qd::cli {

/// --seconds, --memory, --dry-run and --read-only.
QList<Option> scriptOptions();

/// A supervisor that applies those options and prints the script's output. `run` owns it.
scripting::ScriptSupervisor *makeScriptSupervisor(Invocation &run, LineEditor *editor = nullptr);

} // namespace qd::cli
