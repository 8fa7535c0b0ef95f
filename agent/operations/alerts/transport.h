// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/operations/alerts/engine/payloads.h"
#include "shared/async/task.h"

namespace qd::alerts {

/// The time of day, in whole seconds.
QDateTime currentTime(const control::FeatureContext &agent);
Origin originOf(const control::FeatureContext &agent);
/// Makes one attempt, with the curl program. No error contains a secret.
Task<> sendNotification(
    const control::FeatureContext &agent, api::SetAlertReceiver settings, Notification message);

} // namespace qd::alerts
