// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"
#include "agent/update/disk/boot_record.h"
#include "agent/update/reboot/coordinator.h"
#include "agent/update/server/update_server.h"

namespace qd::update {

/// Starts the update engine, and serves shared/api/methods/updates.h. The arguments outlive it.
control::Feature startUpdateClient(
    const control::FeatureContext &context, const BootRecord &boot, SettingsSource &settings,
    UpdateServer &server, Coordinator &coordinator);

} // namespace qd::update
