// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/chain.h"
#include "agent/network/overlay/engine/allocation.h"
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/network/overlay/engine/firewall_rules.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/guard_rules.h"
#include "agent/network/overlay/engine/packets.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QtEndian>
#include <set>

using namespace qd;
using namespace qd::network;

namespace {

using Kind = LeaseStep::Kind;

Subnet subnet(const char *text)
{
    return parseSubnet(QString::fromLatin1(text)).value_or(Subnet());
}

NetworkConfig configOf(const QByteArray &json)
{
    return parseNetworkConfig(json).value_or(NetworkConfig());
}

LeaseRequest requestOf(const NetworkConfig &config, quint32 node)
{
    const LeaseHolder holder =
        leaseHolderFor(config.backend, 0xc0a80000 + node, QString::number(node));
    return {config, holder, {}, {}, 0, 3'600'000};
}

/// The step as text, such as "create 10.0.0.64/26".
QString stepFor(const LeaseRequest &request, const QList<Lease> &leases)
{
    SeededRandom random(1);
    const auto step = nextLeaseStep(request, leases, random);
    const QStringList verbs{"hold ", "create ", "update ", "release "};
    return step ? verbs.at(int(step->kind)) + step->lease.subnet.text() : step.error().text();
}

/// Applies conditional writes as the store does.
struct LeaseStore {
    QMap<Subnet, Lease> leases;
    quint64 index = 0;

    void apply(const LeaseStep &step)
    {
        const Subnet key = step.lease.subnet;
        if (step.kind == Kind::Hold || leases.value(key).modifiedIndex != step.lease.modifiedIndex)
            return;
        if (step.kind == Kind::Release) {
            leases.remove(key);
            return;
        }
        ++index;
        const quint64 created = step.kind == Kind::Create ? index : step.lease.createdIndex;
        leases.insert(key, {key, step.lease.holder, created, index, kLeaseTtlSeconds * 1000});
    }
};

QList<quint8> randomPacket(Random &random)
{
    QList<quint8> packet(60 + qsizetype(random.below(40)));
    for (quint8 &byte : packet)
        byte = quint8(random.next());
    const size_t headerBytes = 4 * (5 + random.below(11));
    packet[0] = quint8(0x40 + headerBytes / 4);
    packet[6] = packet[7] = packet[10] = packet[11] = 0;
    qToBigEndian(internetChecksum({packet.data(), headerBytes}), &packet[10]);
    return packet;
}

Packet viewOf(QByteArray &bytes)
{
    return {reinterpret_cast<quint8 *>(bytes.data()), size_t(bytes.size())};
}

} // namespace

// The functions are defined below, because moc cannot parse their raw strings.
class TestOverlayEngine : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theGuardAdmitsExactlyTheNamedRanges()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 200; ++round) {
            QList<Subnet> named;
            QByteArray text;
            for (int count = random.bounded(1, 8); count > 0; --count) {
                named << Subnet{0x0a000000 + random.bounded(256U), random.bounded(25, 33)}.masked();
                text += named.last().text().toLatin1() + (count % 2 ? ", " : "\r\n");
            }
            QVERIFY(parseAllowedRanges(text) == named);
            const QString script = guardBaseScript(named);
            const QString set = script.section("saddr {", 1).section(u'}', 0, 0);
            const QList<Subnet> written = parseAllowedRanges(set.toLatin1()).value();
            for (Ipv4 address = 0x0a000000; address <= 0x0a000100; ++address) {
                const auto has = [address](const Subnet &range) { return range.contains(address); };
                QCOMPARE(
                    int(std::ranges::count_if(written, has)), int(std::ranges::any_of(named, has)));
            }
        }
        for (const char *text : {"10.0.0.1/8", "10.0.0.0/33", "::1", "10.0.0.1 }", "all"})
            QVERIFY2(!parseAllowedRanges(text), text);
        QVERIFY(!parseAllowedRanges(QByteArray("10.0.0.1,").repeated(2000)));
    }

    void configurationDefaults();
    void invalidConfigurations();
    void leaseValues();
    void savedAssignment();
    void leaseDecisions();
    void racingNodesEndWithDisjointSubnets();
    void aNewSubnetIsFreeAndIsFoundIfOneExists();
    void options();
    void runtimesShareTheSubnet();
    void firewallChangesOnlyWhatDiffers();
    void exemptionPrecedesTheRulesOfDocker28();
    void clusterRanges();
    void chosenRangesAreDisjoint();
    void forwardedPacketsKeepValidChecksums();
};

