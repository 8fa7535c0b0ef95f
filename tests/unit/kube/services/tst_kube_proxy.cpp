// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/engine/port_claim.h"
#include "agent/kube/proxy/engine/table.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QProcess>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::proxy;

namespace {

Ipv4 ipOf(const char *text)
{
    return network::parseIpv4(QString::fromLatin1(text)).value_or(0);
}

struct Cluster {
    State state;
    ServiceTracker tracker;
    Table table;

    /// `fields` is JSON with single quotes.
    void put(Kind kind, const QString &name, QByteArray fields, const QString &owner = {})
    {
        QJsonObject json = QJsonDocument::fromJson(fields.replace('\'', '"')).object();
        setAt(json, "metadata.name", name);
        setAt(json, "metadata.namespace", "default");
        setEntry(json, "metadata.labels", "kubernetes.io/service-name", owner);
        const ObjectPtr object = makeObject(kind, json, 1);
        tracker.note({0, state.put(object), object});
    }

    QByteArray changes()
    {
        for (const Service &service : tracker.takeChanges(state))
            table.set(service.key, rulesFor(service, "here"));
        return table.takeChanges();
    }
};

QByteArray sliceOf(const QByteArray &endpoints)
{
    return "{'ports':[{'port':8080}],'endpoints':[" + endpoints + "]}";
}

/// Services share cluster IPs, external IPs, node ports and endpoints.
Service randomService(Random &random)
{
    Service service{{Kind::Service, "default", QString::number(random.below(6))}};
    if (random.below(5) == 0)
        return service;
    service.clusterIp = ipOf("10.100.1.1") + Ipv4(random.below(5));
    service.affinitySeconds = int(random.below(3));
    service.isInternalLocal = random.below(3) == 0;
    service.isExternalLocal = random.below(3) == 0;
    if (random.below(2) == 0)
        service.externalIps = {ipOf("192.0.2.1")};
    ServicePort port{{}, random.below(2) == 0 ? Protocol::Tcp : Protocol::Udp, 80};
    port.nodePort = random.below(2) == 0 ? 0 : quint16(30000 + random.below(2));
    const Ipv4 hosts = service.affinitySeconds == 0 && random.below(2) == 0 ? 60 : 3;
    for (Ipv4 host = 1; host <= hosts; ++host) {
        if (random.below(2) == 0)
            continue;
        service.endpoints.push_back(
            {ipOf("10.244.1.0") + host, true, false, host == 1 ? "here" : "there"});
        port.backends.push_back({service.endpoints.back(), 8080});
    }
    service.ports = {port};
    return service;
}

/// Applies the scripts in a new network namespace, and lists the table's objects in sorted order.
QStringList kernelTableAfter(const QByteArrayList &scripts)
{
    QByteArray commands;
    for (const QByteArray &script : scripts)
        commands += "nft -f - <<'END'\n" + script + "END\n";
    QProcess shell;
    shell.setProcessChannelMode(QProcess::ForwardedErrorChannel);
    shell.start("unshare", {"--net", "sh", "-e"});
    shell.write("PATH=$PATH:/usr/sbin\n" + commands + "nft list ruleset | sed '1d;$d'; echo\n");
    shell.closeWriteChannel();
    if (!shell.waitForFinished(-1) || shell.exitCode() != 0)
        return {};
    QStringList objects = QString::fromUtf8(shell.readAll()).split("\n\n", Qt::SkipEmptyParts);
    objects.sort();
    return objects;
}

} // namespace

