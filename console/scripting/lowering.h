// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJSEngine>

/// Translates current JavaScript and TypeScript to the engine's ES2016, with esbuild. The result, a
/// bundle, calls `__runtime.main` (runtime.js) and ends with its source map. Automations store
/// bundles, so later releases must keep that call.
namespace qd::scripting {

struct Source {
    QString text;
    QString name;      ///< what errors call it; its suffix selects TypeScript
    QString directory; ///< where its imports start; empty: the directory in `name`
};

bool hasEsbuild();
/// What to add to a syntax error if esbuild is missing.
QString esbuildHint();
bool isBundle(const QString &text);

/// The error with which the engine rejects a script, or undefined. Runs nothing, but declares the
/// script's functions and variables.
QJSValue syntaxErrorOf(QJSEngine &engine, const QString &text);
/// Whether the engine could accept the text and misread it: `f<T>(x)` or `await (x)`.
bool isModern(const Source &source);

/// Both block. Errors in the text have the form "FILE:LINE: SyntaxError: ...".
Result<QString> lowerScript(const Source &source);
/// The bundle keeps the input's declarations, and its value is that of the last expression.
Result<QString> lowerReplInput(const Source &source);

} // namespace qd::scripting
