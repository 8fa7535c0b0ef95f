// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QCache>
#include <QMap>
#include <QStringList>

namespace qd::kube::dns {

/// What is known about the node's resolvers: which of them respond, and their recent responses.
/// Times are monotonic.
class Upstreams {
public:
    static constexpr quint32 kMaxCacheSeconds = 30;
    static constexpr qsizetype kMaxCacheBytes = 1 << 20;
    static constexpr qint64 kProbeIntervalMs = 10'000;

    /// A different list clears the cache.
    void setResolvers(const QStringList &resolvers);
    /// As configured, but with the silent ones last.
    QStringList order() const;
    void noteOutcome(const QString &resolver, bool hasResponded, qint64 nowMs);
    /// The silent resolvers that order() passes over and that should now be tried again.
    QStringList takeDueProbes(qint64 nowMs);

    /// Empty if there is none. The response's ID is that of the earlier query.
    QByteArray findCached(const QByteArray &query, qint64 nowMs) const;
    void cache(const QByteArray &query, const QByteArray &response, qint64 nowMs);

private:
    struct Entry {
        QByteArray response;
        qint64 storedMs = 0;
        qint64 expiresMs = 0;
    };

    QStringList m_resolvers;
    QMap<QString, qint64> m_silent; ///< with the time of the last attempt
    QCache<QByteArray, Entry> m_cache{kMaxCacheBytes};
};

} // namespace qd::kube::dns
