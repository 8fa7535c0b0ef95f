// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QStringList>

namespace qd::os {

struct Command {
    QStringList arguments; ///< the first is the program, searched in this process's PATH
    int timeoutMs = -1;    ///< negative: no deadline
    /// Given as a file, not a pipe, so the program never reads only a part. Empty: /dev/null.
    QByteArray input = {};
    std::optional<QStringList> environment = {}; ///< NAME=VALUE; by default, this process's
    QString directory = {};
    qsizetype maxOutputBytes = 64 << 20;
    bool truncatesOutput = false;   ///< drop further standard output instead of failing
    bool forwardsOutput = false;    ///< use this process's standard output and error
    bool closesDescriptors = false; ///< also those without close-on-exec
    /// Runs in the child just before exec. It may call only async-signal-safe functions.
    std::function<void()> childSetup = {};
    std::function<void(int pid)> started = {};
    /// Called ten times a second. An error kills the program and becomes the result.
    std::function<Result<void>()> check = {};
};

struct Output {
    int exitCode = 0; ///< 128 + the signal, if one ended the program
    QByteArray output;
    QByteArray errors; ///< the last 64 KiB of standard error
    bool wasKilled = false;
};

/// Runs a program, with default signal handling, until it exits. A nonzero exit code is not an
/// error. Cancelling the task kills the program, but not its children.
///
/// Errors: code::io if it cannot start, with the detail "errno"; code::deadline; code::limit.
Task<Output> run(Command command);
/// The same on the calling thread, which needs no event loop.
Result<Output> runBlocking(const Command &command);

/// Searches PATH, then /usr/sbin and /sbin. Empty if there is no such program.
QString findProgram(const QString &name);

} // namespace qd::os
