// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/network/overlay/engine/node_traffic.h"
#include "agent/network/overlay/engine/wireguard_config.h"
#include "agent/operations/addresses/engine/allocation.h"
#include "agent/operations/addresses/engine/lease.h"
#include "agent/operations/addresses/engine/pool_site.h"
#include "tests/support/proof.h"

#include <array>

using namespace qd;
using namespace qd::addresses;

namespace {

/// Three voters and two workers that compete for one address. A kernel keeps it for as long as it
/// may.
class LeaseSimulation {
public:
    static constexpr int kNodes = 5;

    LeaseSimulation(quint64 seed, qint64 lingerMs)
        : m_random(seed)
        , m_lingerMs(lingerMs)
    {
        for (int node = 0; node < kNodes; ++node)
            restart(node);
    }

    int overlaps = 0;
    int moves = 0;
    int holder = -1;
    int keeps = 0;
    bool storesReservations = true;
    qint64 now = 0;

    void run(qint64 durationMs)
    {
        for (const qint64 end = now + durationMs; now < end; now += 10) {
            while (!m_messages.empty() && m_messages.begin()->first <= now)
                m_messages.extract(m_messages.begin()).mapped()();
            for (int node = 0; node < kNodes; ++node) {
                if (now >= m_nodes[node].thawsMs && now >= m_nodes[node].claimant.nextRequestMs())
                    request(node);
            }
        }
    }
    void freeze(int node, qint64 durationMs) { m_nodes[node].thawsMs = now + durationMs; }
    /// The agent releases the address as it stops, and the next one starts soon.
    void handOver(int node)
    {
        m_nodes[node].presentUntilMs = 0;
        m_nodes[node].claimant.setWanted({});
        request(node);
        run(20);
        restart(node);
    }
    /// The holder's agent restarts on request, if every voter confirms its reservation.
    void keepAndRestart(qint64 downMs)
    {
        Machine &machine = m_nodes[holder];
        m_stored.append({QString::number(m_random.next()), {kAddress}, QString::number(holder)});
        bool isConfirmed =
            now >= machine.thawsMs && now < machine.claimant.renewableUntilMs(kAddress);
        for (const QString &name : std::as_const(m_voters)) {
            Machine &voter = m_nodes[name.toInt()];
            if (now >= machine.cutUntilMs[name.toInt()] && now >= voter.thawsMs)
                voter.arbiter.setReservations(m_stored, now);
            else
                isConfirmed = false;
        }
        if (!isConfirmed)
            return;
        ++keeps;
        machine.presentUntilMs = machine.keptUntilMs = now + kReservationMs;
        restart(holder);
        freeze(holder, downMs);
    }
    bool isPresent() const { return holder >= 0 && now < m_nodes[holder].presentUntilMs; }
    void injectFault()
    {
        const int node = holder >= 0 && below(2) == 0 ? holder : int(below(kNodes));
        const Arbiter &leader = m_nodes[m_voters.first().toInt()].arbiter;
        m_stored.removeIf([&](const auto &each) { return leader.hasEnded(each.id, now); });
        switch (below(7)) {
        case 6:
            return holder < 0 ? void()
                              : keepAndRestart(below(4) == 0 ? below(20'000) : below(3000));
        case 0:
            return restart(node);
        case 1:
            return freeze(node, below(4000));
        case 2:
            for (qint64 &until : m_nodes[node].cutUntilMs)
                until = below(3) == 0 ? 0 : now + below(5000);
            return;
        case 3:
            m_maxDelayMs = below(3) == 0 ? 600 : 20;
            return;
        case 4: // a node stops being a candidate, and becomes one again
            if (m_nodes[node].placedIn == m_nodes[node].run)
                m_nodes[node].presentUntilMs = 0;
            m_nodes[node].claimant.setWanted({});
            return m_nodes[node].claimant.setWanted({kAddress});
        default: // as in Raft, the voters change one at a time
            if (const QString name = QString::number(node); !m_voters.contains(name)) {
                resetArbiter(node);
                m_voters.append(name);
                m_voters.sort();
            } else if (m_voters.size() > 1) {
                m_voters.removeOne(name);
            }
        }
    }

private:
    struct Machine {
        Arbiter arbiter;
        Claimant claimant{0};
        int run = 0;
        int placedIn = 0; ///< the run that has added the address
        qint64 thawsMs = 0;
        qint64 presentUntilMs = 0;
        qint64 keptUntilMs = 0;
        std::array<qint64, kNodes> cutUntilMs{};
    };
    static inline const QString kAddress = "10.0.0.100";

    qint64 below(qint64 bound) { return qint64(m_random.below(bound)); }
    void resetArbiter(int node)
    {
        m_nodes[node].arbiter = {};
        if (storesReservations)
            m_nodes[node].arbiter.setReservations(m_stored, now);
    }
    void restart(int node)
    {
        Machine &machine = m_nodes[node];
        ++machine.run;
        resetArbiter(node);
        machine.claimant = Claimant(m_random.next());
        machine.claimant.setWanted({kAddress});
    }
    void send(int from, int to, std::function<void()> deliver)
    {
        if (from == to || now >= m_nodes[from].cutUntilMs[to])
            m_messages.emplace(
                std::max(now + (from == to ? 0 : below(m_maxDelayMs)), m_nodes[to].thawsMs),
                std::move(deliver));
    }
    void request(int node)
    {
        m_nodes[node].claimant.setKeeps(now < m_nodes[node].keptUntilMs);
        const api::AddressLease lease = m_nodes[node].claimant.takeRequest(now);
        for (const QString &name : std::as_const(m_voters)) {
            send(node, name.toInt(), [=, this, run = m_nodes[node].run] {
                const auto reply = m_nodes[name.toInt()].arbiter.vote(
                    QString::number(node), lease, {kAddress}, m_voters, now);
                send(name.toInt(), node, [=, this] {
                    if (run == m_nodes[node].run &&
                        m_nodes[node].claimant.noteReply(name, lease.sequence, reply, now))
                        place(node);
                });
            });
        }
    }
    void place(int node)
    {
        for (int other = 0; other < kNodes; ++other)
            overlaps += int(other != node && now < m_nodes[other].presentUntilMs);
        Machine &machine = m_nodes[node];
        machine.presentUntilMs = machine.claimant.renewableUntilMs(kAddress) + m_lingerMs;
        machine.placedIn = machine.run;
        machine.keptUntilMs = 0;
        moves += int(std::exchange(holder, node) != node);
    }

    SeededRandom m_random;
    qint64 m_lingerMs;
    qint64 m_maxDelayMs = 10;
    QStringList m_voters{"0", "1", "2"};
    QList<api::AddressReservation> m_stored;
    std::array<Machine, kNodes> m_nodes;
    std::multimap<qint64, std::function<void()>> m_messages;
};

/// The numbers of overlaps and of moves.
std::pair<int, int> simulateFaults(quint64 seed, qint64 lingerMs, bool storesReservations = true)
{
    LeaseSimulation simulation(seed, lingerMs);
    simulation.storesReservations = storesReservations;
    SeededRandom random(~seed);
    for (int fault = 0; fault < 40; ++fault) {
        simulation.run(qint64(random.below(2000)));
        simulation.injectFault();
    }
    return {simulation.overlaps, simulation.moves};
}

Pool poolOf(const QString &name, const QString &ranges, bool isManual = false)
{
    return parsePool({name, ranges, {}, isManual}).value_or(Pool());
}

} // namespace

class TestAddresses : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aPoolStaysInOneSiteOfTheMesh()
    {
        const auto member = [](const QString &id, const QString &site, const QStringList &local) {
            return api::MeshMember{
                .machineId = id, .address = "10.209.0." + id, .local = local, .site = site};
        };
        MeshMembers members{
            member("1", "server", {"203.0.113.5/24"}),
            member("2", "home", {"192.168.1.10/24", "192.168.1.100/32"}),
            member("3", "home", {"192.168.1.11/24", "fd00::1/64"})};
        const auto outcome = [&members](const api::AddressPoolSet &settings) {
            const Pool pool = *parsePool(settings);
            QString text = checkOnMesh(pool, members) ? "accepted:" : "refused:";
            for (const api::MeshMember &each : std::as_const(members)) {
                if (siteObstacle(pool, members, each.machineId).isEmpty())
                    text += u' ' + each.machineId;
            }
            return text;
        };
        QCOMPARE(outcome({"lan", "192.168.1.100"}), "accepted: 2 3");
        QCOMPARE(outcome({"lan", "192.168.1.100", "eth0"}), "accepted: 2 3");
        QCOMPARE(outcome({"lan", "192.168.1.11"}), "refused: 2 3");
        QCOMPARE(outcome({"lan", "10.209.7.7"}), "refused: 1 2 3");
        QCOMPARE(outcome({"lan", "172.16.0.1", "eth0"}), "refused: 1");
        QCOMPARE(outcome({"lan", "172.16.0.1", "eth0", false, "home"}), "accepted: 2 3");
        QCOMPARE(outcome({"lan", "192.168.1.100", {}, false, "hoem"}), "refused:");

