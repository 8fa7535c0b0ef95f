// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QProcessEnvironment>

namespace qd::images {

struct ToolCall {
    QString program;
    QStringList arguments;
    QString directory = {};
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    /// Called ten times a second while the program runs. An error kills it.
    std::function<Result<void>()> check = {};
    /// If set, only the program sees an overlay with these options on `directory`/merged. The
    /// error for a failed mount is code::unsupported.
    QByteArray overlay = {};
    /// If set, this new file receives the standard error, so that `check` can read it.
    QString logFile = {};
};

/// The last 64 KiB of a ToolCall::logFile.
QByteArray readToolLog(const QString &path);

/// Runs a program, always with HOME, and gives its output. It is killed if the task is cancelled or
/// the agent dies.
Task<QByteArray> runTool(ToolCall call);

} // namespace qd::images
