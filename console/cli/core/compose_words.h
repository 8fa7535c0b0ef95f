// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/arguments.h"

/// What the parser knows of `docker compose`, whose command lines people copy from instructions.
namespace qd::cli {

/// The values of --profile that name no cluster.
inline constexpr const char *kComposeProfiles = "compose profiles";

/// Adds kComposeProfiles to `values`, and returns the cluster's profile, which may be empty.
QString takeComposeProfiles(Values &values);
/// The options that select a project. They may also precede the command.
QList<Option> composeProjectOptions();
/// Docker's options that only style its output. They are accepted, and are not in the help.
QList<Option> composeIgnoredOptions();
/// Why a command or option of Docker is refused, and what to use. Empty for any other word.
/// `command` is the one that precedes `word`, if there is one.
QString composeRefusal(const QString &command, const QString &word);

} // namespace qd::cli
