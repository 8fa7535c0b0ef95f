// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/scripting/script_supervisor.h"
#include "shared/os/line_editor/line_editor.h"

/// What `qdctl run` and `qdctl repl` share.
namespace qd::cli {

/// The command line of quarterdeck-script.
Applet scriptHostApplet();

/// --allow-net, --allow-read, --allow-write and --allow-env.
QList<Option> permissionOptions();
/// What those options grant. Relative directories become absolute; none has to exist.
Result<scripting::Permissions> permissionsOf(const Values &values);

/// --seconds, --memory, --dry-run, --read-only and the permissions.
QList<Option> scriptOptions();

/// A supervisor that applies those options and prints the script's output. `run` owns it.
scripting::ScriptSupervisor *makeScriptSupervisor(
    Invocation &run, const scripting::Permissions &permissions, os::LineEditor *editor = nullptr);

} // namespace qd::cli
