// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/device_changes.h"
#include "agent/network/mesh/state.h"
#include "shared/base/random.h"

#include <QTemporaryDir>
#include <QTest>
#include <set>

using namespace qd;
using namespace qd::mesh;

namespace {

constexpr Subnet kRange{0x0ad10000, 16};

Ipv4 inner(int number)
{
    return kRange.address + Ipv4(number);
}

Member member(int number, const QStringList &local = {}, const QStringList &outside = {})
{
    return {
        .machineId = QString::number(number),
        .name = QString("node-%1").arg(number),
        .publicKey = QByteArray(32, char(number)).toBase64(),
        .address = network::formatIpv4(inner(number)),
        .outside = outside,
        .local = local};
}

/// Nodes 1 to `count`. A packet arrives only over the link by which its receiver expects it.
struct Model {
    QMap<Ipv4, Paths> nodes;
    std::set<std::pair<Ipv4, Ipv4>> cut;

    explicit Model(int count)
    {
        QList<Member> members;
        for (int number = 1; number <= count; ++number)
            members << member(number);
        for (const Member &self : std::as_const(members))
            nodes[addressOf(self)].setPeers(peersOf(self, members), {});
    }
    bool isLinked(Ipv4 a, Ipv4 b) const { return a != b && !cut.contains(std::minmax(a, b)); }
    Ipv4 relay(Ipv4 from, Ipv4 to) const
    {
        const QList<PeerPlan> plan = nodes[from].plan();
        return std::ranges::find(plan, to, &PeerPlan::address)->relay;
    }
    bool carries(Ipv4 a, Ipv4 b) const
    {
        const auto isDirect = [this](Ipv4 one, Ipv4 other) {
            return isLinked(one, other) && relay(one, other) == 0 && relay(other, one) == 0;
        };
        const Ipv4 via = relay(a, b);
        return via == 0 ? isDirect(a, b)
                        : via == relay(b, a) && isDirect(a, via) && isDirect(via, b);
    }
    void runRound()
    {
        for (const Ipv4 self : nodes.keys()) {
            for (const Probe &probe : nodes[self].nextRound({}).probes) {
                const Ipv4 peer = probe.target & ~kLinkAddressBit;
                if (peer == probe.target || !isLinked(self, peer))
                    continue;
                nodes[self].noteReply(probe, 1);
                nodes[peer].noteReport(self, nodes[self].directLinks());
            }
        }
    }
};

/// Runs rounds in which node 2 replies from `endpoint`, unless that is empty. Returns the dials.
QStringList run(Paths &paths, const Surroundings &around, int rounds, const QString &endpoint = {})
{
    QStringList dials;
    for (int i = 0; i < rounds; ++i) {
        const Paths::Round round = paths.nextRound(around);
        dials << round.dials.values();
        paths.noteEndpoint(inner(2), endpoint);
        for (const Probe &probe : endpoint.isEmpty() ? QList<Probe>() : round.probes)
            paths.noteReply(probe, 40'000);
    }
    return dials;
}

} // namespace

class TestMesh : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void bothEndsChooseOneRelay()
    {
        for (quint64 seed = 0; seed < 20; ++seed) {
            SeededRandom random(seed);
            Model model(5);
            const QList<Ipv4> all = model.nodes.keys();
            for (int change = 0; change < 4; ++change) {
                model.cut.clear();
                for (int i = 0; i < 8; ++i)
                    model.cut.insert(
                        std::minmax(all[int(random.below(5))], all[int(random.below(5))]));
                for (int i = 0; i < Paths::kMaxMissed + 3; ++i)
                    model.runRound();
                for (int pair = 0; pair < 25; ++pair) {
                    const Ipv4 a = all[pair / 5];
                    const Ipv4 b = all[pair % 5];
                    const bool hasWay = std::ranges::any_of(all, [&](Ipv4 via) {
                        return model.isLinked(a, via) && (via == b || model.isLinked(via, b));
                    });
                    QVERIFY2(a == b || model.carries(a, b) == hasWay, QByteArray::number(seed));
                }
            }
        }
    }

