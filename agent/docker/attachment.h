// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/runtime.h"
#include "agent/docker/daemon.h"

namespace qd::docker {

/// The log of a container. `daemon` must outlive the attachment.
Task<std::unique_ptr<containers::Attachment>>
attachToLogs(Daemon &daemon, QString id, api::ContainerLogs request);

/// Starts a command in a container. `daemon` must outlive the attachment.
Task<std::unique_ptr<containers::Attachment>>
attachToCommand(Daemon &daemon, QString id, api::ContainerExec request);

} // namespace qd::docker
