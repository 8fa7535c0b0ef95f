// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/guard_rules.h"

#include "agent/network/firewall/chain.h"
#include "agent/network/overlay/engine/json_object.h"
#include "agent/network/overlay/engine/visitors.h"
#include "shared/base/invalid.h"

namespace qd::network {
namespace {

/// After connection tracking and before DNAT, where a published port still has a node's address.
constexpr char kBeforeDnat[] = "filter hook prerouting priority -140";
constexpr char kForwardHook[] = "filter hook forward priority -10";
constexpr char kInputHook[] = "filter hook input priority -10";
constexpr char kBeforeMasquerade[] = "nat hook postrouting priority 85";
constexpr char kFirstSnat[] = "nat hook postrouting priority 84";
constexpr char kInputSnat[] = "nat hook input priority 84";
constexpr char kBeforeTracking[] = "filter hook prerouting priority -310";
constexpr char kAfterDnat[] = "filter hook prerouting priority -90";
constexpr char kAfterOwnDnat[] = "route hook output priority -90";
constexpr char kAfterSnat[] = "filter hook postrouting priority 300";

/// The tunnels, and what container runtimes create.
constexpr const char *kInnerInterfaces[] = {"qd0",   "flannel*", "docker0", "lo",
                                            "br-*",  "cali*",    "cni*",    "podman*",
                                            "veth*", "ve-*",     "vz-*",    "qd-mesh"};

QByteArray replaceChain(const char *name, const QStringList &rules, const char *hook = nullptr)
{
    const QByteArray chain = QByteArray("ip ") + kGuardTable + ' ' + name;
    QByteArray script = "add chain " + chain;
    if (hook)
        script += QByteArray(" { type ") + hook + "; }";
    script += "\nflush chain " + chain + '\n';
    for (const QString &rule : rules)
        script += "add rule " + chain + ' ' + rule.toLatin1() + '\n';
    return script;
}

/// nft rejects an empty set, and some versions one with nested ranges.
QStringList ruleForSources(QList<Subnet> ranges, const QString &statement = "accept")
{
    std::ranges::sort(ranges);
    QStringList elements;
    std::optional<Subnet> last;
    for (const Subnet &range : std::as_const(ranges)) {
        if (last && last->contains(range))
            continue;
        last = range;
        elements << (range.length == 32 ? formatIpv4(range.address) : range.text());
    }
    if (elements.isEmpty())
        return {};
    return {"ip saddr { " + elements.join(u',') + " } " + statement};
}

QString guardBridge(const char *name)
{
    return QStringLiteral("oifname \"%1\" ct status & dnat == 0 jump sources").arg(name);
}

/// WireGuard authenticates its peers by itself.
bool hasOpenTunnel(const NetworkConfig &config)
{
    return config.receives(Backend::Vxlan) || config.backend == Backend::Udp;
}

/// Masqueraded, a pod's packet would pass for this node's, with any inner source. A peer receives
/// at all its addresses, so this goes by the payload: our VNI, or an IPv4 header.
QString dropForgedTunnelPackets(const Assignment &assignment)
{
    const NetworkConfig &config = assignment.config;
    const QString payload = config.backend == Backend::Udp
                                ? QString("@th,64,8 & 0xf0 == 0x40")
                                : QString("@th,96,24 %1").arg(config.vni);
    return QString("udp dport %1 ip saddr %2 ip daddr != %3 %4 counter drop")
        .arg(
            QString::number(config.port), assignment.subnet.text(), config.network.text(), payload);
}

/// The kernel forgets a masqueraded connection when its route moves to another device, as it does
/// for the mesh or another back end. So a Service's clients get the same address by plain SNAT.
/// 0x4000 is the Service proxy's request for masquerading; the outer packet must not inherit it.
QStringList translateServiceClients(const Assignment &assignment)
{
    const QString snat = " snat to " + formatIpv4(assignment.subnet.address) + " fully-random";
    return {
        R"(oifname != "flannel*" accept)",
        "meta mark & 0x4000 != 0 meta mark set meta mark ^ 0x4000" + snat,
        "ct status dnat fib saddr type local" + snat};
}

QString useStandIn()
{
    return "snat to " + formatIpv4(kVisitorStandIn);
}

/// Only the cluster's addresses are replaced, or any client could hide its own by the DSCP. The
/// mesh marks the connections that have a visitor's own address.
QByteArray visitorChains()
{
    const QString check = QString("ip dscp %1 goto stand-in").arg(kVisitorDscp);
    const QStringList standIn{
        "fib saddr type local " + useStandIn(), R"(iifname "qd-mesh" ct mark 0 )" + useStandIn(),
        "goto entry-nodes"};
    return "add chain ip " + QByteArray(kGuardTable) + " entry-nodes\n" +
           replaceChain("stand-in", standIn) +
           replaceChain(
               "visitors", {R"(oifname { "qd0", "docker0", "lo" } )" + check}, kFirstSnat) +
           replaceChain("own-visitors", {check}, kInputSnat);
}

/// As iptables-save prints it.
QByteArray returnForSource(const Subnet &range)
{
    return range.length == 0 ? "-j RETURN" : "-s " + range.text().toLatin1() + " -j RETURN";
}

void addFallbackRules(const GuardInputs &inputs, QByteArrayList &forward, QByteArrayList &tunnel)
{
    QByteArrayList trusted;
    for (const Subnet &range : inputs.allowed)
        trusted += returnForSource(range);
    forward = {"-m conntrack --ctdir REPLY -j RETURN", "-m conntrack --ctstate RELATED -j RETURN"};
    for (QByteArray name : kInnerInterfaces) {
        const bool mayBeUplink = inputs.uplink.startsWith(QByteArray(name).replace('*', ""));
        if (!mayBeUplink)
            forward += "-i " + name.replace('*', '+') + " -j RETURN";
    }
    const auto dropTo = [](const Subnet &range) -> QByteArray {
        return "-m conntrack --ctorigdst " + range.text().toLatin1() + " -j DROP";
    };
    QByteArrayList drops{"-o qd0 -m conntrack ! --ctstate DNAT -j DROP"};
    if (inputs.services)
        drops += dropTo(*inputs.services);
    if (inputs.assignment) {
        const NetworkConfig &config = inputs.assignment->config;
        for (const Peer &peer : inputs.assignment->peers) {
            trusted += returnForSource({peer.holder.publicIp, 32});
            if (config.device().isEmpty())
                forward += returnForSource(peer.subnet.masked());
        }
        drops << dropTo(config.network) << "-o docker0 -m conntrack ! --ctstate DNAT -j DROP";
        if (hasOpenTunnel(config)) {
            const QByteArray drop =
                "-p udp -m udp --dport " + QByteArray::number(config.port) + " -j DROP";
            tunnel = trusted;
            tunnel += drop;
            forward.prepend(
                "-s " + inputs.assignment->subnet.masked().text().toLatin1() + " ! -d " +
                config.network.text().toLatin1() + ' ' + drop);
        }
    }
    forward += trusted + drops;
}

} // namespace

Result<QList<Subnet>> parseAllowedRanges(const QByteArray &text)
{
    QD_TRY(require(text.size() <= kMaxValueBytes, "it exceeds 16 KiB"));
    QList<Subnet> ranges;
    const QString words = QString::fromUtf8(text).replace(u',', u' ').simplified();
    for (const QString &word : words.split(u' ', Qt::SkipEmptyParts)) {
        const auto range = parseSubnet(word.contains(u'/') ? word : QString(word + "/32"));
        if (!range || *range != range->masked())
            return invalid(quoted(word) + " is not an IPv4 address or a range such as 10.0.0.0/24");
        ranges << *range;
    }
    return ranges;
}

QByteArray guardBaseScript(const QList<Subnet> &allowed)
{
    QStringList sources{
        "ct direction reply accept", "ct state related accept", "jump allowed", "jump overlay"};
    for (const char *name : kInnerInterfaces)
        sources << QStringLiteral("iifname \"%1\" accept").arg(name);
    sources << "counter drop";
    const QByteArray table = QByteArray("ip ") + kGuardTable;
    return "add table " + table + "\nadd chain " + table + " overlay\n" +
           replaceChain("allowed", ruleForSources(allowed)) + replaceChain("sources", sources) +
           replaceChain("native", {guardBridge("qd0")}, kForwardHook) + visitorChains();
}

QByteArray guardServicesScript(const Subnet &services)
{
    // The range may contain the node's own address, whose type is "local".
    const QString rule = "ip daddr " + services.text() + " fib daddr type unicast jump sources";
    return replaceChain("services", {rule}, kBeforeDnat);
}

QByteArray guardOverlayScript(
    const std::optional<Assignment> &assignment, int uplink, const NodeTraffic &traffic)
{
    QList<Subnet> members, routed;
    QStringList overlay, pods, docker, tunnel, clients, entries;
    NodeTrafficRules nodes;
    if (assignment) {
        const NetworkConfig &config = assignment->config;
        for (const Peer &peer : assignment->peers) {
            members << Subnet{peer.holder.publicIp, 32};
            if (config.device().isEmpty())
                routed << peer.subnet.masked();
        }
        // Any runtime may use a part of the node's subnet on a bridge of its own.
        overlay << "jump members" << ruleForSources(routed)
                << QStringLiteral("iif %1 counter drop").arg(uplink)
                << "ip saddr " + assignment->subnet.text() +
                       " meta iifkind \"bridge\" fib saddr . iif oif exists accept";
        pods << "ip daddr " + config.network.text() + " fib daddr type unicast jump sources"
             << "ip daddr " + assignment->subnet.text() + " jump sources";
        nodes = nodeTrafficRules(config, traffic);
        clients = nodes.sourceNat + translateServiceClients(*assignment);
        entries = ruleForSources(members + QList{config.network}, useStandIn());
        docker << guardBridge("docker0");
        // Other sites of a mesh must not use this node as a gateway to its LAN.
        docker << R"(iifname "qd-mesh" oifname != "qd-mesh" ip daddr != )" + config.network.text() +
                      " ct state new ct status & dnat == 0 counter drop";
        if (hasOpenTunnel(config)) {
            for (const char *verdict : {"jump members", "jump allowed", "counter drop"})
                tunnel << QStringLiteral("udp dport %1 %2").arg(config.port).arg(verdict);
            docker << dropForgedTunnelPackets(*assignment);
        }
    }
    return replaceChain("members", ruleForSources(members)) + replaceChain("overlay", overlay) +
           replaceChain("pods", pods, kBeforeDnat) + replaceChain("docker", docker, kForwardHook) +
           replaceChain("tunnel-port", tunnel, kInputHook) +
           replaceChain("clients", clients, kBeforeMasquerade) +
           replaceChain("entry-nodes", entries) + replaceChain(kMarkingChain, nodes.marking) +
           replaceChain("nodes-raw", nodes.beforeTracking, kBeforeTracking) +
           replaceChain("nodes-in", nodes.arriving, kAfterDnat) +
           replaceChain("nodes-own", {QString("goto ") + kMarkingChain}, kAfterOwnDnat) +
           replaceChain("nodes-out", nodes.leaving, kAfterSnat);
}

QByteArray guardFallbackChanges(const QByteArray &saved, const std::optional<GuardInputs> &inputs)
{
    // In the mangle table, no ACCEPT of another program's filter rules comes first.
    Chain forward{"mangle", "FORWARD", "QD-GUARD", {}};
    Chain tunnel{"mangle", "INPUT", "QD-GUARD-IN", {}};
    if (inputs)
        addFallbackRules(*inputs, forward.rules, tunnel.rules);
    return chainChanges(saved, forward) + chainChanges(saved, tunnel);
}

} // namespace qd::network
