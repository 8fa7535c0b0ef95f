// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/update/disk/boot_record.h"
#include "agent/update/reboot/coordinator.h"
#include "agent/update/server/update_server.h"
#include "shared/net/http/access.h"
#include "shared/net/http/change.h"

namespace qd::update {

/// Who may change something through RUN/update.sock, and where that is recorded.
struct LocalAccess {
    http::AccessPolicy policy;
    std::function<void(const http::Change &)> audit;
};

/// Starts the update engine, and serves shared/protocol/api/methods/updates.h and the local socket.
/// `settings`, `server` and `coordinator` outlive it.
control::Feature startUpdateClient(
    const control::FeatureContext &context, const BootRecord &boot, SettingsSource &settings,
    UpdateServer &server, Coordinator &coordinator, const LocalAccess &access = {});

} // namespace qd::update
