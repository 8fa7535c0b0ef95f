// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/responder.h"
#include "agent/kube/dns/engine/upstreams.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <ldns/ldns.h>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::dns;

namespace {

QByteArray queryFor(const QByteArray &name, const char *type, quint16 udpSize = 0)
{
    QByteArray message = packNumbers({7, 0x100, 1, 0, 0, quint16(udpSize != 0)});
    for (const QByteArray &label : name.split('.'))
        message.append(char(label.size())).append(label);
    message.append('\0').append(packNumbers({quint16(ldns_get_rr_type_by_name(type)), 1}));
    return udpSize == 0 ? message : message + '\0' + packNumbers({41, udpSize, 0, 0, 0});
}

/// The response code, "tc" if it is truncated, and the sorted records as "TTL TYPE DATA".
QString describe(const QByteArray &message)
{
    ldns_pkt *packet = nullptr;
    if (ldns_wire2pkt(&packet, reinterpret_cast<const uint8_t *>(message.data()), message.size()))
        return "malformed";
    QStringList records;
    for (const ldns_rr_list *list : {ldns_pkt_answer(packet), ldns_pkt_additional(packet)}) {
        for (size_t i = 0; i < ldns_rr_list_rr_count(list); ++i) {
            char *text = ldns_rr2str(ldns_rr_list_rr(list, i));
            records.append(QString(text).simplified().section(' ', 1).remove("IN "));
            free(text);
        }
    }
    records.sort();
    if (ldns_pkt_nscount(packet) > 0)
        records.append("SOA");
    if (ldns_pkt_tc(packet))
        records.prepend("tc");
    records.prepend(ldns_lookup_by_id(ldns_rcodes, ldns_pkt_get_rcode(packet))->name);
    ldns_pkt_free(packet);
    return records.join("; ");
}

Zone sampleZone()
{
    const auto key = [](const char *name) { return Key{Kind::Service, "ns", name}; };
    const proxy::Endpoint named{0x0af40102, true, false, {}, "db-0"};
    const proxy::Endpoint plain{0x0af40103, true};
    const proxy::Endpoint unready{0x0af40104, false};
    Zone zone;
    zone.set(
        {.key = key("web"),
         .clusterIp = 0x0a640101,
         .ports = {{"http", proxy::Protocol::Tcp, 80}}});
    zone.set(
        {.key = key("db"),
         .ports = {{"sql", proxy::Protocol::Tcp, 1, 0, {{named, 5432}, {unready, 5432}}}},
         .endpoints = {named, plain, unready}});
    zone.set({.key = key("alias"), .externalName = "web.ns.svc.cluster.local"});
    zone.set({.key = key("loop"), .externalName = "loop.ns.svc.cluster.local"});
    zone.set({.key = key("out"), .externalName = "example.test."});
    const std::pair<const char *, const char *> keys[] = {
        {"local/skydns/east/a", R"({"host":"192.0.2.1","port":80,"weight":20,"ttl":60})"},
        {"local/skydns/east/b", R"({"Host":"192.0.2.2","Port":81,"weight":60})"},
        {"local/skydns/east/broken", "{"},
        {"local/skydns/west/a", R"({"host":"2001:db8::1","text":"hi"})"},
        {"local/skydns/mail", R"({"host":"a.east.skydns.local","mail":true})"},
        {"arpa/in-addr/192/0/2/1", R"({"host":"a.east.skydns.local"})"},
        {"local/cluster/svc/ns/legacy/1f", R"({"host":"192.0.2.3"})"},
        {"local/cluster/svc/ns/web/1f", R"({"host":"192.0.2.66"})"},
        {"local/cluster/svc/ns/test/example", R"({"host":"192.0.2.66"})"},
        {"local/cluster/test/example", R"({"host":"192.0.2.66"})"},
        {"test/example", R"({"host":"192.0.2.66"})"}};
    for (const auto &[path, value] : keys)
        zone.sky().put(QString("/skydns/") + path, value, std::nullopt);
    zone.sky().put("/skydns/local/skydns/brief", R"({"host":"192.0.2.4"})", 9'000'000);
    return zone;
}

QString lookUp(const Zone &zone, const QByteArray &query, bool isTcp = false)
{
    const Action action = respond(zone, 0, {query, isTcp, 1});
    return action.forward.isEmpty() ? describe(action.response) : "forward";
}

} // namespace

