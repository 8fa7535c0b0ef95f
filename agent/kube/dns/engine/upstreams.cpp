// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/upstreams.h"

#include "agent/kube/dns/engine/responder.h"

#include <algorithm>

namespace qd::kube::dns {
namespace {

constexpr qsizetype kEntryOverheadBytes = 160;

/// Forwarded queries for one name and type differ only in their ID.
QByteArray cacheKeyOf(const QByteArray &query)
{
    return query.mid(2);
}

} // namespace

void Upstreams::setResolvers(const QStringList &resolvers)
{
    if (std::exchange(m_resolvers, resolvers) == resolvers)
        return;
    m_silent.clear();
    m_cache.clear();
}

QStringList Upstreams::order() const
{
    QStringList resolvers = m_resolvers;
    std::stable_partition(resolvers.begin(), resolvers.end(), [this](const QString &resolver) {
        return !m_silent.contains(resolver);
    });
    return resolvers;
}

void Upstreams::noteOutcome(const QString &resolver, bool hasResponded, qint64 nowMs)
{
    if (hasResponded)
        m_silent.remove(resolver);
    else
        m_silent.insert(resolver, nowMs);
}

QStringList Upstreams::takeDueProbes(qint64 nowMs)
{
    QStringList due;
    for (const QString &resolver : std::as_const(m_resolvers)) {
        const auto silent = m_silent.find(resolver);
        if (silent == m_silent.end())
            break;
        if (nowMs - *silent >= kProbeIntervalMs) {
            *silent = nowMs;
            due.append(resolver);
        }
    }
    return due;
}

QByteArray Upstreams::findCached(const QByteArray &query, qint64 nowMs) const
{
    const Entry *entry = m_cache.object(cacheKeyOf(query));
    if (!entry || nowMs >= entry->expiresMs)
        return {};
    return withAge(entry->response, quint32((nowMs - entry->storedMs) / 1000));
}

void Upstreams::cache(const QByteArray &query, const QByteArray &response, qint64 nowMs)
{
    const qint64 seconds = std::min(cacheLifetime(query, response), kMaxCacheSeconds);
    if (seconds == 0)
        return;
    // A copy, because a socket's buffer may be far larger than the response.
    const QByteArray copy(response.constData(), response.size());
    m_cache.insert(
        cacheKeyOf(query), new Entry{copy, nowMs, nowMs + seconds * 1000},
        query.size() + copy.size() + kEntryOverheadBytes);
}

} // namespace qd::kube::dns