void TestOverlayEngine::configurationDefaults()
{
    QD_PROVES("P8", "P18", "P38", "P39", "P41", "P42");
    const NetworkConfig plain = configOf(R"({"Network": "10.1.2.3/16"})");
    QCOMPARE(plain.network.text(), "10.1.0.0/16");
    QCOMPARE(plain.subnetLength, 24);
    QCOMPARE(formatIpv4(plain.subnetMin), "10.1.1.0");
    QCOMPARE(formatIpv4(plain.subnetMax), "10.1.255.0");
    QCOMPARE(backendName(plain.backend), "udp");
    QCOMPARE(plain.port, 8285);
    QVERIFY(plain.warnings.isEmpty());
    QCOMPARE(configOf(R"({"Network": "10.1.0.0/24"})").subnetLength, 26);

    const NetworkConfig vxlan = configOf(
        R"({"network": "10.1.0.0/16", "SubnetLen": null, "Typo": 1,
                "BACKEND": {"type": "VXLAN", "vni": 7, "Port": 0, "DirectRouting": true}})");
    QCOMPARE(vxlan.device(), "flannel.7");
    QCOMPARE(vxlan.port, 8472);
    QCOMPARE(vxlan.warnings.size(), 2);
    QVERIFY(vxlan.warnings.first().contains("\"Backend.DirectRouting\""));
}

