// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// A unit as a file on this machine has it; it is called as its file is.
struct UnitFile {
    QString name;
    QString text;
};

/// The cluster keeps text: bytes that are none are refused, with their line.
Result<UnitFile> readUnitFile(const QString &path);

/// Has the agent check a unit file, and passes its warnings as "NAME:LINE: warning: ..." to `use`.
/// Errors are left to the request that follows; print the warnings once that has succeeded.
void findWarnings(
    Invocation &run, const UnitFile &file, std::function<void(const QStringList &)> use);
void printWarnings(Invocation &run, const QStringList &warnings);

} // namespace qd::cli
