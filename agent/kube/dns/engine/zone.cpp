// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/zone.h"

#include "agent/kube/core/settings.h"

#include <algorithm>

namespace qd::kube::dns {
namespace {

using network::Ipv4;

struct Domains {
    Name cluster = parseName(kClusterDomain);
    Name services = cluster + Name{"svc"};
    Name pods = cluster + Name{"pod"};
    Name sky{"local", "skydns"};
    Name reverse{"arpa", "in-addr"};
};

const Domains &domains()
{
    static const Domains all;
    return all;
}

Name reverseName(Ipv4 address)
{
    return domains().reverse + network::formatIpv4(address).toLatin1().split('.');
}

/// Empty if the labels make the name invalid.
Name below(const QString &labels, const QString &domain)
{
    return parseName(labels + u'.' + domain);
}

Name endpointName(const proxy::Endpoint &endpoint, const QString &domain)
{
    const QString dashed = network::formatIpv4(endpoint.address).replace(u'.', u'-');
    return below(endpoint.hostname.isEmpty() ? dashed : endpoint.hostname, domain);
}

Records recordsOf(const proxy::Service &service)
{
    const QString domain = service.key.name + u'.' + service.key.ns + ".svc." + kClusterDomain;
    const Name name = parseName(domain);
    Records records;
    const auto add = [&](const Name &owner, Type type, const QByteArray &data, const Name &target) {
        if (!owner.isEmpty() && (type == Type::A || !target.isEmpty()))
            records.push_back({owner, type, Zone::kTtl, data, target});
    };
    const auto addHost = [&](const Name &host, Ipv4 address) {
        add(host, Type::A, packAddress(address), {});
        add(reverseName(address), Type::Ptr, {}, host);
    };
    const bool isHeadless = service.clusterIp == 0;
    add(name, Type::Cname, {}, parseName(service.externalName));
    if (!isHeadless)
        addHost(name, service.clusterIp);
    std::set<Ipv4> seen;
    for (const proxy::Endpoint &endpoint : service.endpoints) {
        // Other Services' endpoints get no records, which keeps the zone small.
        if (!endpoint.isReady || (!isHeadless && endpoint.hostname.isEmpty()) ||
            !service.externalName.isEmpty() || !seen.insert(endpoint.address).second)
            continue;
        addHost(endpointName(endpoint, domain), endpoint.address);
        if (!isHeadless)
            continue;
        add(name, Type::A, packAddress(endpoint.address), {});
        for (const QString &alias : service.aliases)
            add(below(alias, domain.section(u'.', 1)), Type::A, packAddress(endpoint.address), {});
    }
    for (const proxy::ServicePort &port : service.ports) {
        const char *protocol = port.protocol == proxy::Protocol::Tcp ? "._tcp" : "._udp";
        const Name portName =
            port.name.isEmpty() ? Name() : below(u'_' + port.name + protocol, domain);
        const auto addTarget = [&](quint16 number, const Name &target) {
            for (const Name &owner : {name, portName})
                add(owner, Type::Srv, packNumbers({0, 100, number}), target);
        };
        if (!isHeadless)
            addTarget(port.port, name);
        for (const proxy::Backend &backend : port.backends) {
            if (isHeadless && backend.endpoint.isReady)
                addTarget(backend.port, endpointName(backend.endpoint, domain));
        }
    }
    return records;
}

/// 10-244-1-5.NAMESPACE.pod.cluster.local has that address, whether or not there is such a pod.
std::optional<Records> findPod(const Name &name, Type type)
{
    const qsizetype depth = name.size() - domains().pods.size();
    if (depth < 2)
        return Records();
    const auto address = network::parseIpv4(QString::fromLatin1(name.last()).replace(u'-', u'.'));
    if (depth > 2 || !address || name.last().contains('.'))
        return std::nullopt;
    if (type != Type::A)
        return Records();
    return Records{{name, type, Zone::kTtl, packAddress(*address), {}}};
}

} // namespace

void Zone::set(const proxy::Service &service)
{
    std::vector<Index::iterator> &owned = m_byService[service.key];
    for (const Index::iterator &record : std::exchange(owned, {}))
        m_records.erase(record);
    for (const Record &record : recordsOf(service))
        owned.push_back(m_records.emplace(record.name, record));
    if (owned.empty())
        m_byService.erase(service.key);
    std::erase_if(m_stable, [&](const auto &each) { return each.second.owner == service.key; });
    if (service.addressOf.isEmpty())
        return;
    for (const QString &alias : service.aliases + QStringList{service.addressOf}) {
        if (const Name name = below(alias, service.key.ns + ".svc." + kClusterDomain);
            !name.isEmpty())
            m_stable.emplace(
                name, StableAddress{service.key, service.addressOf, service.clusterIp});
    }
}

Record Zone::startOfAuthority(const Name &apex)
{
    // The two names are the root. Then come the serial, refresh, retry, expiry and negative TTL.
    const QByteArray data =
        QByteArray(2, '\0') + packNumbers({0, 1, 0, 7200, 0, 1800, 1, 0, 0, kNegativeTtl});
    return {apex, Type::Soa, kNegativeTtl, data, {}};
}

Name Zone::apexOf(const Name &name) const
{
    for (const Name *apex : {&domains().cluster, &domains().sky}) {
        if (isAtOrBelow(name, *apex))
            return *apex;
    }
    // A reverse zone ends at a whole byte, so the Service range may consist of several.
    const qsizetype bytes = (m_serviceRange.length + 7) / 8;
    const qsizetype depth = domains().reverse.size() + bytes;
    if (name.size() < depth || !isAtOrBelow(name, domains().reverse))
        return {};
    const Name labels = name.first(depth).last(bytes) + Name(4 - bytes, "0");
    const auto first = network::parseIpv4(QString::fromLatin1(labels.join('.')));
    return first && m_serviceRange.contains(*first) ? name.first(depth) : Name();
}

bool Zone::hasRecordsAtOrBelow(const Name &name) const
{
    const auto next = m_records.lower_bound(name);
    return next != m_records.end() && isAtOrBelow(next->first, name);
}

/// Unprivileged users may write SkyDNS's keys. Pods try the cluster's domains as suffixes of every
/// name, so a key there could capture an outside name, unless it is that of a Service.
bool Zone::isOpenToSkyDns(const Name &name) const
{
    if (isAtOrBelow(name, domains().services))
        return name.size() == domains().services.size() + 2 &&
               hasRecordsAtOrBelow(name.first(name.size() - 1));
    return isAtOrBelow(name, domains().sky) ||
           (isAtOrBelow(name, domains().reverse) && name.size() == domains().reverse.size() + 4);
}

std::optional<Records> Zone::find(const Name &name, Type type, qint64 nowUs) const
{
    const bool isApex = !name.isEmpty() && name == apexOf(name);
    if (isApex && type == Type::Soa)
        return Records{startOfAuthority(name)};
    if (isAtOrBelow(name, domains().pods))
        return findPod(name, type);
    Records records;
    const auto [first, last] = m_records.equal_range(name);
    for (auto it = first; it != last && records.size() < kMaxRecords; ++it) {
        if (it->second.type == type || it->second.type == Type::Cname)
            records.push_back(it->second);
    }
    if (first != last || (!apexOf(name).isEmpty() && hasRecordsAtOrBelow(name)))
        return records;
    auto stored = isOpenToSkyDns(name) ? m_sky.find(name, type, nowUs) : std::nullopt;
    return !stored && isApex ? Records() : stored;
}

/// Clients of Docker's resolver, such as nginx, use no search list, and musl uses none for a name
/// with a dot. The project's own names come first, then those on its networks, then
/// SERVICE.PROJECT.
Name Zone::complete(const Client &client, const Name &name) const
{
    const auto exists = [this](const Name &full) {
        return m_stable.contains(full) || m_records.contains(full);
    };
    const Name own = domains().services + Name{client.ns.toLatin1()};
    const Name bare = isAtOrBelow(name, own) ? name.mid(own.size()) : name;
    if (exists(own + bare))
        return own + bare;
    if (const auto peer = client.findPeer ? client.findPeer(bare) : std::nullopt)
        return domains().services + Name{peer->ns.toLatin1(), peer->name.toLatin1()};
    // A namespace called "local" must not capture complete names.
    for (const Name *suffix : {&domains().services, &domains().cluster}) {
        if (apexOf(name).isEmpty() && exists(*suffix + name))
            return *suffix + name;
    }
    return name;
}

std::optional<Records>
Zone::findFor(const Client &client, const Name &name, Type type, qint64 nowUs) const
{
    Name full = client.ns.isEmpty() ? name : complete(client, name);
    if (!client.originalNs.isEmpty() &&
        isAtOrBelow(full, domains().services + Name{client.originalNs.toLatin1()}))
        full[domains().services.size()] = client.drillNs.toLatin1();
    auto records = find(full, type, nowUs);
    std::set<Ipv4> addresses;
    bool isOwn = false;
    for (auto [each, last] = m_stable.equal_range(full); each != last; ++each) {
        addresses.insert(each->second.address);
        isOwn |= each->second.owner.ns == client.ns && each->second.service == client.service;
    }
    if (!addresses.empty() && (!records || !isOwn))
        records.emplace();
    if (!records)
        return records;
    // A service may bind to its own name, even before its endpoint is known.
    if (isOwn && std::ranges::count(*records, packAddress(client.address), &Record::data) == 0) {
        records->clear();
        addresses = {client.address};
    }
    if (type == Type::A && records->empty()) {
        for (const Ipv4 address : addresses)
            records->push_back({name, type, kTtl, packAddress(address), {}});
    }
    for (Record &record : *records)
        record.name = name;
    return records;
}

Resolution Zone::resolve(const Name &name, Type type, qint64 nowUs, const Client &client) const
{
    using Outcome = Resolution::Outcome;
    Resolution result{.name = name};
    while (result.answers.size() <= kMaxAliases) {
        const auto records = findFor(client, result.name, type, nowUs);
        if (!records || records->empty()) {
            result.apex = apexOf(result.name);
            const bool isOutside =
                result.apex.isEmpty() && client.drillNs.isEmpty() && !client.isSealed;
            if (!records)
                result.outcome = isOutside ? Outcome::Forward : Outcome::NoSuchName;
            return result;
        }
        result.answers.insert(result.answers.end(), records->begin(), records->end());
        if (records->front().type == Type::Cname && type != Type::Cname) {
            result.name = records->front().target;
            continue;
        }
        std::set<Name> targets;
        for (const Record &record : *records) {
            // Looking up a SkyDNS wildcard can scan every key.
            const bool isPattern = (record.target.contains("*") || record.target.contains("any")) &&
                                   !m_records.contains(record.target);
            if (type != Type::Srv || isPattern || !targets.insert(record.target).second)
                continue;
            for (const Record &host : find(record.target, Type::A, nowUs).value_or(Records())) {
                if (host.type == Type::A && result.additional.size() < kMaxRecords)
                    result.additional.push_back(host);
            }
            if (result.additional.size() == kMaxRecords)
                break;
        }
        return result;
    }
    return {.outcome = Outcome::Loop};
}

} // namespace qd::kube::dns
