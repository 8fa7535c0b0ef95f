// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

/// Lexical analysis of REPL input. It does not parse: the engine reports syntax errors.
namespace qd::scripting {

inline constexpr qsizetype kMaxReplInputBytes = 1 << 20;

/// False if the input needs another line: it ends inside brackets, a template or a comment, or
/// after an operator or the head of an `if` or a loop.
bool isCompleteInput(const QString &text);

/// Whether the text has this identifier or keyword outside of literals and comments.
bool containsWord(const QString &text, const QString &word);

/// The tokens, each between spaces. Comments are left out, and a literal is only its first
/// character.
QString outline(const QString &text);

/// Each input has a scope of its own, so that it can redeclare a name.
/// Returns a one-line statement to put before `text`. It passes accessors for every identifier to
/// repl_support.js, which keeps those that `text` declares.
QString declarationPrefix(const QString &text);

} // namespace qd::scripting
