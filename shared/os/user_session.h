// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QProcessEnvironment>

/// What a program can expect of the shell or desktop that has started it.
namespace qd::os {

/// This process's variables. Windows' shells export neither PWD nor HOME, so there they default to
/// `directory` and the user's profile.
QProcessEnvironment shellEnvironment(const QString &directory);
/// The command line that opens the URL which is appended to it.
QString defaultBrowser();
/// Prints a line on standard error. A graphical program on Windows may have none, and shows a
/// dialog.
void reportFatalError(const QString &text);

} // namespace qd::os
