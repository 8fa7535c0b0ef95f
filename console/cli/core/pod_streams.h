// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "console/client/kube/exec.h"

namespace qd::cli {

/// Prints each line after its pod's name.
Task<> printPodLogs(Invocation *run, QString ns, QStringList pods, kubeclient::LogOptions options);
/// Connects a command to this process's input and output, and gives its exit code.
Task<int> execInPod(Invocation *run, QString ns, QString pod, kubeclient::ExecOptions options);

} // namespace qd::cli
