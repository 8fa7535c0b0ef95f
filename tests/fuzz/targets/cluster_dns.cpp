// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/responder.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace kube::dns;

QByteArray dnsQuery(const QByteArray &name, Type type)
{
    QByteArray message = packNumbers({7, 0x100, 1, 0, 0, 1});
    for (const QByteArray &label : name.split('.'))
        message.append(char(label.size())).append(label);
    return message + '\0' + packNumbers({quint16(type), 1}) + '\0' +
           packNumbers({41, 900, 0, 0, 0});
}

/// Reads the input as a query, as a resolver's response, and as a SkyDNS key and value.
Finding readDnsInput(const QByteArray &input)
{
    Zone zone;
    zone.set(
        {.key = {kube::Kind::Service, "ns", "web"}, .clusterIp = 0x0a640101, .ports = {{"http"}}});
    zone.sky().put("/skydns/local/skydns/x", input, std::nullopt);
    zone.sky().put("/skydns/local/skydns/" + QString::fromUtf8(input), R"({"host":"::1"})", 0);
    QByteArrayList queries{input, dnsQuery("example.test", Type::A)};
    for (const Type type : {Type::A, Type::Srv, Type::Txt, Type::Mx})
        queries.append(dnsQuery("skydns.local", type));
    QByteArray way;
    for (const QByteArray &query : queries) {
        const QByteArray response = respond(zone, 0, {query}, input).response;
        if (response.size() > kMaxUdpResponseBytes)
            return {"a response is too large for UDP", {}};
        if (response.isEmpty() ? query != input : !response.startsWith(query.left(2)))
            return {"a query has no matching response", {}};
        way += response.mid(3, 7).toHex();
    }
    if (cacheLifetime(dnsQuery("example.test", Type::A), input) > 0)
        way += withAge(input, 1).isEmpty() ? 'e' : 'c';
    return {{}, way};
}

QByteArrayList dnsSeeds()
{
    const QByteArray question = dnsQuery("example.test", Type::A).mid(12, 18);
    return {
        dnsQuery("_http._tcp.web.ns.svc.cluster.local", Type::Srv),
        dnsQuery("1.1.100.10.in-addr.arpa", Type::Ptr),
        dnsQuery("10-1-2-3.ns.pod.cluster.local", Type::A),
        dnsQuery("*.skydns.local", Type::Aaaa),
        packNumbers({0, 0x8180, 1, 2, 0, 0}) + question +
            packNumbers({0xc00c, 5, 1, 0, 9, 2, 0xc014, 0xc014, 1, 1, 0, 9, 4, 0xc000, 0x0207}),
        R"({"host":"192.0.2.1","port":80,"priority":1,"weight":5,"ttl":9,"text":"t"})",
        R"({"host":"web.ns.svc.cluster.local","mail":true})",
        "east/a"};
}

} // namespace

Target clusterDnsTarget()
{
    return {"cluster-dns", dnsSeeds, readDnsInput};
}

} // namespace qd::fuzz