class TestKubeProxy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aPortIsKeptForAProgramThatRestarts()
    {
        PortClaim claim;
        const auto isServed = [&claim](Rival rival, qint64 nowMs) {
            claim.observe(rival, nowMs);
            return claim.isServed;
        };
        QVERIFY(!isServed(Rival::User, 0));
        QVERIFY(!isServed(Rival::None, 2'000));
        QVERIFY(!isServed(Rival::User, 4'000));
        QVERIFY(isServed(Rival::None, 10'000));
        QVERIFY(isServed(Rival::User, 12'000));
        QVERIFY(!isServed(Rival::System, 14'000));
    }

    void anEndpointChangeTouchesOnlyItsService()
    {
        Cluster cluster;
        cluster.put(
            Kind::Service, "a", "{'spec':{'clusterIP':'10.100.1.1','ports':[{'port':80}]}}");
        cluster.put(
            Kind::Service, "b", "{'spec':{'clusterIP':'10.100.1.2','ports':[{'port':80}]}}");
        QVERIFY(cluster.changes().contains("reject"));
        const QByteArray slice = sliceOf("{'addresses':['10.244.2.2'],'nodeName':'there'}");
        cluster.put(Kind::EndpointSlice, "x", slice, "a");
        QCOMPARE(
            cluster.changes(),
            "flush chain ip quarterdeck tcp-10.100.1.1-80\n"
            "add rule ip quarterdeck tcp-10.100.1.1-80 meta l4proto tcp dnat to 10.244.2.2:8080\n");
        cluster.put(Kind::EndpointSlice, "copy", slice, "a");
        QCOMPARE(cluster.changes(), "");
        cluster.put(Kind::EndpointSlice, "x", slice, "b");
        cluster.put(Kind::EndpointSlice, "copy", slice, "b");
        const QByteArray moved = cluster.changes();
        QVERIFY(moved.contains("tcp-10.100.1.1-80 reject"));
        QVERIFY(moved.contains("tcp-10.100.1.2-80 meta l4proto tcp dnat to 10.244.2.2:8080"));
    }

    void invalidValuesNeverReachTheScript()
    {
        Cluster cluster;
        cluster.put(Kind::Service, "a", "{'spec':{'clusterIP':'192.0.2.1','ports':[{'port':80}]}}");
        cluster.put(Kind::Service, "b", "{'spec':{'clusterIP':'None','ports':[{'port':80}]}}");
        QCOMPARE(cluster.changes(), "");
        cluster.put(
            Kind::Service, "c; flush ruleset",
            "{'spec':{'type':'NodePort','clusterIP':'10.100.1.1','externalIPs':['127.0.0.1',"
            "'10.100.0.1','x; flush ruleset'],'ports':[{'port':80,'nodePort':22},{'port':70000},"
            "{'port':81,'protocol':'SCTP'}]}}");
        cluster.put(
            Kind::EndpointSlice, "x",
            sliceOf(
                "{'addresses':['127.0.0.1']},{'addresses':['169.254.0.1']},{'addresses':['::1']},"
                "{'addresses':['1.1.1.1; flush ruleset']},{'addresses':[]}"),
            "c; flush ruleset");
        QCOMPARE(
            cluster.changes(),
            "add chain ip quarterdeck tcp-10.100.1.1-80\n"
            "add rule ip quarterdeck tcp-10.100.1.1-80 meta l4proto tcp reject with tcp reset\n"
            "add rule ip quarterdeck tcp-10.100.1.1-80 reject\n"
            "add element ip quarterdeck cluster-ips { 10.100.1.1 }\n"
            "add element ip quarterdeck frontends "
            "{ 10.100.1.1 . tcp . 80 : goto tcp-10.100.1.1-80 }\n");
    }

    void staleUdpFlows()
    {
        const Ipv4 node = ipOf("192.0.2.1");
        const Target service{ipOf("10.100.1.1"), 53};
        const Target nodePort{node, 30053};
        const Target foreign{ipOf("192.0.2.9"), 30053};
        const Target current{ipOf("10.244.1.2"), 53};
        const Target gone{ipOf("10.244.1.3"), 53};
        const UdpRoutes routes{{service, {current}}, {{0, 30053}, {current}}};
        for (const Target &frontend : {service, nodePort}) {
            QVERIFY(!isStale({frontend, current}, routes, node));
            QVERIFY(isStale({frontend, gone}, routes, node));
            QVERIFY(isStale({frontend, frontend}, routes, node));
        }
        QVERIFY(!isStale({foreign, foreign}, routes, node));
        QVERIFY(!isStale({{service.first, 30053}, gone}, routes, node));
        const UdpRoutes allPorts{{{service.first, 0}, {{current.first, 0}}}};
        QVERIFY(!isStale({service, current}, allPorts, node));
        QVERIFY(isStale({service, gone}, allPorts, node));
    }

    void changesAddUpToTheWholeTable()
    {
        SeededRandom random(1);
        Table table;
        QByteArrayList scripts{table.takeAll(false)};
        for (int step = 0; step < 40; ++step) {
            for (quint64 count = 1 + random.below(3); count > 0; --count) {
                const Service service = randomService(random);
                table.set(service.key, rulesFor(service, "here"));
            }
            scripts.append(table.takeChanges());
        }
        QVERIFY(scripts.join().contains(" map { 0 : "));
        const QStringList incremental = kernelTableAfter(scripts);
        QVERIFY(incremental.size() > 12);
        QCOMPARE(incremental, kernelTableAfter({scripts.first(), table.takeAll(true)}));
    }
};

QD_TEST_MAIN(TestKubeProxy)
#include "tst_kube_proxy.moc"