        members.prepend(member("10", "cabin", {"192.168.1.10/24"}));
        QCOMPARE(outcome({"lan", "192.168.1.100"}), "refused: 2 3");
        QCOMPARE(outcome({"lan", "192.168.1.11", {}, false, "cabin"}), "accepted: 10");

        // Both nodes of the home are replaced in turn, and each removal renames it.
        Pool pool = *parsePool({"lan", "192.168.1.100", {}, false, "home"});
        for (const QString id : {"11", "12"}) {
            followSite(pool, members);
            pool = parseTable(formatTable({{{"lan", pool}}, {}}))->pools.first();
            members.removeAt(2);
            members.last().site = "after-" + id;
            members.append(member(id, members.last().site, {"192.168.1.12/24"}));
            QCOMPARE(siteObstacle(pool, members, id), "");
            QVERIFY(!siteObstacle(pool, members, "10").isEmpty());
        }

        members.clear();
        QCOMPARE(outcome({"lan", "192.168.1.100"}), "accepted:");
        QCOMPARE(outcome({"lan", "192.168.1.100", {}, false, "home"}), "refused:");
        QVERIFY(!formatTable({{{"lan", *parsePool({"lan", "10.0.0.1"})}}, {}}).contains("site"));
    }

    void theNamespaceWithTheFewestGetsTheNextAddress()
    {
        Table table;
        QVERIFY(setPool(table, parsePool({"lan", "10.0.0.1-10.0.0.2"}).value()));
        allocate(table, {{"service/a/1"}, {"service/a/2"}}, {});
        allocate(table, {{"service/a/0"}, {"service/a/1"}, {"service/b/1"}}, {});
        QCOMPARE(table.find("service/a/1")->address, "10.0.0.1");
        QCOMPARE(table.find("service/b/1")->address, "10.0.0.2");
    }

