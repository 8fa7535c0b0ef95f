// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/config.h"
#include "agent/network/firewall/chain.h"
#include "agent/node/firewall/advice.h"
#include "agent/node/firewall/host.h"
#include "shared/os/replace_file.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::firewall;
using network::IpVersion;

class TestHostFirewall : public QObject {
    Q_OBJECT

    static constexpr char kRejects[] =
        "*filter\n-A INPUT -j REJECT --reject-with icmp-host-prohibited\n";

    static Needs voter(bool isOnMesh = false)
    {
        node::Config config;
        config.isOnMesh = isOnMesh;
        network::Assignment overlay;
        overlay.config = network::parseNetworkConfig(
                             R"({"Network": "10.244.0.0/16", "Backend": {"Type": "vxlan"}})")
                             .value();
        overlay.peers.emplace_back().holder.publicIp = 0x0a000002;
        return needsOf(config, false, isOnMesh, overlay);
    }

    static QByteArray
    admitted(Admission admission, const QString &hostRules = {}, IpVersion version = IpVersion::V4)
    {
        return admissionChanges(voter(), admission, hostRules, version, kRejects);
    }

private Q_SLOTS:
    void aJumpOverridesTheDefaultButNoBan()
    {
        const QByteArray start = "*filter\n-A end -m limit --limit 3/min -j LOG\n-A end -j DROP\n"
                                 "-A DOCKER-USER -i eth1 -j RETURN\n-A DOCKER-USER -j DROP\n"
                                 "-A FORWARD -j DOCKER-USER\n-A FORWARD -s 10.9.9.9/32 -j DROP\n";
        const QByteArray jump = "-A FORWARD -j OURS\n";
        QVERIFY(network::ruleChanges(start, "FORWARD -j OURS", true).contains(jump));
        for (const QByteArray rule :
             {"-j DROP", "-p tcp -j REJECT --reject-with tcp-reset", "-j end",
              "-m comment --comment \"all else\" -j DROP"}) {
            const QByteArray end = "-A FORWARD " + rule + '\n';
            QCOMPARE(
                network::ruleChanges(start + end + jump, "FORWARD -j OURS", true),
                "*filter\n-D FORWARD -j OURS\n-I FORWARD 3 -j OURS\nCOMMIT\n");
            QVERIFY(network::ruleChanges(start + jump + end, "FORWARD -j OURS", true).isEmpty());
        }
    }

    void onlyAuthenticatedPortsOpenToAnyone()
    {
        const QByteArray rules = admitted(Admission::Anyone);
        QCOMPARE(rules.count("QD-INPUT -p tcp"), 3);
        for (const QByteArray port : {"7443", "6443", "2380"})
            QVERIFY(rules.contains(QByteArray("QD-INPUT -p tcp -m tcp --dport " + port)));
        QCOMPARE(rules.count("8472"), 1);
        QVERIFY(rules.contains("-s 10.0.0.2/32 -p udp -m udp --dport 8472"));
        QVERIFY(!admitted(Admission::Nodes).contains("QD-INPUT -p"));
        QVERIFY(admitted(Admission::Mesh).isEmpty());
        QVERIFY(admitted(Admission::Nothing).isEmpty());
        QVERIFY(admissionChanges(voter(), Admission::Anyone, {}, IpVersion::V4, {}).isEmpty());
    }

    void aRestrictedPortStaysRestricted()
    {
        const QString own = "-A ufw-user-input -s 10.1.0.0/24 -p tcp -m tcp --dport 7443 -j ACCEPT";
        QVERIFY(
            admitted(Admission::Anyone, own).contains("-s 10.0.0.2/32 -p tcp -m tcp --dport 7443"));
        QVERIFY(!admitted(Admission::Anyone, own, IpVersion::V6).contains("7443"));
        QVERIFY(admitted(Admission::Anyone, own).contains("BROADCAST"));
        QVERIFY(
            !admitted(Admission::Anyone, QString(own).replace("tcp", "udp")).contains("BROADCAST"));
        QCOMPARE(
            admitted(Admission::Anyone, admitted(Admission::Anyone)), admitted(Admission::Anyone));
    }

    void portListsAreReadInBothSyntaxes()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 200; ++round) {
            const int single = random.bounded(1, 130);
            const int first = random.bounded(1, 100);
            const int port = random.bounded(1, 130);
            const QString form =
                round % 2 ? "ip saddr 10.1.2.3 tcp dport { %1, %2-%3 } counter packets 7 accept"
                          : "-A INPUT -p tcp -m multiport --dports %1,%2:%3 -j ACCEPT";
            const QString rule = form.arg(single).arg(first).arg(first + 30);
            QCOMPARE(
                (Opening{{}, "tcp", port}.isNamedIn(rule)),
                port == single || (first <= port && port <= first + 30));
            QVERIFY(!(Opening{{}, "udp", port}.isNamedIn(rule)));
        }
    }

    void theMeshNeedsItsPortsAndItsDevice()
    {
        const auto commands = [](const HostRules &rules) {
            return commandsFor(voter(true), rules);
        };
        const QStringList all =
            commands({{}, kRejects, kRejects}) +
            commands({{}, QByteArray(kRejects) + "-A INPUT -j ufw-before-input\n"}) +
            commands(
                {"table inet firewalld {\n}\ntable inet own {\n\tchain in {\n"
                 "\t\ttype filter hook input priority 0;\n\t\treject\n\t}\n}\n",
                 {}});
        for (const char *expected :
             {"iptables -I INPUT -i qd-mesh -j ACCEPT",
              "ip6tables -I INPUT -p udp --dport 51871:51872 -j ACCEPT", "ufw allow in on qd-mesh",
              "ufw allow 51871:51872/udp",
              "firewall-cmd --permanent --zone=trusted --add-interface=qd-mesh",
              "firewall-cmd --permanent --add-port=51871-51872/udp",
              "nft insert rule inet own in iifname qd-mesh accept",
              "nft insert rule inet own in udp dport 51871-51872 accept"})
            QVERIFY2(all.contains(expected), expected);
        QVERIFY(all.filter("2380").isEmpty() && all.filter("8472").isEmpty());
    }

    void anUpgradedNodeKeepsWhatItAdmitted()
    {
        const QList<std::pair<QStringList, Admission>> cases{
            {{}, Admission::Mesh},
            {{"firewall-admits-nodes"}, Admission::Nodes},
            {{"firewall-admits-nodes", "firewall-admits-anyone"}, Admission::Anyone}};
        for (const auto &[files, expected] : cases) {
            const QTemporaryDir state;
            node::Config config;
            config.paths.state = state.path();
            for (const QString &file : files)
                QVERIFY(replaceFile(state.filePath(file), {}));
            QCOMPARE(admissionOf(config), expected);
            QVERIFY(storeAdmission(config, Admission::Nodes));
            QCOMPARE(admissionOf(config), expected);
        }
    }

    void aNewNodeTakesItsClustersLimitOnce()
    {
        const QTemporaryDir state;
        node::Config config;
        config.paths.state = state.path();
        QVERIFY(storeAdmissionOfNewNode(config));
        QCOMPARE(admissionOf(config), Admission::Anyone);

        QVERIFY(storeAdmission(config, Admission::Nodes));
        QVERIFY(storeAdmission(config, Admission::Anyone));
        QCOMPARE(admissionOf(config), Admission::Nodes);
        config.openFirewall = "on";
        QCOMPARE(admissionOf(config), Admission::Anyone);
    }
};

QD_TEST_MAIN(TestHostFirewall)
#include "tst_host_firewall.moc"
