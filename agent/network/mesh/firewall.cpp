// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/firewall.h"

#include "agent/network/firewall/chain.h"
#include "agent/network/firewall/iptables.h"
#include "shared/protocol/api/methods/mesh.h"

namespace qd::mesh {

Result<void> syncIptables(bool isPresent)
{
    network::Chain relay{"filter", "FORWARD", "QD-MESH", {}};
    if (isPresent)
        relay.rules = {"-i qd-mesh -o qd-mesh -j ACCEPT"};
    return network::updateFirewall(
        [&relay](const QByteArray &saved) { return network::chainChanges(saved, relay); });
}

Firewall::Firewall(
    network::FirewallKeeper &keeper, const network::Subnet &range, TablePlan plan,
    std::function<void(bool)> confined)
    : m_keeper(keeper)
    , m_range(range)
    , m_plan(std::move(plan))
    , m_confined(std::move(confined))
    , m_nftables([this] { repair(); }, kMeshTable)
{
    m_keeper.add(api::kMeshDevice, [] { return syncIptables(true); });
    install();
}

Firewall::~Firewall()
{
    m_installing.cancel();
}

void Firewall::setPlan(TablePlan plan)
{
    plan.hasEntry |= m_plan.hasEntry; // the device may still trust a former one
    if (std::exchange(m_plan, plan) != plan)
        install();
}

void Firewall::install()
{
    if (m_installing.isRunning())
        return m_timer.schedule();
    const QByteArray script = tableScript(m_range, m_plan);
    const auto finish = [this, hasEntry = m_plan.hasEntry](const Result<void> &done) {
        m_keeper.setError(
            kMeshTable,
            done ? QString() : done.error().during("Cannot install the mesh's rules").text());
        if (!done)
            repair();
        else if (!m_timer.isActive()) // else the table may have been changed meanwhile
            m_confined(hasEntry);
    };
    m_installing = m_nftables.apply(script).spawn(this, finish);
}

void Firewall::repair()
{
    m_confined(false);
    m_timer.schedule();
}

Result<void> Firewall::removeNow()
{
    m_installing.cancel();
    m_keeper.stop();
    QD_TRY(syncIptables(false));
    return m_nftables.removeNow();
}

} // namespace qd::mesh
