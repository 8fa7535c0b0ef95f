// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/script/script_runner.h"

namespace qd::window {

/// Runs scripts in `qdctl script-host`. `session` holds the options that select the cluster.
std::unique_ptr<models::ScriptRunner>
makeHostedRunner(const QString &program, const QStringList &session);

} // namespace qd::window
