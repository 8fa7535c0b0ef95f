// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

/// The commands of quarterdeck-update, which also runs under each command's own name. They get the
/// arguments after the name, and return the exit status. A QCoreApplication exists.
namespace qd::update::tools {

int runCalicoctl(const QStringList &arguments);
int runCgpt(const QStringList &arguments);
int runReleaseTool(const QStringList &arguments);
int runUpdateEngineClient(const QStringList &arguments);
int runLocksmithctl(const QStringList &arguments);

} // namespace qd::update::tools
