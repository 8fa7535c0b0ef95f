// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/device_changes.h"
#include "agent/network/overlay/engine/allocation.h"
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/guard_rules.h"
#include "agent/network/overlay/engine/packets.h"
#include "agent/node/exposure/reach.h"
#include "agent/node/firewall/advice.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Returns the fault, if any, in reading the input as a mesh member, an endpoint and a device.
const char *readMeshValue(const QByteArray &input)
{
    const auto member = mesh::parseMember(input);
    if (member && mesh::parseMember(mesh::kMemberFormat.encode(*member)) != *member)
        return "a mesh member does not survive encoding";
    const mesh::Surroundings around{{"192.168.1.2/24", "2001:db8::1/64"}};
    const QStringList endpoints =
        mesh::endpointsOf(member.value_or(mesh::Member()), {QString::fromUtf8(input)}, around);
    if (mesh::endpointsOf({}, endpoints, around) != endpoints)
        return "an endpoint is not in canonical form";
    const mesh::DeviceDump dump = mesh::parseDump(input);
    if (mesh::peerChanges(dump, {}, {}).size() != 3 * dump.peers.size())
        return "an unknown peer is not removed";
    return nullptr;
}

const char *readRuleset(const QByteArray &input)
{
    const QHostAddress address("192.0.2.1");
    exposure::Machine machine{{{"eth0", address}}, {}, {{"tcp", 22, address, "ssh"}}};
    if (!firewall::readNftables(machine.rules, input) &&
        !firewall::readIptables(machine.rules, "ip", input))
        return "rules within the limit are refused";
    const bool isClosed = exposure::openPorts(machine).isEmpty();
    return isClosed && machine.rules.hooks.isEmpty() ? "a port is closed without a hook" : nullptr;
}

/// Reads the input as a configuration, a lease, a saved assignment, options, a firewall's rules
/// and a packet.
Finding readOverlayValue(const QByteArray &input)
{
    using namespace network;
    if (const char *fault = readMeshValue(input))
        return {fault, {}};
    if (const char *fault = readRuleset(input))
        return {fault, {}};
    const auto config = parseNetworkConfig(input);
    if (config) {
        SeededRandom random(1);
        const auto step = nextLeaseStep({*config, {1, {}, {}}, {}, {}, 0, 0}, {}, random);
        if (!step || !config->allows(step->lease.subnet) ||
            !config->network.contains(step->lease.subnet) || config->device().size() > 15)
            return {"an accepted configuration is unusable", {}};
    }
    const auto holder = parseLeaseValue(input);
    if (holder && parseLeaseValue(formatLeaseValue(*holder)).value_or(LeaseHolder()) != *holder)
        return {"a lease does not survive encoding", {}};
    const auto saved = parseAssignment(input);
    if (saved && parseAssignment(formatAssignment(*saved)).value_or(Assignment()) != *saved)
        return {"an assignment does not survive encoding", {}};
    const auto ranges = parseClusterRanges(input);
    if (ranges && parseClusterRanges(formatClusterRanges(*ranges)) != *ranges)
        return {"the ranges do not survive encoding", {}};
    const auto allowed = parseAllowedRanges(input);
    for (const Subnet &range : allowed.value_or(QList<Subnet>())) {
        if (parseAllowedRanges(range.masked().text().toLatin1()) != QList<Subnet>{range})
            return {"an allowed range does not survive encoding", {}};
    }
    const firewall::Needs needs{{{firewall::Opening::From::Anyone, "tcp", 7443}}, true};
    const QString commands =
        firewall::commandsFor(needs, {QString::fromUtf8(input), input}).join(u' ');
    if (std::ranges::any_of(commands, [](QChar c) { return QStringView(u";$`&|\n").contains(c); }))
        return {"a firewall's text has become shell syntax", {}};

    std::vector<quint8> bytes(input.begin(), input.end());
    QByteArray way =
        config ? backendName(config->backend).toLatin1() : config.error().text().left(12).toUtf8();
    if (const auto header = parsePacketHeader(bytes)) {
        way += unreachablePacket(bytes, *header).isEmpty() ? 'i' : 'u';
        way += decrementTtl(bytes) ? 't' : 'x';
    }
    for (const bool accepted :
         {allowed.has_value(), holder.has_value(), saved.has_value(),
          parseNodeRecord(input).has_value(), parseFlannelOptions(input).has_value(),
          echoReplyToken(bytes).has_value()})
        way += accepted ? '1' : '0';
    return {{}, way};
}

QByteArrayList overlayValueSeeds()
{
    using namespace network;
    const QByteArray vxlan = R"({"Network":"10.244.0.0/16","Backend":{"Type":"vxlan","VNI":7}})";
    const LeaseHolder holder = leaseHolderFor(Backend::Vxlan, 0xc0a80001, QStringLiteral("a"));
    return {
        "table inet f {\n\tchain in {\n\t\ttype filter hook input priority 0;\n\t\tdrop\n\t}\n}\n",
        "*filter\n-A INPUT -p tcp --dports 1,7:9 -j ACCEPT\n-A INPUT -j end\n-A end -j DROP\n",
        vxlan,
        QByteArray(R"({"Network":"10.0.0.0/8","SubnetLen":20,"SubnetMin":"10.10.0.0",)"
                   R"("SubnetMax":"10.99.0.0","Backend":{"Type":"udp","Port":7890}})"),
        mesh::kMemberFormat.encode(mesh::Member{
            1,
            "a",
            "a",
            QByteArray(32, 1).toBase64(),
            "10.209.0.1",
            {},
            {"192.0.2.1"},
            {"2001:db8::2/64"}}),
        "[2001:db8::2]:51871",
        "key\tkey\t51871\toff\nkey\t(none)\t192.0.2.7:1\t10.209.0.2/32\t1\t2\t3\t20\n",
        "*filter\n:INPUT DROP\n-A INPUT ! -s 10.0.0.0/8 -j a\n-A a -p tcp --dport 1:80 -j ACCEPT\n",
        QByteArray(R"({"nftables":[{"chain":{"family":"ip","type":"filter","hook":"input"}},)"
                   R"({"rule":{"family":"ip","expr":[{"vmap":{"key":{"meta":{"key":"iif"}},)"
                   R"("data":{"set":[["eth0",{"drop":null}]]}}}]}}]})"),
        formatLeaseValue(holder),
        formatClusterRanges({Subnet{0x0af40000, 16}}),
        formatAssignment({vxlan, {}, {0x0af40100, 24}, {{{0x0af40200, 24}, holder}}}),
        formatNodeRecord({0xc0a80001, {0x0af40100, 24}}),
        "10.8.0.0/24, 192.168.1.5\n0.0.0.0/0",
        "FLANNELD_IFACE=eth0\nFLANNELD_IP_MASQ=false\nFLANNELD_PUBLIC_IP=10.0.0.1\n",
        QByteArray::fromHex("450000240000000040010000"
                            "0af401000af40200") +
            QByteArray(16, '\0')};
}

} // namespace

Target overlayValuesTarget()
{
    return {"overlay-values", overlayValueSeeds, readOverlayValue};
}

} // namespace qd::fuzz
