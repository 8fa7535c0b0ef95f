// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"

namespace qd::models {

/// Calls a control method, or a procedure of several steps that runs in the console and whose name
/// starts with "console.". `client` outlives the task.
Task<QCborMap> callProcedure(
    session::Client &client, const QString &name, const QCborMap &parameters,
    const session::CallOptions &options = {});

} // namespace qd::models
