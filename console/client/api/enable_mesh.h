// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"

namespace qd::session {

/// Moves every node onto the mesh, restarting one agent at a time. Repeating it resumes it.
/// `network` is a /16, or empty for a default. The client must outlive the task.
Task<> enableMesh(Client &client, QString network, std::function<void(const QString &)> progress);

} // namespace qd::session
