// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/exposure/reach.h"
#include "agent/node/firewall/denials.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;

class TestOpenPorts : public QObject {
    Q_OBJECT

    /// Who reaches TCP port 22.
    static QString admitted(const QByteArray &rules, const QByteArray &policy = "DROP")
    {
        exposure::Machine machine{
            {{"eth0", QHostAddress("192.0.2.1")}}, {}, {{"tcp", 22, QHostAddress::Any, "ssh"}}};
        const auto read = rules.startsWith('{') ? firewall::readNftables(machine.rules, rules)
                                                : firewall::readIptables(
                                                      machine.rules, "ip",
                                                      "*filter\n:INPUT " + policy + '\n' + rules);
        return read ? exposure::openPorts(machine).value(0).from.join(u' ') : read.error().text();
    }

private Q_SLOTS:
    void followsIptables()
    {
        QCOMPARE(admitted("-A INPUT -i lo -j ACCEPT\n-A INPUT -p udp -j ACCEPT"), "");
        QCOMPARE(admitted("-A INPUT -p tcp -m multiport --dports 1,20:30 -j ACCEPT"), "anyone");
        QCOMPARE(
            admitted("-A INPUT ! -s 10.0.0.0/8 -j REJECT --reject-with x", "ACCEPT"), "10.0.0.0/8");
        QCOMPARE(
            admitted("-A INPUT -m comment --comment \"a -j DROP\" -j LOG", "ACCEPT"), "anyone");
        QCOMPARE(
            admitted("-A INPUT -j a\n-A INPUT -j ACCEPT\n-A a -j RETURN\n-A a -j DROP"), "anyone");
        QCOMPARE(admitted("-A INPUT -g a\n-A INPUT -j ACCEPT"), "");
        QCOMPARE(admitted("-A INPUT -m set --match-set friends src -j ACCEPT"), "perhaps anyone");
        QCOMPARE(
            admitted("-A INPUT ! --match-set friends src -j DROP", "ACCEPT"), "perhaps anyone");
        QCOMPARE(admitted("-A INPUT -j INPUT\n-A INPUT -j INPUT"), "perhaps anyone");
    }

    void followsNftables()
    {
        QByteArray rules = R"({"nftables": [
            {"set": {TABLE, "name": "lan", "elem": [{"prefix": {"addr": "10.0.0.0", "len": 8}}]}},
            {"chain": {TABLE, "name": "in", "type": "filter", "hook": "input", "policy": "drop"}},
            {"rule": {TABLE, "chain": "in", "expr": [
                {"match": {"op": "==", "left": {"payload": {"protocol": "ip", "field": "saddr"}},
                           "right": "@lan"}},
                {"vmap": {"key": {"payload": {"protocol": "tcp", "field": "dport"}},
                          "data": {"set": [[{"range": [20, 30]}, {"accept": null}]]}}}]}}]})";
        rules.replace("TABLE", R"("family": "inet", "table": "own")");
        QCOMPARE(admitted(rules), "10.0.0.0/8");
        QCOMPARE(admitted(rules.replace("tcp", "udp")), "");
        QCOMPARE(admitted("{"), "nft did not list its rules");
    }

    void aMatchThatIsNotUnderstoodClosesNothing()
    {
        QRandomGenerator random(7);
        const auto pick = [&random](const QByteArrayList &all) {
            return all[random.bounded(all.size())];
        };
        for (int round = 0; round < 500; ++round) {
            QByteArray exact;
            QByteArray vague;
            for (int count = 0; count < 6; ++count) {
                const QByteArray chain = pick({"-A INPUT ", "-A a "});
                const QByteArray match = pick({"-p tcp", "-p udp", "! -i eth+", "-s 10.0.0.0/8"});
                const QByteArray end =
                    pick({" -j ACCEPT\n", " -j DROP\n", " -j RETURN\n", " -j a\n", " -g a\n"});
                exact += chain + match + end;
                vague += chain + pick({match, "--unknown"}) + end;
            }
            QVERIFY2(admitted(exact).isEmpty() || !admitted(vague).isEmpty(), vague);
        }
    }

    void ufwNeedsAChainOnlyIfItDenies()
    {
        const QByteArray allows =
            "*filter\n:ufw-user-input -\n-A ufw-user-input -s 10.0.0.0/8 -j ACCEPT\n";
        const QByteArray denies =
            allows + "-A ufw-user-input -p tcp -m multiport --dports 1,5:9 -j DROP\n";
        QVERIFY(firewall::denialChanges("10.244.0.0/16", allows).isEmpty());
        QVERIFY(firewall::denialChanges({}, denies).isEmpty());
        const QByteArray chain = firewall::denialChanges("10.244.0.0/16", denies);
        QVERIFY(chain.contains("-s 10.0.0.0/8 -m conntrack --ctstate DNAT -j RETURN"));
        QVERIFY(chain.contains("--ctorigdstport 5:9 -j DROP"));
    }
};

QD_TEST_MAIN(TestOpenPorts)
#include "tst_open_ports.moc"
