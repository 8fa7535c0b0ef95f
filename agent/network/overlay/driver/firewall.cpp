// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/firewall.h"

#include "agent/network/overlay/engine/firewall_rules.h"

namespace qd::network {

Result<void> syncFirewall(const std::optional<LocalNetwork> &local)
{
    return updateFirewall(
        [&local](const QByteArray &saved) { return firewallChanges(saved, local); });
}

} // namespace qd::network
