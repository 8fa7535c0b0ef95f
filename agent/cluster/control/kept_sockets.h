// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

/// Listening sockets that stay open while the agent restarts, so that the kernel queues what
/// arrives meanwhile. They belong to the process. Its service manager holds them only during a
/// restart, so that a stop frees their ports.
namespace qd::control::keptsockets {

/// At the start, before any thread or child process.
void inherit();
/// A duplicate of the socket with this name; invalid if there is none.
FileDescriptor find(const QByteArray &name);
/// Keeps a duplicate. `name` has only letters and hyphens.
void keep(const QByteArray &name, int socket);

/// Each is the last step of a run. The first needs FileDescriptorStoreMax= in the agent's unit.
Result<void> leaveWithManager();
Result<void> leaveForExec();

} // namespace qd::control::keptsockets