    void aRestartKeepsTheRelayAndTheEndpoint()
    {
        Paths paths;
        paths.setPeers(
            {member(2, {"192.0.2.2/32"}), member(3)},
            {{"10.209.0.2", "192.0.2.9:1"}, {"10.209.0.3", {}, "10.209.0.2", 1200}});
        QCOMPARE(run(paths, {{"192.0.2.1/32"}}, Paths::kMaxMissed), QStringList());
        QCOMPARE(paths.plan().last().relay, inner(2));
        QCOMPARE(paths.plan().last().mtu, 1200);
        QCOMPARE(paths.rows(member(1)).first().path, MeshLink::Path::Down);
    }

    void triesOnlyEndpointsThatCanWork()
    {
        const Member peer = member(
            2, {"2001:db8::2/64", "192.168.1.10/24", "192.168.1.11/24", "10.244.3.1/24"},
            {"home.example", "unknown.example", "127.0.0.1"});
        Surroundings around{
            {"192.168.1.10/24"}, {kRange, {0x0af40300, 24}}, {}, {{"home.example", {"192.0.2.7"}}}};
        const QStringList seen{"192.0.2.7:4000", "10.209.0.2:1", "remove"};
        QCOMPARE(
            endpointsOf(peer, seen, around).join(u' '),
            "192.168.1.11:51871 192.0.2.7:51871 192.0.2.7:4000");
        around.local = QStringList{"198.51.100.1/32", "2001:db8:1::1/64"};
        QCOMPARE(endpointsOf(peer, {}, around).join(u' '), "192.0.2.7:51871 [2001:db8::2]:51871");
    }

    void returnsToTheLastEndpointAtEverySecondTurn()
    {
        const Surroundings around{{"192.168.1.10/24"}};
        Paths paths;
        paths.setPeers({member(2, {}, {"192.0.2.1", "192.0.2.2", "192.0.2.3"})}, {});
        run(paths, around, 10, "192.0.2.3:51871");
        const QString dials = run(paths, around, 7 * Paths::kRoundsPerEndpoint).join(u' ');
        QCOMPARE(QString(dials).remove("192.0.2.").remove(":51871"), "1 2 3 1 3 2 3");
    }

    void prefersTheLanAndRemembersItsSite()
    {
        const Surroundings around{{"192.168.1.10/24"}};
        const QString lan = "192.168.1.11:51871";
        Paths paths;
        paths.setPeers({member(2, {"192.168.1.11/24"})}, {{"10.209.0.2", "192.0.2.7:1"}});
        QCOMPARE(run(paths, around, 100, "192.0.2.7:1"), QStringList(3, lan));
        QCOMPARE(paths.site(member(3)), "node-3");
        QCOMPARE(run(paths, around, 100, lan), QStringList());
        QCOMPARE(paths.site(member(3)), "node-3"); // 40 ms away
        paths.noteReply({inner(2)}, 500);
        run(paths, around, Paths::kRoundsPerEndpoint, lan);
        QVERIFY(!paths.needsBeacon());
        run(paths, around, 100);
        QCOMPARE(paths.site(member(3)), "node-2");
        QVERIFY(paths.needsBeacon());
        paths.noteBeacon(member(2).publicKey, "192.168.1.77");
        QCOMPARE(run(paths, around, Paths::kRoundsPerEndpoint), {"192.168.1.77:51871"});
    }

    void findsTheMtu()
    {
        MtuSearch search;
        const auto after = [&search](int rounds, int limit) {
            for (int i = 0; i < rounds; ++i) {
                for (const int size : search.nextRound())
                    search.noteReply(size <= limit ? size : 0);
            }
            return search.mtu();
        };
        QCOMPARE(after(200, 1440), 1420);
        QCOMPARE(after(11, 1220), 1200);
        QCOMPARE(after(20, 0), 1200);
        QCOMPARE(after(11, 600), 576);
        QCOMPARE(after(125, 1440), 1420);
    }

