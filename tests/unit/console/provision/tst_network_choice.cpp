// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/network.h"
#include "console/client/session/node_addresses.h"
#include "tests/support/proof.h"

#include <QHostAddress>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::provision;

namespace {

/// SSH reaches it at `outside`, or else at its own address.
Machine
machineAt(const QString &name, const QString &own, const QString &outside = {}, quint16 port = 22)
{
    const QString host = outside.isEmpty() ? own : outside;
    const Facts facts{
        .addresses = {own},
        .primaryAddress = own.contains(u':') ? QString() : own,
        .hardwareAddresses = {"mac-" + name},
        .hostKey = "key-" + name};
    return {.destination = name, .facts = facts, .host = host, .path = {{host}, port, own, 22}};
}

/// `there` and `back` are what each machine and the hub find: "PORT,HARDWARE,KEY".
QString choose(const Plan &plan, const QString &there = ",,", const QString &back = ",,")
{
    Reachability found{plan.request.founds() ? &plan.machines.front() : nullptr};
    const QString hub = hubAddresses(plan, found.hub).value(0);
    const QString line = "contact,%1,%2,%3";
    for (const Machine *machine : newcomersOf(plan, found.hub)) {
        const QString own = machine->facts->primaryAddress;
        found.toHub[machine] = parseContacts(line.arg(hub, own, there).toUtf8());
        found.fromHub.insert(parseContacts(line.arg(own, hub, back).toUtf8()));
        if (back.startsWith(u"open"))
            found.reachedByNode << own;
    }
    const auto network = chooseNetwork(plan, found);
    if (!network)
        return "refused";
    return network->usesMesh ? "mesh" : "direct";
}

const Machine kHomeA = machineAt("a", "192.168.1.10");
const Machine kHomeB = machineAt("b", "192.168.1.11", "203.0.113.7", 2222);
const Machine kServer = machineAt("s", "198.51.100.2");

} // namespace