void TestOverlayEngine::invalidConfigurations()
{
    QD_PROVES("P36", "P44", "P45");
    const auto with = [](const char *more) {
        return R"({"Network": "10.1.0.0/16", )" + QByteArray(more) + '}';
    };
    const QList<std::pair<QByteArray, QString>> cases{
        {"", "invalid JSON"},
        {"[]", "expected a JSON object"},
        {"{}", "Network is required"},
        {R"({"Network": "10.1.0.0"})", "not an IPv4 range"},
        {R"({"Network": "010.1.0.0/16"})", "not an IPv4 range"},
        {R"({"Network": "\u001b[2J"})", R"("\x1b[2J")"},
        {R"({"Network": "10.1.0.0/29"})", "too small"},
        {R"({"Network": "0.0.0.0/0"})", "reserved range"},
        {R"({"Network": "127.1.0.0/16"})", "reserved range 127.0.0.0/8"},
        {with(R"("SubnetLen": 17)"), "SubnetLen must be an integer from 18 to 30"},
        {with(R"("SubnetLen": "24")"), "SubnetLen must be"},
        {with(R"("SubnetLen": 24.5)"), "SubnetLen must be"},
        {with(R"("SubnetMin": "10.2.0.0")"), "SubnetMin is not in the range"},
        {with(R"("SubnetMax": "10.1.0.7")"), "SubnetMax is not on a SubnetLen boundary"},
        {with(R"("SubnetMin": "10.1.9.0", "SubnetMax": "10.1.8.0")"), "above SubnetMax"},
        {with(R"("Backend": "vxlan")"), "Backend must be an object"},
        {with(R"("Backend": {"Type": "aws-vpc"})"), "\"aws-vpc\" needs AWS"},
        {with(R"("Backend": {"Type": "gce"})"), "\"gce\" needs GCE"},
        {with(R"("Backend": {"Type": "ipip"})"), "unknown backend type"},
        {with(R"("Backend": {"Port": 65536})"), "Port must be"},
        {with(R"("Backend": {"Type": "vxlan", "VNI": 10000000})"), "VNI must be"},
        {with(R"("Backend": {"Type": "vxlan", "GBP": true})"), "GBP"},
        {QByteArray(20'000, ' '), "16"},
        {QByteArray(200, '['), "100"}};
    for (const auto &[json, cause] : cases) {
        const auto config = parseNetworkConfig(json);
        QVERIFY2(!config, json.constData());
        QVERIFY2(config.error().text().contains(cause), qPrintable(config.error().text()));
    }
}

void TestOverlayEngine::leaseValues()
{
    QD_PROVES("P19", "P20");
    QCOMPARE(
        formatLeaseValue(leaseHolderFor(Backend::Udp, 0xac1f0e61, "a")),
        R"({"PublicIP":"172.31.14.97"})");
    const QByteArray vxlan = R"({"PublicIP":"10.0.0.1","BackendType":"vxlan",)"
                             R"("BackendData":{"VtepMAC":"aa:bb:cc:dd:ee:ff"}})";
    QCOMPARE(formatLeaseValue(parseLeaseValue(vxlan).value_or(LeaseHolder())), vxlan);
    for (const char *mac : {"00:00:00:00:00:00", "ff:ff:ff:ff:ff:ff", "aabbccddeeff", "aa:bb"}) {
        const auto holder = parseLeaseValue(QByteArray(vxlan).replace("aa:bb:cc:dd:ee:ff", mac));
        QVERIFY2(holder && holder->vtepMac.isEmpty(), mac);
    }
    QVERIFY(!parseLeaseValue(R"({"PublicIP":"fd00::1"})"));
    QVERIFY(parseLeaseName(u"172.17.43.0-24") == subnet("172.17.43.0/24"));
    QVERIFY(!parseLeaseName(u"172.17.43.1-24"));
    QVERIFY(!parseLeaseName(u"172.17.43.0-33"));
}

void TestOverlayEngine::savedAssignment()
{
    const QByteArray text = R"({"Network": "10.1.0.0/16", "Backend": {"Type": "vxlan"}})";
    const Assignment saved{
        text,
        configOf(text),
        subnet("10.1.7.0/24"),
        {{subnet("10.1.8.0/24"), leaseHolderFor(Backend::Vxlan, 0xc0a80001, "b")}}};
    const QByteArray file = formatAssignment(saved);
    QVERIFY(parseAssignment(file).value_or(Assignment()) == saved);
    QVERIFY(!parseAssignment(file.left(file.size() / 2)));
    QVERIFY(!parseAssignment(QByteArray(file).replace("\"version\": 1", "\"version\": 2")));
    QVERIFY(!parseAssignment(QByteArray(file).replace("10.1.8.0", "10.2.8.0")));
}

void TestOverlayEngine::leaseDecisions()
{
    QD_PROVES("P49");
    LeaseRequest request = requestOf(configOf(R"({"Network": "10.0.0.0/24"})"), 1);
    const LeaseHolder other{0xc0a80002, {}, {}};
    Lease own{subnet("10.0.0.64/26"), request.holder, 5, 5, 86'400'000};
    QCOMPARE(stepFor(request, {own}), "hold 10.0.0.64/26");
    request.nowMs = 23LL * 3'600'000;
    QCOMPARE(stepFor(request, {own}), "update 10.0.0.64/26");
    own.expiresMs.reset();
    QCOMPARE(stepFor(request, {own}), "hold 10.0.0.64/26");

    // A reservation replaces the current lease, and the older of two overlapping leases wins.
    const Lease current{subnet("10.0.0.128/26"), request.holder, 1, 1, 999'000'000};
    request.previous = current.subnet;
    QCOMPARE(stepFor(request, {current, own}), "release 10.0.0.128/26");
    QCOMPARE(stepFor(request, {own, {subnet("10.0.0.0/25"), other, 4, 4}}), "release 10.0.0.64/26");
    QCOMPARE(stepFor(request, {own, {subnet("10.0.0.0/25"), other, 6, 6}}), "hold 10.0.0.64/26");

    QCOMPARE(stepFor(request, {}), "create 10.0.0.128/26");
    request.avoided = {subnet("10.0.0.64/26")};
    QCOMPARE(stepFor(request, {{subnet("10.0.0.128/27"), other}}), "create 10.0.0.192/26");
    QCOMPARE(stepFor(request, {{subnet("10.0.0.128/25"), other}}), "create 10.0.0.64/26");
    QVERIFY(stepFor(request, {{subnet("10.0.0.0/8"), {}}}).startsWith("out of subnets"));
}

/// Nodes decide from outdated views, leases expire, and the subnet length changes.
void TestOverlayEngine::racingNodesEndWithDisjointSubnets()
{
    QD_PROVES("A61", "P5");
    const QList<NetworkConfig> configs{
        configOf(R"({"Network": "10.0.0.0/21", "SubnetLen": 25})"),
        configOf(R"({"Network": "10.0.0.0/21", "Backend": {"Type": "vxlan"}})")};
    constexpr quint32 nodes = 7; // as many as the second configuration has subnets
    for (quint64 seed = 0; seed < 100; ++seed) {
        SeededRandom random(seed);
        LeaseStore store;
        QList<QList<Lease>> views(nodes);
        const auto decide = [&](quint32 node, const NetworkConfig &config) {
            const auto step = nextLeaseStep(requestOf(config, node), views.at(node), random);
            if (step)
                store.apply(*step);
        };
        for (int i = 0; i < 150; ++i) {
            const auto node = quint32(random.below(nodes));
            if (random.below(3) == 0)
                views[node] = store.leases.values();
            if (random.below(20) == 0 && !store.leases.isEmpty())
                store.leases.remove(store.leases.firstKey());
            decide(node, configs.at(qsizetype(random.below(2))));
        }
        const NetworkConfig &last = configs.first();
        for (quint32 i = 0; i < nodes * 30; ++i) {
            views[i % nodes] = store.leases.values();
            decide(i % nodes, last);
        }
        std::set<Ipv4> holders;
        for (const Lease &lease : std::as_const(store.leases)) {
            QVERIFY2(last.allows(lease.subnet), QByteArray::number(seed).constData());
            QVERIFY(holders.insert(lease.holder.publicIp).second);
        }
        QCOMPARE(holders.size(), nodes);
    }
}

void TestOverlayEngine::aNewSubnetIsFreeAndIsFoundIfOneExists()
{
    const NetworkConfig config = configOf(R"({"Network": "10.0.0.0/20"})");
    for (quint64 seed = 0; seed < 2000; ++seed) {
        SeededRandom random(seed);
        QList<Lease> leases(qsizetype(random.below(20)));
        for (Lease &lease : leases) {
            const auto address = Ipv4(config.network.address - 512 + random.below(5120));
            lease.subnet = Subnet{address, 21 + int(random.below(8))}.masked();
        }
        const auto isFree = [&leases](const Subnet &candidate) {
            return std::ranges::none_of(
                leases, [&](const Lease &lease) { return lease.subnet.overlaps(candidate); });
        };
        bool hasFree = false;
        for (Ipv4 address = config.subnetMin; address <= config.subnetMax; address += 256)
            hasFree = hasFree || isFree({address, 24});
        const auto step = nextLeaseStep(requestOf(config, 1), leases, random);
        QCOMPARE(step.has_value(), hasFree);
        QVERIFY(!step || (config.allows(step->lease.subnet) && isFree(step->lease.subnet)));
    }
}

void TestOverlayEngine::options()
{
    QD_PROVES("P26");
    const auto options = parseFlannelOptions(
        "FLANNELD_IFACE=eth0\nFLANNELD_IFACE=\"eth1\"\nFLANNELD_IP_MASQ=False\n"
        "FLANNELD_ETCD_PREFIX=/coreos.com/network/blue/\nFLANNELD_ETCD_PASSWORD=secret\n");
    QVERIFY(options);
    QCOMPARE(options->interface, "eth1");
    QCOMPARE(options->prefix, "/coreos.com/network/blue");
    QVERIFY(!options->masquerade);
    QVERIFY(options->warnings.join(u' ').endsWith(": FLANNELD_ETCD_PASSWORD"));
    for (const char *bad :
         {"FLANNELD_IP_MASQ=maybe", "FLANNELD_PUBLIC_IP=$public_ipv4", "FLANNELD_SUBNET_FILE=a",
          "FLANNELD_ETCD_PREFIX=/coreos.com/network/../x",
          "FLANNELD_SUBNET_LEASE_RENEW_MARGIN=1440"})
        QVERIFY2(!parseFlannelOptions(bad), bad);
}

void TestOverlayEngine::runtimesShareTheSubnet()
{
    LocalNetwork local{subnet("10.1.0.0/16"), subnet("10.1.7.0/24"), 1450, false};
    QCOMPARE(
        nativeEnvironment(local),
        "SUBNET=10.1.7.128/25\nGATEWAY=10.1.7.129\nMTU=1450\nIPMASQ=true\nNETWORK=10.1.0.0/16\n");
    const QByteArray docker = dockerEnvironment(local, "DOCKER_OPT_MTU=1\nDOCKER_OPTS=-D");
    QCOMPARE(
        docker, "DOCKER_OPT_BIP=\"--bip=10.1.7.1/25\"\nDOCKER_OPT_IPMASQ=\"--ip-masq=true\"\n"
                "DOCKER_OPT_MTU=\"--mtu=1450\"\nDOCKER_OPTS=-D\n");
    QCOMPARE(dockerEnvironment(std::nullopt, docker), "DOCKER_OPTS=-D\n");
    local.subnet.length = 30;
    QVERIFY(local.dockerRange() == local.subnet);
    QVERIFY(nativeEnvironment(local).isEmpty());
}

void TestOverlayEngine::firewallChangesOnlyWhatDiffers()
{
    const LocalNetwork local{subnet("10.1.0.0/16"), subnet("10.1.7.0/24"), 1450, true};
    const QByteArray saved = firewallChanges({}, local); // also the format of iptables-save
    QCOMPARE(firewallChanges(saved, local), "");
    QCOMPARE(firewallChanges("*filter\n-A FORWARD -j DOCKER-USER\nCOMMIT\n", std::nullopt), "");
    const QByteArray jump = "-A FORWARD -j FLANNEL-FWD\n";
    QCOMPARE(
        firewallChanges(QByteArray(saved).replace(jump, ""), local),
        "*filter\n" + jump + "COMMIT\n");
    QCOMPARE(
        firewallChanges(QByteArray(saved).replace(jump, jump + jump), local),
        "*filter\n-D FORWARD -j FLANNEL-FWD\nCOMMIT\n");
    QVERIFY(firewallChanges(saved, std::nullopt)
                .endsWith(":FLANNEL - [0:0]\n-D POSTROUTING -j FLANNEL\n-X FLANNEL\nCOMMIT\n"));
}

void TestOverlayEngine::exemptionPrecedesTheRulesOfDocker28()
{
    const Chain chain{"filter", "FORWARD", "X", {"-j ACCEPT"}, " -j DOCKER-FORWARD"};
    const QByteArray head = "*filter\n:X - [0:0]\n-A X -j ACCEPT\n-A FORWARD -j DOCKER-USER\n";
    const QByteArray own = "-A FORWARD -j X\n";
    const QByteArray docker = "-A FORWARD -j DOCKER-FORWARD\n";
    const QByteArray insert = "-I FORWARD 2 -j X\nCOMMIT\n";
    QCOMPARE(chainChanges(head + own + docker, chain), "");
    QCOMPARE(chainChanges(head + docker, chain), "*filter\n" + insert);
    QCOMPARE(chainChanges(head + docker + own, chain), "*filter\n-D FORWARD -j X\n" + insert);

    const QByteArray user = "-A FORWARD -j DOCKER-USER\n";
    const QByteArray tooEarly = QByteArray(head).replace(user, own + user);
    QCOMPARE(chainChanges(tooEarly + docker, chain), "*filter\n-D FORWARD -j X\n" + insert);
    // It cannot both follow the one and precede the other, so it stays.
    QCOMPARE(chainChanges(QByteArray(head).replace(user, own + docker + user), chain), "");
}

void TestOverlayEngine::clusterRanges()
{
    const auto choose = [](const char *pods, const char *services, const QList<UsedRange> &used) {
        const auto ranges = chooseClusterRanges(pods, services, used);
        if (!ranges)
            return ranges.error().text();
        return (ranges->pods ? ranges->pods->text() : "none") + ' ' + ranges->services.text();
    };
    const Subnet all = subnet("10.0.0.0/8");
    QCOMPARE(choose("", "", {}), "10.244.0.0/16 10.100.0.0/16");
    QCOMPARE(choose("none", "10.9.0.0/24", {}), "none 10.9.0.0/24");
    QCOMPARE(choose("", "", {{all, "lan"}}), "172.28.0.0/16 172.29.0.0/16");
    QCOMPARE(choose("", "", {{all, "vpn", true}}), "10.244.0.0/16 10.100.0.0/16");
    QCOMPARE(choose("10.100.0.0/16", "", {}), "10.100.0.0/16 10.101.0.0/16");
    QCOMPARE(choose("", "10.244.8.0/24", {}), "10.245.0.0/16 10.244.8.0/24");
    QVERIFY(choose("10.0.0.0/8", "10.9.0.0/24", {}).contains("overlaps the pod network"));
    QVERIFY(choose("", "", {{subnet("0.0.0.0/0"), "all"}}).startsWith("No free Service network"));
    QVERIFY(choose("10.1.2.3/16", "", {}).contains("starts at 10.1.0.0/16"));
    QVERIFY(choose("127.1.0.0/16", "", {}).contains("reserved"));
    QVERIFY(choose("", "10.9.0.0/25", {}).contains("from 12 to 24"));

    const auto stored = parseClusterRanges(
        R"({"arePodsRequested":true,"pods":"10.32.0.0/16","services":"10.9.0.0/24","version":1})");
    QVERIFY(stored == ClusterRanges({subnet("10.32.0.0/16"), subnet("10.9.0.0/24"), true}));
    QVERIFY(!parseClusterRanges(R"({"services":"10.9.0.0/24","version":2})"));
}

void TestOverlayEngine::chosenRangesAreDisjoint()
{
    SeededRandom random(1);
    const auto anyRange = [&random] {
        return Subnet{Ipv4(0x0a000000 + random.below(1 << 24)), int(8 + random.below(17))}.masked();
    };
    int accepted = 0;
    for (int i = 0; i < 2000; ++i) {
        const Subnet lan = anyRange();
        const QString pods = i % 2 ? anyRange().text() : QString();
        const QString services = i % 3 ? anyRange().text() : QString();
        const auto ranges = chooseClusterRanges(pods, services, {{lan, "lan"}});
        if (!ranges)
            continue;
        ++accepted;
        const Subnet podRange = ranges->pods.value_or(lan);
        QVERIFY(!podRange.overlaps(lan) && !podRange.overlaps(ranges->services));
        QVERIFY(!ranges->services.overlaps(lan));
        QVERIFY(parseClusterRanges(formatClusterRanges(*ranges)) == *ranges);
    }
    QVERIFY(accepted > 500);
}

void TestOverlayEngine::forwardedPacketsKeepValidChecksums()
{
    SeededRandom random(1);
    for (int i = 0; i < 20'000; ++i) {
        QList<quint8> bytes = randomPacket(random);
        const Packet packet(bytes.data(), size_t(bytes.size()));
        const PacketHeader header = parsePacketHeader(packet).value_or(PacketHeader());
        QVERIFY(header.size >= 20 && !parsePacketHeader(packet.first(header.size - 1)));
        const int ttl = packet[8];
        QCOMPARE(decrementTtl(packet), ttl > 1);
        QCOMPARE(int(packet[8]), ttl > 1 ? ttl - 1 : ttl);
        QCOMPARE(internetChecksum(packet.first(header.size)), 0);

        QByteArray reply = unreachablePacket(packet, header);
        QCOMPARE(reply.isEmpty(), header.protocol == 1);
        if (reply.isEmpty())
            continue;
        QCOMPARE(parsePacketHeader(viewOf(reply)).value_or(header).destination, header.source);
        QCOMPARE(internetChecksum(viewOf(reply).first(20)), 0);
        QCOMPARE(internetChecksum(viewOf(reply).subspan(20)), 0);
    }
}

QD_TEST_MAIN(TestOverlayEngine)
#include "tst_overlay_engine.moc"
