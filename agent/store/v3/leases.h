// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/state_sum.h"

#include <map>
#include <set>
#include <string_view>

namespace qd::kv {

struct Lease {
    qint64 ttl = 0;        ///< as granted, in seconds
    qint64 deadlineUs = 0; ///< by the store's clock
    /// Views of the keys in their newest records.
    std::set<std::string_view> keys;
};

/// The leases by ID and by deadline.
class Leases {
public:
    /// Deadline and ID.
    using Deadlines = std::set<std::pair<qint64, qint64>>;

    const Lease *find(qint64 id) const
    {
        const auto at = m_all.find(id);
        return at == m_all.end() ? nullptr : &at->second;
    }
    const Deadlines &byDeadline() const { return m_deadlines; }
    qint64 count() const { return qint64(m_all.size()); }
    quint64 sum() const { return m_sum; }

    /// Grants or renews a lease.
    void set(qint64 id, qint64 ttl, qint64 deadlineUs)
    {
        const auto [at, isNew] = m_all.try_emplace(id);
        if (!isNew)
            unlist(id, at->second);
        at->second.ttl = ttl;
        at->second.deadlineUs = deadlineUs;
        m_deadlines.emplace(deadlineUs, id);
        m_sum += hashOf(id, at->second);
    }
    /// The lease must exist, here and below.
    Lease take(qint64 id)
    {
        unlist(id, m_all.at(id));
        return std::move(m_all.extract(id).mapped());
    }
    void attach(qint64 id, std::string_view key) { m_all.at(id).keys.insert(key); }
    void detach(qint64 id, std::string_view key) { m_all.at(id).keys.erase(key); }

private:
    static quint64 hashOf(qint64 id, const Lease &lease)
    {
        return store::mixed(
            store::mixed(store::mixed(quint64(id)), quint64(lease.ttl)), quint64(lease.deadlineUs));
    }
    void unlist(qint64 id, const Lease &lease)
    {
        m_deadlines.erase({lease.deadlineUs, id});
        m_sum -= hashOf(id, lease);
    }

    std::map<qint64, Lease> m_all;
    Deadlines m_deadlines;
    quint64 m_sum = 0;
};

} // namespace qd::kv
