// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/options/gnu_parser.h"

#include <functional>

namespace qd::update::tools {

struct VerbArguments {
    QMap<QString, QStringList> options;
    QStringList operands;

    bool has(const QString &name) const { return options.contains(name); }
    QString text(const QString &name) const { return options.value(name).value(0); }
    /// Error: code::badInput.
    Result<int> number(const QString &name, int minimum, int maximum) const;
};

/// A subcommand with GNU-style options.
struct Verb {
    QString name;
    QString usage; ///< what follows the name
    QList<options::Spec> options;
    QStringList requiredOptions;
    qsizetype minOperands = 0;
    qsizetype maxOperands = 0;
    std::function<Result<void>(const VerbArguments &)> run;
};

/// Runs the verb that the first argument names. Returns 0, 1 for a failure or 2 for wrong usage.
int runVerb(const QString &program, const QList<Verb> &verbs, const QStringList &arguments);

void printLine(const QString &line);
/// Prints a line to standard error, and returns `status`.
int printFailure(const QString &message, int status = 1);

} // namespace qd::update::tools