class TestKubeDns : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void records()
    {
        const char *const cases[][3] = {
            {"WEB.ns.svc.cluster.local", "A", "NOERROR; 30 A 10.100.1.1"},
            {"web.ns.svc.cluster.local", "AAAA", "NOERROR; SOA"},
            {"web.ns.svc.cluster.local", "ANY", "REFUSED"},
            {"web.other.svc.cluster.local", "A", "NXDOMAIN; SOA"},
            {"ns.svc.cluster.local", "A", "NOERROR; SOA"},
            {"cluster.local", "SOA", "NOERROR; 5 SOA . . 1 7200 1800 65536 5"},
            {"_http._tcp.web.ns.svc.cluster.local", "SRV",
             "NOERROR; 30 A 10.100.1.1; 30 SRV 0 100 80 web.ns.svc.cluster.local."},
            {"_http._udp.web.ns.svc.cluster.local", "SRV", "NXDOMAIN; SOA"},
            {"db.ns.svc.cluster.local", "A", "NOERROR; 30 A 10.244.1.2; 30 A 10.244.1.3"},
            {"10-244-1-3.db.ns.svc.cluster.local", "A", "NOERROR; 30 A 10.244.1.3"},
            {"_sql._tcp.db.ns.svc.cluster.local", "SRV",
             "NOERROR; 30 A 10.244.1.2; 30 SRV 0 100 5432 db-0.db.ns.svc.cluster.local."},
            {"2.1.244.10.in-addr.arpa", "PTR", "NOERROR; 30 PTR db-0.db.ns.svc.cluster.local."},
            {"9.9.100.10.in-addr.arpa", "PTR", "NXDOMAIN; SOA"},
            {"9.2.0.192.in-addr.arpa", "PTR", "forward"},
            {"10-1-2-3.ns.pod.cluster.local", "A", "NOERROR; 30 A 10.1.2.3"},
            {"10-1-2.ns.pod.cluster.local", "A", "NXDOMAIN; SOA"},
            {"alias.ns.svc.cluster.local", "A",
             "NOERROR; 30 A 10.100.1.1; 30 CNAME web.ns.svc.cluster.local."},
            {"loop.ns.svc.cluster.local", "A", "SERVFAIL"},
            {"out.ns.svc.cluster.local", "CNAME", "NOERROR; 30 CNAME example.test."},
            {"east.skydns.local", "A", "NOERROR; 60 A 192.0.2.1; 60 A 192.0.2.2"},
            {"east.skydns.local", "SRV",
             "NOERROR; 3600 A 192.0.2.2; 60 A 192.0.2.1; 60 SRV 10 25 80 a.east.skydns.local.; "
             "60 SRV 10 75 81 b.east.skydns.local."},
            {"a.*.skydns.local", "AAAA", "NOERROR; 3600 AAAA 2001:db8::1"},
            {"a.any.skydns.local", "TXT", "NOERROR; 3600 TXT \"hi\""},
            {"mail.skydns.local", "MX", "NOERROR; 3600 MX 10 a.east.skydns.local."},
            {"mail.skydns.local", "A", "NOERROR; 3600 CNAME a.east.skydns.local.; 60 A 192.0.2.1"},
            {"brief.skydns.local", "A", "NOERROR; 9 A 192.0.2.4"},
            {"broken.east.skydns.local", "A", "NXDOMAIN; SOA"},
            {"1.2.0.192.in-addr.arpa", "PTR", "NOERROR; 3600 PTR a.east.skydns.local."},
            {"legacy.ns.svc.cluster.local", "A", "NOERROR; 3600 A 192.0.2.3"},
            // A key cannot capture an outside name, also not through a pod's search list.
            {"example.test.ns.svc.cluster.local", "A", "NXDOMAIN; SOA"},
            {"example.test.cluster.local", "A", "NXDOMAIN; SOA"},
            {"example.test", "A", "forward"}};
        const Zone zone = sampleZone();
        for (const auto &[name, type, expected] : cases)
            QCOMPARE(
                name + (' ' + lookUp(zone, queryFor(name, type))),
                name + (' ' + QString(expected)));
    }

    void removal()
    {
        Zone zone = sampleZone();
        zone.set({{Kind::Service, "ns", "db"}});
        zone.sky().remove("/skydns/local/skydns/east");
        QCOMPARE(lookUp(zone, queryFor("db.ns.svc.cluster.local", "A")), "NXDOMAIN; SOA");
        QCOMPARE(lookUp(zone, queryFor("2.1.244.10.in-addr.arpa", "PTR")), "forward");
        QCOMPARE(lookUp(zone, queryFor("east.skydns.local", "A")), "NXDOMAIN; SOA");
        QCOMPARE(lookUp(zone, queryFor("west.skydns.local", "A")), "NOERROR; SOA");
    }

    void truncation()
    {
        proxy::Service service{{Kind::Service, "ns", "big"}};
        for (quint32 host = 1; host <= 60; ++host)
            service.endpoints.push_back({0x0af40100 + host, true});
        Zone zone;
        zone.set(service);
        const QByteArray name = "big.ns.svc.cluster.local";
        QVERIFY(respond(zone, 0, {queryFor(name, "A")}).response.size() <= 512);
        QVERIFY(lookUp(zone, queryFor(name, "A")).startsWith("NOERROR; tc; 30 A "));
        QCOMPARE(lookUp(zone, queryFor(name, "A", 4096)).count(" A "), 60);
        QCOMPARE(lookUp(zone, queryFor(name, "A"), true).count(" A "), 60);
    }

    void forwarding()
    {
        const Zone zone = sampleZone();
        const Request request{queryFor("out.ns.svc.cluster.local", "A"), false, 9ULL << 32};
        const QByteArray forwarded = respond(zone, 0, request).forward;
        QCOMPARE(forwarded, queryFor("example.test", "A", 1232).replace(0, 2, packNumbers({9})));
        QByteArray upstream = packNumbers({9, 0x8180, 1, 1, 0, 0}) +
                              queryFor("example.test", "A").mid(12) +
                              packNumbers({0xc00c, 1, 1, 0, 300, 4, 0xc000, 0x0207});
        QVERIFY(isUsableResponse(forwarded, upstream));
        QVERIFY(!isUsableResponse(request.message, upstream));
        QCOMPARE(
            describe(respond(zone, 0, request, upstream).response),
            "NOERROR; 30 CNAME example.test.; 300 A 192.0.2.7");
        for (const QByteArray &bad : {QByteArray(), upstream.replace("example", "another")})
            QVERIFY(describe(respond(zone, 0, request, bad).response).startsWith("SERVFAIL"));
        QCOMPARE(
            parseResolvers("# c\nnameserver 10.100.0.10\nnameserver\t::1\nnameserver x\nsearch y"),
            QStringList{"::1"});
    }

    void silentResolversComeLast()
    {
        Upstreams upstreams;
        upstreams.setResolvers({"a", "b", "c"});
        upstreams.noteOutcome("a", false, 0);
        QCOMPARE(upstreams.order(), QStringList({"b", "c", "a"}));
        QCOMPARE(upstreams.takeDueProbes(Upstreams::kProbeIntervalMs - 1), QStringList());
        QCOMPARE(upstreams.takeDueProbes(Upstreams::kProbeIntervalMs), QStringList{"a"});
        QCOMPARE(upstreams.takeDueProbes(Upstreams::kProbeIntervalMs), QStringList());
        upstreams.noteOutcome("a", true, 0);
        QCOMPARE(upstreams.order(), QStringList({"a", "b", "c"}));
    }

    void responsesAreCachedForTheirTtl()
    {
        const QByteArray query = queryFor("example.test", "A");
        const auto answer = [&query](quint16 flags, quint16 ttl) {
            return packNumbers({7, flags, 1, 1, 0, 0}) + query.mid(12) +
                   packNumbers({0xc00c, 1, 1, 0, ttl, 4, 0xc000, 0x0207});
        };
        Upstreams upstreams;
        upstreams.cache(query, answer(0x8180, 10), 0);
        QCOMPARE(describe(upstreams.findCached(query, 4000)), "NOERROR; 6 A 192.0.2.7");
        QCOMPARE(upstreams.findCached(query, 10'000), "");
        QCOMPARE(upstreams.findCached(queryFor("example.test", "AAAA"), 0), "");
        upstreams.cache(query, answer(0x8180, 300), 0);
        QCOMPARE(upstreams.findCached(query, 30'000), "");
        upstreams.setResolvers({"new"});
        QCOMPARE(upstreams.findCached(query, 0), "");

        const QByteArray soa =
            packNumbers({0xc00c, 6, 1, 0, 60, 22, 0, 0, 1, 0, 1, 0, 1, 0, 1, 0, 7});
        QCOMPARE(
            cacheLifetime(query, packNumbers({7, 0x8183, 1, 0, 1, 0}) + query.mid(12) + soa), 7U);
        QCOMPARE(cacheLifetime(query, packNumbers({7, 0x8183, 1, 0, 0, 0}) + query.mid(12)), 0U);
        QCOMPARE(cacheLifetime(query, answer(0x8380, 10)), 0U); // truncated
        QCOMPARE(cacheLifetime(query, answer(0x8180, 10).replace("example", "another")), 0U);
    }

    void reverseZonesFollowTheServiceRange()
    {
        Zone zone;
        zone.setServiceRange({0xac141000, 20}); // 172.20.16.0/20
        QCOMPARE(lookUp(zone, queryFor("9.31.20.172.in-addr.arpa", "PTR")), "NXDOMAIN; SOA");
        QCOMPARE(lookUp(zone, queryFor("9.32.20.172.in-addr.arpa", "PTR")), "forward");
        QCOMPARE(lookUp(zone, queryFor("1.1.100.10.in-addr.arpa", "PTR")), "forward");
    }

    void damagedQueriesGetAValidResponseOrNone()
    {
        const Zone zone = sampleZone();
        const QByteArray pointerLoop = packNumbers({7, 0, 1, 0, 0, 0, 0xc00c, 1, 1});
        QCOMPARE(lookUp(zone, pointerLoop), "FORMERR");
        SeededRandom random(1);
        for (int round = 0; round < 5000; ++round) {
            QByteArray query = queryFor("_sql._tcp.db.ns.svc.cluster.local", "SRV", 600);
            for (quint64 count = 1 + random.below(3); count > 0; --count)
                query[qsizetype(random.below(query.size()))] = char(random.next());
            query.chop(random.below(4) == 0 ? qsizetype(random.below(query.size())) : 0);
            const QByteArray response = respond(zone, 0, {query}, QByteArray()).response;
            QCOMPARE(response.isEmpty(), query.size() < 12 || (query[2] & 0x80) != 0);
            QVERIFY(response.isEmpty() || describe(response) != u"malformed");
        }
    }
};

QD_TEST_MAIN(TestKubeDns)
#include "tst_kube_dns.moc"