class TestNetworkChoice : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aLanNeedsNoMeshEvenBehindFirewalls()
    {
        const Plan plan{{}, {kHomeA, kHomeB}};
        QCOMPARE(choose(plan, ",,key-a", ",,key-b"), "direct");
        QCOMPARE(choose(plan, ",mac-a,", ",mac-b,"), "direct");
        QCOMPARE(choose(plan, "refused,,", "refused,,"), "direct");
        QCOMPARE(choose({{}, {kServer, machineAt("t", "203.0.113.9")}}), "direct");
    }
    void anotherDeviceAtTheSameAddressDoesNotCount()
    {
        Plan plan{{}, {kHomeA, kHomeB}};
        QCOMPARE(choose(plan, ",mac-nas,key-nas", ",mac-pi,key-pi"), "refused");
        QCOMPARE(choose(plan, "refused,mac-tv,", "refused,mac-phone,"), "refused");
        plan.machines[1] = machineAt("b", "192.168.1.10"); // with a cloned host key
        QCOMPARE(choose(plan, ",,key-a", ",,key-b"), "refused");
        plan.machines.push_back(kServer);
        QCOMPARE(choose(plan), "mesh");
    }
    void natInOneDirectionNeedsTheMesh()
    {
        QCOMPARE(choose({{}, {kServer, kHomeA}}, ",,key-s"), "mesh");
        QCOMPARE(choose({{}, {kHomeA, machineAt("vm", "10.0.2.15")}}, ",,key-a"), "mesh");
        QCOMPARE(choose({{}, {kHomeA, machineAt("cloud", "172.31.0.2", "192.0.2.2")}}), "mesh");
    }
    void theRequestOverrides()
    {
        QCOMPARE(choose({{.mesh = "on"}, {kHomeA, kHomeB}}), "mesh");
        QCOMPARE(choose({{.mesh = "off"}, {kServer, kHomeA}}), "direct");
        QVERIFY(!validate({.machines = {"a"}, .name = "lab", .mesh = "yes"}));
    }
    void ipv6OnlyNeedsTheMeshAndACommonProtocol()
    {
        const Machine modern = machineAt("m", "2001:db8::2");
        QCOMPARE(choose({{}, {modern}}), "mesh");
        Plan plan{{}, {modern, kServer}};
        QCOMPARE(choose(plan), "refused");
        plan.machines[1].facts->addresses << "2001:db8:1::2";
        QCOMPARE(choose(plan), "mesh");
    }
    void aVpnIsALan()
    {
        Plan plan{{}, {kHomeA, kHomeB}};
        Machine &hub = plan.machines.front();
        hub.host = "a.vpn";
        hub.path.arrival = "100.64.0.1";
        hub.facts->addresses << hub.path.arrival;
        const Reachability found{
            &hub,
            {{&plan.machines.back(),
              parseContacts(
                  "contact,192.168.1.10,192.168.1.11,,,\ncontact,100.64.0.1,100.64.0.2,,,key-a")}},
            parseContacts("contact,100.64.0.2,100.64.0.1,,,key-b")};
        QCOMPARE(chooseNetwork(plan, found)->hubAddress, "100.64.0.1");
    }
    void aRunningClusterGetsTheMeshOnlyForNat()
    {
        Plan plan{
            .request = {Action::Add},
            .machines = {kHomeA},
            .addressBook = {{.direct = {"198.51.100.2"}}}};
        QCOMPARE(choose(plan, "open,,"), "mesh");
        QCOMPARE(choose(plan, "open,,", "open,,"), "direct");
        plan.addressBook[0].direct = QStringList{"10.0.0.1"};
        QCOMPARE(choose(plan, "open,,"), "direct");
        QCOMPARE(choose(plan), "refused");
        plan.addressBook[0].onMesh = true;
        QCOMPARE(choose(plan, "open,,"), "mesh");
        plan.request.mesh = "off";
        QCOMPARE(choose(plan, "open,,"), "refused");
    }
    void theSshHostIsRecordedIfItAddsSomething()
    {
        QCOMPARE(outsideAddressOf(kHomeA, {}, "192.168.1.10"), "");
        QCOMPARE(outsideAddressOf(kHomeA, {.network = {true}}, {}), "");
        QCOMPARE(outsideAddressOf(kHomeB, {}, "192.168.1.11"), "203.0.113.7");
        QCOMPARE(outsideAddressOf(machineAt("vm", "10.0.2.15", "127.0.0.1", 2222), {}, {}), "");
    }
    void aChoiceOfPrivateAddressesIsKept()
    {
        Machine server = kServer;
        QCOMPARE(outsideAddressOf(server, {{Action::Add}}, "10.0.0.5"), "");
        server.address = "10.0.0.5";
        QCOMPARE(outsideAddressOf(server, {}, server.address), "");
    }
    void aPublicNodeOfAMeshComesWithAWarning()
    {
        const Plan plan{.request = {Action::Add}, .machines = {kServer}, .network = {true}};
        QVERIFY(networkWarnings(plan, plan.machines.front()).contains(kPublicNodeWarning));
    }
    void clientsNeverGetAMeshAddress()
    {
        const session::AddressBook book{
            {"1", "s", "10.209.0.1", 7443, false, true, {"s.example"}, {"172.31.0.2"}},
            {"2", "a", "10.209.0.2", 7444, false, true, {}, {"192.168.1.10"}},
            {"3", "w", "10.209.0.3", 7443, true, true, {}, {"192.168.1.11"}}};
        QCOMPARE(
            session::controlAddresses(book, "s.example").join(u' '), "s.example 192.168.1.10:7444");
        QCOMPARE(
            session::controlAddresses(book, "192.168.1.10").join(u' '),
            "172.31.0.2 192.168.1.10:7444 s.example");
        QCOMPARE(session::reachableHost(book, {"10.209.0.3", "10.209.0.1"}), "s.example");
        QCOMPARE(session::reachableHost(book, {"10.209.0.3"}), "192.168.1.11");
        QCOMPARE(session::reachableHost(book, {"192.168.1.200"}), "192.168.1.200");
    }
    void aDamagedLineYieldsOnlyAddressesAndSparesTheNext()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 1000; ++round) {
            QByteArray line = "contact,10.0.0.1,10.0.0.2,open,mac,key";
            line[random.bounded(int(line.size()))] = char(random.bounded(256));
            const Contacts contacts = parseContacts(line + "\ncontact,10.9.9.9,,,,last\n");
            QCOMPARE(contacts["10.9.9.9"].hostKey, "last");
            for (const Contact &contact : contacts)
                QVERIFY(contact.source.isEmpty() || !QHostAddress(contact.source).isNull());
        }
    }
};

QD_TEST_MAIN(TestNetworkChoice)
#include "tst_network_choice.moc"
