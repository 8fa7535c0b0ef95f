// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/dns/engine/records.h"

namespace qd::kube::dns {

inline constexpr QLatin1String kSkyDirectory("/skydns");
inline constexpr qsizetype kMaxSkyValueBytes = 4096;
/// Of one response.
inline constexpr size_t kMaxRecords = 1000;

/// The records that are stored in SkyDNS's format: /skydns/local/skydns/db is db.skydns.local.
class SkyRecords {
public:
    /// An invalid key or value removes the record.
    void put(const QString &key, const QByteArray &value, std::optional<qint64> expirationUs);
    /// Also removes everything below the key.
    void remove(const QString &key);

    /// The records of the keys at or below `name`, in which "*" and "any" match every label.
    /// Empty if there is no such key. For an address, a host name yields a CNAME record.
    std::optional<Records> find(const Name &name, Type type, qint64 nowUs) const;

private:
    struct Entry {
        QByteArray address; ///< in wire format, if the host is an address
        Name host;          ///< otherwise
        quint16 port = 0;
        quint16 priority = 0;
        quint16 weight = 0;
        QByteArray text;
        bool isMail = false;
        quint32 ttl = 0;
        std::optional<qint64> expirationUs;
    };
    using Entries = std::map<Name, Entry>;

    std::vector<Entries::const_iterator> match(const Name &pattern) const;
    static std::optional<Record>
    recordOf(const Name &key, const Entry &entry, Type type, bool isExact, qint64 totalWeight);

    Entries m_entries;
};

} // namespace qd::kube::dns
