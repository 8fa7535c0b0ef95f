// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/client/api/workload_streams.h"

/// The options and the output that several container commands have in common.
namespace qd::cli {

Argument containerArgument(Argument::Count count = Argument::Count::One);
/// --node, for a command that names an existing container.
Option containerNodeOption();
Option environmentOption();
Option containerUserOption();

/// The values of --env. A bare NAME takes its value from this process.
Result<QStringList> environmentOf(const Values &values);
/// "512m" or "1.5g": bytes, with Docker's binary suffixes.
Result<qint64> parseMemorySize(const QString &text);
/// "1.5": 1500.
Result<qint64> parseMillicores(const QString &text);

/// Copies the stream's output to stdout and stderr. With `isTerminal`, it is not filtered.
void printContainerOutput(
    Invocation &run, session::ContainerStream &stream, bool isTerminal = false);
/// Ends the command if stdout could not be written: quietly for a closed pipe, as SIGPIPE does.
void finishIfOutputFailed(Invocation &run);
/// Ends the command with the exit status of a process in a container.
void finishWithExitCode(Invocation &run, const Result<std::optional<int>> &exitCode);

} // namespace qd::cli
