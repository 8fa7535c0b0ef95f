// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/dns/engine/sky_records.h"

namespace qd::kube::dns {

struct Resolution {
    enum class Outcome { Found, NoSuchName, Forward, Loop };
    Outcome outcome = Outcome::Found;
    Records answers; ///< the CNAME records that were followed come first
    Records additional;
    Name name; ///< the last name of the CNAME chain; for Forward, the one to request
    Name apex; ///< of that name's zone, if the response is negative
};

struct Client {
    network::Ipv4 address = 0;
    QString ns = {}; ///< empty unless it is a pod of a Compose service
    QString service = {};
    /// Of a pod of a restore drill: its namespace, which has the names of the original one too.
    /// Its queries never leave the node.
    QString drillNs = {};
    QString originalNs = {};
    /// The Service that has a name on one of the client's networks. May be null.
    std::function<std::optional<Key>(const Name &)> findPeer = {};
    bool isSealed = false; ///< see PodFirewall
};

/// The names for which the cluster is authoritative.
class Zone {
public:
    static constexpr quint32 kTtl = 30;
    static constexpr quint32 kNegativeTtl = 5;
    static constexpr size_t kMaxAliases = 8;

    /// Replaces the records of a Service.
    void set(const proxy::Service &service);
    void setServiceRange(const network::Subnet &range) { m_serviceRange = range; }
    SkyRecords &sky() { return m_sky; }

    Resolution resolve(const Name &name, Type type, qint64 nowUs, const Client &client = {}) const;

    /// The SOA record of a zone.
    static Record startOfAuthority(const Name &apex);

private:
    using Index = std::multimap<Name, Record>;

    /// Empty if the name does not exist.
    std::optional<Records> find(const Name &name, Type type, qint64 nowUs) const;
    /// The name in the zone that a Compose service means; else the name itself.
    Name complete(const Client &client, const Name &name) const;
    /// As find(), with the stable addresses and bare names of Compose services.
    std::optional<Records>
    findFor(const Client &client, const Name &name, Type type, qint64 nowUs) const;
    /// Empty for a name that the node's resolvers are responsible for.
    Name apexOf(const Name &name) const;
    bool hasRecordsAtOrBelow(const Name &name) const;
    bool isOpenToSkyDns(const Name &name) const;

    network::Subnet m_serviceRange = network::kDefaultServiceRange;
    Index m_records;
    std::map<Key, std::vector<Index::iterator>> m_byService;
    struct StableAddress {
        Key owner;
        QString service;
        network::Ipv4 address = 0;
    };
    std::multimap<Name, StableAddress> m_stable;
    SkyRecords m_sky;
};

} // namespace qd::kube::dns
