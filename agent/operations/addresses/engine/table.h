// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/protocol/api/methods/addresses.h"

namespace qd::addresses {

using network::Ipv4;

inline constexpr qsizetype kMaxPools = 32;
inline constexpr qsizetype kMaxAddresses = 256; ///< in use
/// Of one address. Each of them keeps a connection to every voter.
inline constexpr qsizetype kMaxCandidates = 16;
inline constexpr QLatin1String kApiOwner("api");

struct Range {
    Ipv4 first = 0;
    Ipv4 last = 0;

    bool overlaps(const Range &other) const { return first <= other.last && other.first <= last; }
};

struct Pool {
    api::AddressPoolSet settings;
    QList<Range> ranges;
    QStringList siteNodes = {}; ///< the machine IDs last seen in settings.site

    bool overlaps(const Range &range) const;
    bool contains(const QString &address) const;
    qint64 size() const;
};

Result<Pool> parsePool(const api::AddressPoolSet &settings);

/// A request for an address and, once it is allocated, the result.
struct Allocation {
    QString owner;
    QString request = {};   ///< a pool's name or an address; empty: any
    QStringList nodes = {}; ///< the candidates' machine IDs; those of the API are the voters
    int port = 0;           ///< must accept connections on the holder; 0: none
    QString address = {};   ///< empty: pending
    QString pool = {};
    QString message = {}; ///< why it is pending
    QD_FIELDS(owner, request, nodes, port, address, pool, message)

    bool isService() const { return owner.startsWith(u"service/"); }
    bool allows(const QString &node, bool isWorker) const
    {
        return !address.isEmpty() && (owner == kApiOwner ? !isWorker : nodes.contains(node));
    }
};

/// The pools and their use. It is one key, so that a compare-and-swap keeps them consistent.
struct Table {
    QMap<QString, Pool> pools;
    QList<Allocation> allocations;

    /// Null if the owner has none.
    const Allocation *find(const QString &owner) const;
    /// The value of kube::kPoolModeAnnotation.
    QString mode() const;
};

/// No bytes are an empty table.
Result<Table> parseTable(const QByteArray &json);
QByteArray formatTable(const Table &table);
/// Another feature's request. An invalid one has a message, and stays pending.
Allocation parseClaim(const QString &owner, const QByteArray &json);

} // namespace qd::addresses
