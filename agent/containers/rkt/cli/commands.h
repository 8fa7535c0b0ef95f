// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/cli/command_line.h"
#include "agent/containers/rkt/fetcher.h"

namespace qd::appc {

QList<Subcommand> runCommands();
QList<Subcommand> podCommands();
QList<Subcommand> imageCommands();
Program actoolProgram();
Program docker2aciProgram();

/// From --store-only and --no-store. Also warns about the checks that are skipped.
Result<StorePolicy> fetchPolicy(const CommandLine &line);
/// Replaces the process. `program` is a path.
tl::unexpected<Error> execute(const QString &program, const QStringList &arguments);

} // namespace qd::appc
