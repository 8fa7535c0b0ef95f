// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::scripting {

/// One self-contained script from a .js, .mjs or .ts file: lowered, with its imports and an inline
/// source map. ScriptSupervisor::startText() runs it without esbuild. A script that the engine
/// runs as it is comes back unchanged. A syntax error names the file and line. Blocks.
Result<QString> bundleScript(const QString &file);

} // namespace qd::scripting
