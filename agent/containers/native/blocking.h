// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"
#include "shared/base/result.h"

#include <QStringList>

/// File and process operations that may block. The agent calls them through inWorker().
namespace qd::nativeruntime {

/// Replaces a file atomically, without fsync.
Result<void> writeFile(const QString &path, const QByteArray &bytes, mode_t mode = 0600);

struct Program {
    QStringList arguments; ///< the first is the program
    QByteArray input;
    QStringList environment; ///< in addition to PATH
    int directory = -1;      ///< a descriptor of the working directory
};

/// Runs a program for at most five minutes and returns its output. If it fails, the error's
/// message is what it printed.
Result<QByteArray> runProgram(const Program &program);

std::vector<std::string> toStdStrings(const QStringList &strings);

} // namespace qd::nativeruntime
