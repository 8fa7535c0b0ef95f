// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/docker/daemon.h"
#include "agent/containers/service/runtime.h"

namespace qd::docker {

/// The connections that follow a container from before its start.
struct RunStreams {
    Connection output;
    Connection exit; ///< has a pending /wait request
};

/// Call this between a container's creation and its start.
Task<RunStreams> openRunStreams(Daemon &daemon, QString id);

/// The output of the started container. `pid` is its first process, or 0 if that has exited.
std::unique_ptr<containers::Attachment> attachToRun(RunStreams streams, int pid);

/// The log of a container. `daemon` must outlive the attachment.
Task<std::unique_ptr<containers::Attachment>>
attachToLogs(Daemon &daemon, QString id, api::ContainerLogs options);

/// Starts a command in a container. `daemon` must outlive the attachment.
Task<std::unique_ptr<containers::Attachment>>
attachToCommand(Daemon &daemon, QString id, api::ContainerExec options);

} // namespace qd::docker
