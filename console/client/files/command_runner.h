// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "shared/os/process.h"

namespace qd::files {

struct RemoteCommand {
    QStringList arguments;
    std::function<Result<void>(const QByteArray &)> output;
    /// Optional. Gives the next piece of standard input, and an empty one at its end.
    std::function<Result<QByteArray>()> input;
};

/// Runs commands in one container. The result has the exit code and standard error.
using Runner = std::function<Task<os::Output>(const RemoteCommand &)>;

Runner podRunner(
    const kubeclient::Client &client, const QString &ns, const QString &pod,
    const QString &container);
/// `client` must outlive the runner and its tasks.
Runner containerRunner(session::Client &client, const QString &id, const QString &node);

} // namespace qd::files
