// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

namespace qd::network {

/// Exists in the state directory if the machine's Docker keeps its own network and images.
/// quarterdeck-generator reads it too.
inline constexpr char kUnmanagedDockerFile[] = "/docker-unmanaged";

/// Queues a restart of docker.service if dockerd runs, under the node's unit engine or else under
/// the machine's systemd. Returns whether it did. A Docker that the machine ran before the overlay
/// is left alone, because a restart stops its containers.
Task<bool> restartRunningDocker(QString engineSocket, QString runDirectory);

} // namespace qd::network
