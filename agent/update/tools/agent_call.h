// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonObject>
#include <functional>

/// A blocking client of the agent's update socket: update.sock in $QD_RUN, or in /run/quarterdeck.
///
///     GET  /status       the status of the update engine
///     GET  /watch        the status, then each change
///     POST /check        starts a check, and returns the status
///     POST /reset        discards a staged update
///     POST /reboot       queues a coordinated reboot, whatever the strategy and the window
///     POST /need-reboot  acts as if an update were staged: reboots by the strategy, in the window
///
/// A POST needs a privileged user. The first four fail while update-engine.service is stopped.
namespace qd::update::tools {

/// Errors: code::unreachable if the agent or the engine is not running; code::denied; others.
Result<QJsonObject> callAgent(const QByteArray &method, const QByteArray &path);

/// Passes each object of the response to `received`, until that returns false. An end is an error.
/// After `idleMs` without one, it passes the last object again; -1: never.
Result<void> streamFromAgent(
    const QByteArray &method, const QByteArray &path, int idleMs,
    const std::function<bool(const QJsonObject &)> &received);

} // namespace qd::update::tools
