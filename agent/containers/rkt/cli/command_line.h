// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/common.h"

namespace qd::appc {

/// An option, or an operand if `name` is empty. The words between "--" and "---" have the name
/// "--". A switch has the value "true" or "false".
struct Word {
    QString name;
    QString value;
};

struct CommandLine {
    QList<Word> words;
    Settings settings;

    QStringList values(const QString &name) const;
    QStringList operands() const { return values({}); }
    /// The last one.
    QString value(const QString &name, const QString &fallback = {}) const;
    bool isSet(const QString &name) const { return value(name, "false") != u"false"; }
};

struct Subcommand {
    const char *name;
    /// A usage text, which also gives their number: "A B" is two, "[A]" is optional, and "A..."
    /// is any number. Options end before "COMMAND".
    const char *operands;
    const char *summary; ///< empty: not in the help
    QString options;     ///< names, separated by spaces
    Result<int> (*run)(const CommandLine &);
};

struct Program {
    const char *name;
    QString version;
    QString globalOptions;
    QList<Subcommand> commands; ///< a single one may have an empty name
};

/// Runs a command or prints the help. Returns the exit status.
int dispatch(const Program &program, const QStringList &arguments);

/// Prints aligned columns. The first row is the legend, which --no-legend leaves out.
void printTable(const CommandLine &line, QList<QStringList> rows);
/// Compact, or indented with --pretty-print.
void printManifest(const CommandLine &line, const QByteArray &manifest);
/// Fails if the file exists and --overwrite is not set. `write` creates a temporary file, which
/// then takes the place of `path`.
Result<int> createOutput(
    const CommandLine &line, const QString &path,
    const std::function<Result<void>(const QString &)> &write);

} // namespace qd::appc