    void neverOnTwoNodes()
    {
        int moves = 0;
        for (quint64 seed = 1; seed <= 200; ++seed) {
            const auto outcome = simulateFaults(seed, kMaxKernelLingerMs);
            QVERIFY2(outcome.first == 0, qPrintable(QString("seed %1").arg(seed)));
            moves += outcome.second;
        }
        QVERIFY(moves > 400);
    }

    void simulationDetectsASlowerKernel()
    {
        int overlaps = 0;
        for (quint64 seed = 1; seed <= 30; ++seed)
            overlaps += simulateFaults(seed, kMaxKernelLingerMs + 300).first;
        QVERIFY(overlaps > 0);
    }

    void simulationDetectsAForgottenReservation()
    {
        int overlaps = 0;
        for (quint64 seed = 1; seed <= 200 && overlaps == 0; ++seed)
            overlaps += simulateFaults(seed, kMaxKernelLingerMs, false).first;
        QVERIFY(overlaps > 0);
    }

    void staysThroughARequestedRestart()
    {
        for (quint64 seed = 1; seed <= 50; ++seed) {
            LeaseSimulation simulation(seed, kMaxKernelLingerMs);
            simulation.run(5000 + qint64(seed));
            simulation.keepAndRestart(150 * qint64(seed));
            for (qint64 ms = 0; ms < 150 * qint64(seed) + 4000; ms += 100) {
                simulation.run(100);
                QVERIFY(simulation.isPresent());
            }
            QCOMPARE(std::pair(simulation.keeps, simulation.moves), std::pair(1, 1));

            simulation.freeze(simulation.holder, 60'000); // now it dies
            simulation.run(3000);
            QCOMPARE(simulation.moves, 2);
        }
    }

    void anAgentThatDoesNotReturnLosesItAfter15Seconds()
    {
        LeaseSimulation simulation(1, kMaxKernelLingerMs);
        simulation.run(5000);
        simulation.keepAndRestart(60'000);
        simulation.run(14'990);
        QCOMPARE(simulation.moves, 1);
        simulation.run(700);
        QCOMPARE(std::pair(simulation.moves, simulation.overlaps), std::pair(2, 0));
    }

    void aReleaseEndsAReservationThatHasFailed()
    {
        Claimant claimant(1);
        claimant.noteReservation("id");
        Arbiter arbiter;
        arbiter.setReservations({{"id", {"ip"}, "a"}}, 0);
        arbiter.vote("a", claimant.takeRequest(0), {"ip"}, {"v"}, 0);
        QCOMPARE(arbiter.holderOf("ip", 0), "a");
        claimant.setKeeps(false);
        arbiter.vote("a", claimant.takeRequest(1), {"ip"}, {"v"}, 1);
        QVERIFY(arbiter.hasEnded("id", 1));
    }

    void movesWithinThreeSeconds()
    {
        for (quint64 seed = 1; seed <= 250; ++seed) {
            LeaseSimulation simulation(seed, kMaxKernelLingerMs);
            simulation.run(5000 + qint64(seed));
            QCOMPARE(simulation.moves, 1);
            simulation.freeze(simulation.holder, 60'000);
            simulation.run(3000);
            QVERIFY2(simulation.moves == 2, qPrintable(QString("seed %1").arg(seed)));
        }
    }

    void aRestartedAgentDoesNotWinTheAddressBack()
    {
        for (quint64 seed = 1; seed <= 100; ++seed) {
            LeaseSimulation simulation(seed, kMaxKernelLingerMs);
            simulation.run(5000 + 7 * qint64(seed));
            simulation.handOver(simulation.holder);
            simulation.run(1200);
            QVERIFY2(simulation.moves == 2, qPrintable(QString("seed %1").arg(seed)));
        }
    }

    void aRestartedAgentWithoutASuccessorGetsTheAddress()
    {
        Arbiter arbiter;
        const auto bid = [&arbiter](qint64 session, const QStringList &wanted, qint64 nowMs) {
            return arbiter.vote("a", {session, nowMs, {}, wanted, {}}, {"ip"}, {"v"}, nowMs)
                .granted;
        };
        bid(1, {}, 0);
        QCOMPARE(bid(1, {"ip"}, kVoteMs), QStringList{"ip"});
        bid(1, {}, kVoteMs + 10);
        QCOMPARE(bid(2, {"ip"}, kVoteMs + 20), QStringList{"ip"});
    }

    void votesOnlyForCandidates()
    {
        Arbiter arbiter;
        const auto reply = arbiter.vote("worker", {1, 1, {"a", "b"}, {}, {}}, {"b"}, {"voter"}, 0);
        QCOMPARE(reply.granted, QStringList{"b"});
    }

    void aLateRenewalIsNoRefusal()
    {
        const QStringList voters{"a", "b", "c"};
        Claimant claimant(1);
        claimant.setWanted({"ip"});
        const auto round = [&](qint64 nowMs, const QStringList &grant, const QStringList &refuse) {
            const qint64 sequence = claimant.takeRequest(nowMs).sequence;
            for (const QString &voter : grant)
                claimant.noteReply(voter, sequence, {voters, {"ip"}, 0}, nowMs);
            for (const QString &voter : refuse)
                claimant.noteReply(voter, sequence, {voters, {}, 0}, nowMs);
            return claimant.isRefused("ip");
        };
        QVERIFY(!round(0, {"a", "b"}, {"c"}));
        QVERIFY(!round(500, {"a"}, {}));
        QVERIFY(claimant.renewableUntilMs("ip") < 500);
        QVERIFY(!round(750, {"a"}, {"b"}));
        QVERIFY(round(1000, {"a"}, {"b", "c"}));
        QVERIFY(!round(1250, {"a", "b"}, {}));
    }

    void refusesBadPools()
    {
        QCOMPARE(poolOf("a", "10.0.0.1, 10.0.0.4-10.0.0.6,10.0.0.16/28").size(), 20);
        for (const char *ranges :
             {"", "x", "10.0.0.9-10.0.0.1", "10.0.0.1-", "10.0.0.1,10.0.0.1", "10.0.0.5/24",
              "10.0.0.0/8", "0.0.0.0/0", "127.0.0.2", "224.0.0.1", "::1"})
            QVERIFY2(!parsePool({"a", ranges, {}, false}), ranges);
        QVERIFY(!parsePool({"A b", "10.0.0.1", {}, false}));
        QVERIFY(!parsePool({"a", "10.0.0.1", "eth0\n", false}));
        QVERIFY(!parseTable(R"({"version":2})"));
    }

    void version1WithASiteOpensWhole()
    {
        const auto table = parseTable(
            R"({"allocations":[],"pools":[{"device":"","manual":false,"name":"lan",)"
            R"("ranges":"10.0.0.9","site":"home"}],"siteNodes":{"lan":"a,b"},"version":1})");
        QVERIFY(table);
        QVERIFY(table->pools.first().settings.site == QString("home"));
        QCOMPARE(table->pools.first().siteNodes, (QStringList{"a", "b"}));
    }

    void readsClaims()
    {
        const Allocation claim =
            parseClaim("ingress", R"({"version":1,"request":"lan","nodes":["a"],"port":80})");
        QCOMPARE(claim.message, QString());
        QVERIFY(claim.request == "lan" && claim.nodes == QStringList{"a"} && claim.port == 80);
        for (const char *json :
             {"", "[]", R"({"version":1,"port":70000})", R"({"version":1,"nodes":3})"})
            QVERIFY2(!parseClaim("ingress", json).message.isEmpty(), json);
    }

    void allocationsAreUniqueAndStable()
    {
        const QStringList choices{"",         "",         "auto",     "manual",
                                  "10.0.0.2", "10.0.1.1", "10.9.9.9", "x"};
        SeededRandom random(1);
        Table table;
        QVERIFY(setPool(table, poolOf("auto", "10.0.0.0/29")));
        QVERIFY(setPool(table, poolOf("manual", "10.0.1.1-10.0.1.2", true)));
        QVERIFY(!setPool(table, poolOf("third", "10.0.0.7")));
        QMap<QString, Allocation> requests;
        for (int step = 0; step < 500; ++step) {
            const QString owner = QString::number(random.below(24));
            if (requests.remove(owner) == 0)
                requests.insert(
                    owner, {owner, choices.at(qsizetype(random.below(choices.size())))});
            const Table before = parseTable(formatTable(table)).value_or(Table());
            QCOMPARE(formatTable(before), formatTable(table));
            allocate(table, requests.values(), {"10.0.0.3"});
            QSet<QString> taken{"10.0.0.0", "10.0.0.3"};
            for (const Allocation &each : std::as_const(table.allocations)) {
                if (const Allocation *old = before.find(each.owner); old && !old->address.isEmpty())
                    QCOMPARE(each.address, old->address);
                QVERIFY(each.address.isEmpty() != each.message.isEmpty());
                if (each.address.isEmpty())
                    continue;
                QVERIFY(!taken.contains(each.address));
                taken.insert(each.address);
                QVERIFY(
                    each.request == each.address ||
                    each.pool == (each.request.isEmpty() ? "auto" : each.request));
            }
        }
    }

    void adjacentSwitchStepsReachEachOther()
    {
        using namespace network;
        const QByteArray original =
            R"({"Backend":{"Type":"vxlan","VNI":7},"Network":"10.244.0.0/16"})";
        QByteArray current = original;
        for (const Backend target : {Backend::WireGuard, Backend::Vxlan}) {
            const QByteArrayList steps = switchSteps(current, target).value_or(QByteArrayList());
            QCOMPARE(steps.size(), 3);
            for (const QByteArray &step : steps) {
                const auto before = parseNetworkConfig(std::exchange(current, step));
                const auto after = parseNetworkConfig(step);
                QVERIFY(before && after && after->warnings.isEmpty());
                QVERIFY(before->receives(after->backend) && after->receives(before->backend));
                QCOMPARE(switchSteps(step, target)->last(), steps.last());
            }
        }
        QCOMPARE(current, original);
        QVERIFY(!switchSteps(R"({"Network":"10.244.0.0/16"})", Backend::WireGuard));
    }

    void aSwitchAddsTheNodesTrafficUnlessItIsOff()
    {
        using namespace network;
        const auto switched = [](const QByteArray &backend) {
            const QByteArray config = R"({"Network":"10.244.0.0/16","Backend":{)" + backend + "}}";
            return parseNetworkConfig(switchSteps(config, Backend::WireGuard)->last()).value();
        };
        QVERIFY(switched(R"("Type":"vxlan")").tunnelsNodes());
        QVERIFY(switched(R"("Type":"wireguard")").tunnelsNodes());
        QVERIFY(!switched(R"("Type":"vxlan","NodeTraffic":false)").tunnelsNodes());
        QVERIFY(parseNetworkConfig(encryptedConfig({0x0af40000, 16}))->tunnelsNodes());
    }

    void aFirewallThatNamesOnlyTheUplinkIsFound()
    {
        const auto isFound = [](const QString &rules) {
            return network::admitsOnlyOnUplink(rules, "eth1");
        };
        const auto chain = [](const QString &table, const QString &name, const QString &rule) {
            return "table inet " + table + " {\n\tchain " + name + " {\n\t\t" + rule + "\n\t}\n}\n";
        };
        const QString ufw = "-A ufw-user-input -i eth1 -j ACCEPT\n";
        QVERIFY(isFound(ufw));
        QVERIFY(isFound(ufw + chain("quarterdeck-guard", "in", R"(iifname "flannel-wg" accept)")));
        QVERIFY(isFound(chain("filter", "input", R"(iifname { "lo", "eth1" } accept)")));
        QVERIFY(isFound(chain("firewalld", "ZONES", R"(iifname "eth1" goto filter_IN_trusted)")));

        QVERIFY(!isFound(ufw + "-A ufw-user-input -i flannel-wg -j ACCEPT\n"));
        QVERIFY(!isFound("-A INPUT -i eth10 -j ACCEPT\n-A INPUT ! -i eth1 -j ACCEPT\n"));
        QVERIFY(!isFound("-A FORWARD -i eth1 -j ACCEPT\n-A INPUT -s 10.0.0.0/24 -j ACCEPT\n"));
        QVERIFY(!isFound(chain("filter", "forward", R"(iifname "eth1" accept)")));
        QVERIFY(!isFound(chain("firewalld", "ZONES", R"(iifname "eth1" goto filter_IN_public)")));
    }

    void onlyKeysReachWireGuard()
    {
        using namespace network;
        LeaseHolder holder = leaseHolderFor(Backend::WireGuard, 0x0a000001, "a");
        holder.publicKey = QByteArray(32, 'k').toBase64();
        QVERIFY(parseLeaseValue(formatLeaseValue(holder)).value_or(LeaseHolder()) == holder);
        QMap<Subnet, QString> errors;
        const Assignment twice{
            {}, {}, {}, {{{0x0af40100, 24}, holder}, {{0x0af40200, 24}, holder}}};
        QCOMPARE(wireGuardConfig(twice, {}, errors).count("[Peer]"), 1);
        QCOMPARE(errors.size(), 1);
        holder.publicKey += "\\nAllowedIPs=0.0.0.0/0";
        QCOMPARE(parseLeaseValue(formatLeaseValue(holder))->publicKey, QByteArray());
    }
};

QD_TEST_MAIN(TestAddresses)
#include "tst_addresses.moc"
