// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/firewall.h"

#include "agent/network/firewall/chain.h"
#include "agent/network/firewall/iptables.h"
#include "shared/os/process.h"
#include "shared/protocol/api/methods/mesh.h"

namespace qd::mesh {
namespace {

constexpr char kMeshTable[] = "quarterdeck-mesh";
constexpr int kMeshTableRemovalMs = 10'000;
constexpr char kDeleteMeshTable[] = R"(
add table ip quarterdeck-mesh
delete table ip quarterdeck-mesh
)";
constexpr char kCreateMeshTable[] = R"(
table ip quarterdeck-mesh {
    chain sources {
        type filter hook prerouting priority -300;
        ip saddr %1 iifname != "qd-mesh" iifname != "lo" counter drop
    }
    chain destinations {
        type filter hook postrouting priority 0;
        ip daddr %1 oifname != "qd-mesh" oifname != "lo" counter drop
    }
    chain clamp {
        type filter hook forward priority -150;
        iifname != "qd-mesh" oifname != "qd-mesh" accept
        tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu
    }
}
)";

} // namespace

Result<void> syncIptables(bool isPresent)
{
    network::Chain relay{"filter", "FORWARD", "QD-MESH", {}};
    if (isPresent)
        relay.rules = {"-i qd-mesh -o qd-mesh -j ACCEPT"};
    return network::updateFirewall(
        [&relay](const QByteArray &saved) { return network::chainChanges(saved, relay); });
}

Firewall::Firewall(network::FirewallKeeper &keeper, const network::Subnet &range)
    : m_keeper(keeper)
    , m_range(range)
    , m_nftables([this] { m_timer.schedule(); }, kMeshTable)
{
    m_keeper.add(api::kMeshDevice, [] { return syncIptables(true); });
    install();
}

Firewall::~Firewall()
{
    m_installing.cancel();
}

void Firewall::install()
{
    if (m_installing.isRunning())
        return m_timer.schedule();
    const QString script = kDeleteMeshTable + QString(kCreateMeshTable).arg(m_range.text());
    m_installing =
        m_nftables.apply(script.toLatin1()).spawn(this, [this](const Result<void> &done) {
            m_keeper.setError(
                kMeshTable,
                done ? QString() : done.error().during("Cannot install the mesh's rules").text());
            if (!done)
                m_timer.schedule();
        });
}

Result<void> Firewall::removeNow()
{
    m_installing.cancel();
    m_keeper.stop();
    QD_TRY(syncIptables(false));
    const os::Command nft{
        {os::findProgram("nft"), "-f", "-"}, kMeshTableRemovalMs, kDeleteMeshTable};
    QD_TRY_ASSIGN(ran, os::runBlocking(nft));
    return ran->exitCode == 0 ? Result<void>() : fail(code::io, QString::fromUtf8(ran->errors));
}

} // namespace qd::mesh
