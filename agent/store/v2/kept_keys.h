// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

#include <map>
#include <unordered_map>

namespace qd::store {

class Item;
class Tree;

/// The keys whose TTL is renewed without a log entry (WriteRequest::keepAlive).
///
/// In the replicated state, such a key has a reservation: an expiry 18 to 73 minutes ahead, whose
/// low bits record the key's real TTL. Members of any version apply it as an ordinary expiry. The
/// real deadline is kept here, in memory, and only the leader acts on it.
class KeptKeys {
public:
    static constexpr qint64 kMaxTtlSeconds = 1'023;

    /// The replicated expiry for a key with this TTL.
    static qint64 reservation(qint64 nowUs, qint64 ttlSeconds);
    /// The TTL that a reservation records; 0 for an ordinary expiry.
    static qint64 ttlOf(qint64 expireUs);

    explicit KeptKeys(const Tree &tree)
        : m_tree(tree)
    {
    }

    /// The modified index of the request's key, if the request would change nothing but the TTL of
    /// keys that may be kept alive.
    std::optional<quint64> onlyRenews(const WriteRequest &request) const;
    /// Whether all keys of the request are alive, and reserved for its TTL and for long enough.
    bool covers(const WriteRequest &request, qint64 nowUs) const;
    void renew(const QString &key, qint64 nowUs);
    /// A new leader does not know the last renewals, so every key gets its whole TTL.
    void renewAll(qint64 nowUs);
    /// The keys whose deadline has passed, sorted.
    QStringList lapsed(qint64 nowUs);
    /// Each key with its TTL.
    std::map<QString, qint64> ttls() const;

    // For the tree.
    void setClock(qint64 committedUs) { m_committedUs = committedUs; }
    void add(const Item &item);
    void remove(const Item &item);
    void clear() { m_deadlines.clear(); }
    /// For display.
    std::optional<qint64> deadlineOf(const Item &item) const;

private:
    const Item *findKey(const QString &key) const;
    void setDeadline(const Item &item, qint64 renewedUs);

    const Tree &m_tree;
    std::unordered_map<const Item *, qint64> m_deadlines;
    qint64 m_earliestUs = kEndOfTimeUs; ///< no deadline is earlier
    qint64 m_committedUs = 0;
};

} // namespace qd::store