    void changesOnlyWhatDiffers()
    {
        const DeviceDump dump =
            parseDump("secret\tself\t51871\toff\n"
                      "B\t(none)\t192.0.2.7:4000\t10.209.128.2/32,10.209.0.2/32\t1\t2\t3\t20\n");
        DevicePlan plan{inner(1), {{"B", inner(2), 0, 1420, "192.0.2.1:1"}}};
        QCOMPARE(peerChanges(dump, plan, {}), QStringList());
        QCOMPARE(peerChanges(dump, {}, {}).join(u' '), "peer B remove");
        plan.peers[0].isEntry = true; // but no table confines it yet
        plan.peers.append({"C", inner(3), inner(2), 1420, "192.0.2.3:1"});
        QCOMPARE(
            peerChanges(dump, plan, {{{0x0af40300, 24}, inner(3)}}).join(u' '),
            "peer B allowed-ips 10.209.0.2/32,10.209.0.3/32,10.209.128.2/32,10.244.3.0/24 "
            "persistent-keepalive 20 "
            "peer C endpoint 192.0.2.3:1 allowed-ips 10.209.128.3/32 persistent-keepalive 20");
    }

    void checksMembersAndRanges()
    {
        Member twin = member(4);
        twin.publicKey = member(2).publicKey;
        const QList<Member> members{
            member(3),      member(1),      member(2), twin, member(5, {}, {"a b"}),
            member(0x8006), member(0x10007)};
        QVERIFY(peersOf(member(1), members) == QList({member(2), member(3)}));
        QVERIFY(isSameMember(member(4), member(4, {"192.0.2.1/24"})));
        QVERIFY(!isSameMember(member(4), twin));
        QCOMPARE(nextAddress(kRange, inner(9), members), inner(10));
        QCOMPARE(nextAddress(kRange, inner(0x7ffe), members), inner(6));
        QCOMPARE(chooseNetwork("on", {{{inner(0), 24}, "a LAN"}})->text(), "10.173.0.0/16");
        for (const char *text : {"yes", "10.1.0.0/24", "10.1.0.1/16", "8.8.0.0/16", "127.1.0.0/16"})
            QVERIFY2(!chooseNetwork(text, {}), text);
    }

    void keepsItsEntryNodeUntilThatIsDown()
    {
        Paths paths;
        paths.setPeers(
            {member(2, {"10.0.0.2/24"}), member(3, {"203.0.113.3/24"}),
             member(4, {"203.0.113.4/24"})},
            {{member(2).address, "203.0.113.2:1"},
             {member(3).address, "203.0.113.3:1"},
             {member(4).address, "203.0.113.4:1"}});
        const auto entryWith =
            [&paths](const QList<int> &live, const QString &own = "192.168.1.2/24") {
                for (int round = 0; round < 2 * Paths::kMaxMissed; ++round) {
                    paths.nextRound({{own}});
                    for (const int number : live)
                        paths.noteReply({linkAddress(inner(number))}, 40'000);
                }
                const QList<PeerPlan> plan = paths.plan();
                const auto entry = std::ranges::find_if(plan, &PeerPlan::isEntry);
                return entry == plan.end() ? 0 : entry->address;
            };
        QCOMPARE(entryWith({2, 3, 4}), inner(3));
        QCOMPARE(entryWith({2, 4}), inner(4));
        QCOMPARE(entryWith({2, 3, 4}), inner(4));
        QCOMPARE(entryWith({2, 3, 4}, "198.51.100.2/24"), Ipv4(0));
    }

    void readsVersion1OfItsState()
    {
        const auto state =
            loadState(qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/network/mesh/version1");
        QVERIFY2(state, qPrintable(state ? QString() : state.error().text()));
        QVERIFY(state->hasMoved);
        QCOMPARE(state->peers.size(), state->paths.size());
        QVERIFY(std::ranges::any_of(state->paths, &KnownPath::isLan));
        const QTemporaryDir directory;
        QCOMPARE(loadState(directory.path()).error().code, code::notFound);
        QVERIFY(saveState(directory.path(), *state));
        QVERIFY(loadState(directory.path()) == *state);
        QVERIFY(QFile::resize(statePath(directory.path()), 100));
        QCOMPARE(loadState(directory.path()).error().code, code::corrupt);
    }
};

QTEST_GUILESS_MAIN(TestMesh)
#include "tst_mesh.moc"
