// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

/// TypeScript and imports, through esbuild. A bundle calls `__runtime.main` (host/runtime.js) and
/// ends with its source map. Automations store bundles, so later releases must keep that call.
///
/// The functions that run esbuild block. Errors in the text read "FILE:LINE: SyntaxError: ...".
namespace qd::scripting {

/// Starts a top level that may await. "});" ends it.
inline constexpr QLatin1String kMainHead(R"(__runtime.main(async function () { "use strict";)");

struct Source {
    QString text;
    QString name;      ///< what errors call it; its suffix selects TypeScript
    QString directory; ///< where its imports start; empty: the directory in `name`
};

enum class Bundling {
    None,
    Optional, ///< it calls require(), perhaps only where that exists
    Required,
};

Bundling bundlingOf(const Source &source);
bool isBundle(const QString &text);
/// Whether the text has an `await` that also parses as a name, as in `await (x)`.
bool hasAmbiguousAwait(const QString &text);

Result<QString> bundleSource(const Source &source);
/// JavaScript and its source map, from TypeScript.
Result<QString> stripTypes(const Source &source);

/// A .js, .mjs or .ts file as an automation stores it, which runs without esbuild.
Result<QString> bundleScript(const QString &file);
/// The script or bundle to run for a text, which may be a result of bundleScript().
QString runnableText(const QString &text);

} // namespace qd::scripting
