// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/firewall/nftables.h"
#include "agent/network/mesh/engine/table.h"
#include "agent/network/overlay/firewall_keeper.h"

namespace qd::mesh {

/// Lets the tunnel and what it relays through the host's iptables rules, or undoes that. Blocks.
Result<void> syncIptables(bool isPresent);

/// Keeps those rules in place, and an nftables table that confines the mesh's addresses to its
/// device, clamps TCP's segment size, and keeps visitors' addresses.
class Firewall : public QObject {
public:
    /// `confined` receives true once the table confines an entry node, and false when it does not.
    Firewall(
        network::FirewallKeeper &keeper, const network::Subnet &range, TablePlan plan,
        std::function<void(bool)> confined);
    ~Firewall() override;

    void setPlan(TablePlan plan);
    /// For the exit of a removed node. Blocks.
    Result<void> removeNow();

private:
    void install();
    void repair();

    network::FirewallKeeper &m_keeper;
    network::Subnet m_range;
    TablePlan m_plan;
    std::function<void(bool)> m_confined;
    network::Nftables m_nftables;
    SingleShotTimer m_timer{[this] { install(); }, 1'000};
    TaskHandle m_installing;
};

} // namespace qd::mesh
