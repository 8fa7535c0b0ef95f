// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/openings.h"

#include "agent/cluster/config/config.h"
#include "agent/network/firewall/chain.h"
#include "shared/protocol/api/methods/mesh.h"

#include <QRegularExpression>

namespace qd::firewall {
namespace {

using From = Opening::From;

constexpr int kKubeletPort = 10'250;
constexpr int kFirstDrbdPort = 17'000;
constexpr int kLastDrbdPort = 17'999;

/// The matches of the packets to accept, as iptables-save prints them.
QStringList admittedMatches(
    const Needs &needs, Admission admission, const QString &hostRules, network::IpVersion version)
{
    QStringList matches;
    if (needs.hasMesh)
        matches << QStringLiteral("-i ") + api::kMeshDevice;
    const bool admitsCluster = admission >= Admission::Nodes && version == network::IpVersion::V4;
    if (admitsCluster && !needs.pods.isEmpty()) // the overlay's probes
        matches << "-s " + needs.pods + " -p icmp";
    // Nodes with new addresses find each other by broadcasts, which do not cross a router.
    if (admitsCluster && admission == Admission::Anyone && !needs.nodes.isEmpty() &&
        !Opening{From::Anyone, "udp", 7443}.isNamedIn(hostRules))
        matches << "-p udp -m udp --dport 7443 -m addrtype --dst-type BROADCAST";
    for (const Opening &each : needs.openings) {
        const QString port = QString("-p %1 -m %1 --dport %2").arg(each.protocol, each.ports(':'));
        const bool isPublic = each.from == From::Mesh ||
                              (each.from == From::Anyone && admission == Admission::Anyone);
        if (isPublic && !each.isNamedIn(hostRules)) {
            matches << port;
        } else if (admitsCluster) {
            for (const QString &range : each.from == From::Pods ? QList{needs.pods} : needs.nodes)
                matches << "-s " + range + u' ' + port;
        }
    }
    return matches;
}

} // namespace

QString Opening::ports(char separator) const
{
    const QString first = QString::number(port);
    return lastPort == port ? first : QString(first + separator + QString::number(lastPort));
}

bool Opening::isNamedIn(const QString &rules) const
{
    static const QRegularExpression range(R"((\d+)(?:[:-](\d+))?)");
    const QRegularExpression list(
        "^(?!-A QD-).*\\b" + protocol + R"(\b.*dports? (\{[^}]*|\S+))",
        QRegularExpression::MultilineOption);
    for (const QRegularExpressionMatch &rule : list.globalMatch(rules)) {
        for (const QRegularExpressionMatch &each : range.globalMatch(rule.captured(1))) {
            if (each.captured(1).toInt() <= port && port <= each.capturedTexts().last().toInt())
                return true;
        }
    }
    return false;
}

Needs needsOf(
    const node::Config &config, bool isWorker, bool hasMesh,
    const std::optional<network::Assignment> &overlay)
{
    Needs needs{{{From::Anyone, "tcp", config.controlPort}}, hasMesh};
    QList<Opening> &openings = needs.openings;
    if (!isWorker && config.kubePort != 0)
        openings.append({From::Anyone, "tcp", config.kubePort});
    if (hasMesh)
        openings.append({From::Mesh, "udp", api::kMeshPort, api::kMeshReportPort});
    if (overlay) {
        needs.pods = overlay->config.network.text();
        openings.append({From::Pods, "tcp", kKubeletPort, kKubeletPort, true});
    }
    if (config.isOnMesh) // all else arrives on its device
        return needs;
    if (!isWorker) // a new voter calls before the others know its address
        openings.append({From::Anyone, "tcp", config.peerPort});
    if (!overlay)
        return needs;
    for (const network::Peer &peer : overlay->peers)
        needs.nodes << network::Subnet{peer.holder.publicIp, 32}.text();
    const network::NetworkConfig &tunnel = overlay->config;
    if (tunnel.receives(network::Backend::Vxlan) || tunnel.backend == network::Backend::Udp)
        openings.append({From::Nodes, "udp", tunnel.port});
    if (tunnel.receives(network::Backend::WireGuard))
        openings.append({From::Nodes, "udp", tunnel.listenPort});
    openings.append({From::Nodes, "tcp", kKubeletPort, kKubeletPort, true});
    openings.append({From::Nodes, "tcp", kFirstDrbdPort, kLastDrbdPort, true});
    return needs;
}

QByteArray admissionChanges(
    const Needs &needs, Admission admission, const QString &hostRules, network::IpVersion version,
    const QByteArray &saved)
{
    // After the user's rules, ufw drops broadcasts and logs the remaining packets as blocked.
    network::Chain chain{"filter", "INPUT", "QD-INPUT", {}, "-after-input"};
    if (admission != Admission::Nothing && network::refusesInput(saved)) {
        for (const QString &match : admittedMatches(needs, admission, hostRules, version))
            chain.rules << match.toLatin1() + " -j ACCEPT";
    }
    return network::chainChanges(saved, chain);
}

} // namespace qd::firewall
