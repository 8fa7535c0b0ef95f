// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"

#include <QJsonArray>

/// Decides what can follow a partial command line. Pure: the caller runs the query.
namespace qd::cli {

struct ShellWords {
    QStringList words; ///< unquoted; the last one is being typed and may be empty
    bool isQuoteOpen = false;
};
/// Removes quotes and backslashes. Nothing is expanded.
ShellWords splitShellLine(const QString &line);

struct Completion {
    QString current;   ///< the word being typed
    QStringList words; ///< candidates that are known without a query
    bool wantsFiles = false;
    QStringList query; ///< arguments of a qdctl list command that yields more candidates
    QString field;     ///< path of the name in each of its JSON items
    QString prefix;    ///< precedes each name, such as "--node=" or "pod/"

    /// The sorted candidates that start with `current`, without unprintable ones.
    QStringList candidates(const QJsonArray &items = {}) const;
};
/// `words` excludes the program name and ends with the word being typed.
Completion complete(const QStringList &words, const QList<Applet> &applets);

/// Bash inserts a candidate verbatim in place of `tail`, the end of `line` after the last word
/// break. Returns the candidates trimmed and quoted for that.
QStringList quoteForBash(const QStringList &candidates, const QString &line, const QString &tail);

} // namespace qd::cli
