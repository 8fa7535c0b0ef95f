// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v2/kept_keys.h"

#include "agent/store/v2/tree.h"

#include <algorithm>

namespace qd::store {
namespace {

/// Reservations end on a grid of 2^31 microseconds, about 36 minutes.
constexpr qint64 kReservationUs = qint64(1) << 31;
/// Above the 10 bits of the TTL.
constexpr qint64 kReservationTag = qint64(0x1a11e) << 10;
static_assert(KeptKeys::kMaxTtlSeconds * 1'000'000 < kReservationUs / 2);

/// Elsewhere, an expiry that an earlier release stored could look like a reservation by chance.
bool mayBeKept(const QString &key)
{
    return key.startsWith(u"/_coreos.com/fleet/");
}

} // namespace

qint64 KeptKeys::reservation(qint64 nowUs, qint64 ttlSeconds)
{
    return (nowUs / kReservationUs + 2) * kReservationUs + kReservationTag + ttlSeconds;
}

qint64 KeptKeys::ttlOf(qint64 expireUs)
{
    const qint64 ttl = expireUs % kReservationUs - kReservationTag;
    return ttl > 0 && ttl <= kMaxTtlSeconds ? ttl : 0;
}

const Item *KeptKeys::findKey(const QString &key) const
{
    const QString path = cleanPath(key);
    const Item *const item = mayBeKept(path) ? m_tree.find(path).value_or(nullptr) : nullptr;
    return item != nullptr && !item->isDir() ? item : nullptr;
}

std::optional<quint64> KeptKeys::onlyRenews(const WriteRequest &request) const
{
    const qint64 ttl = request.ttl.value_or(0);
    const bool comparesValue = request.prevValue && !request.prevValue->isEmpty();
    if (request.kind != WriteRequest::Kind::Put || request.dir || ttl < 1 || ttl > kMaxTtlSeconds ||
        request.prevExist.has_value() || (!comparesValue && request.prevIndex == 0))
        return std::nullopt;
    const Item *const item = findKey(request.key);
    if (item == nullptr || (comparesValue && item->value() != *request.prevValue) ||
        (request.prevIndex != 0 && item->modified != request.prevIndex) ||
        (!request.refresh && item->value() != request.value) ||
        !std::ranges::all_of(request.renews, [this](const QString &key) { return findKey(key); }))
        return std::nullopt;
    return item->modified;
}

bool KeptKeys::covers(const WriteRequest &request, qint64 nowUs) const
{
    const auto isCovered = [&](const QString &key) {
        const auto kept = m_deadlines.find(findKey(key));
        return kept != m_deadlines.end() && kept->second > nowUs &&
               ttlOf(kept->first->expireUs) == request.ttl &&
               kept->first->expireUs - nowUs > kReservationUs / 2;
    };
    return isCovered(request.key) && std::ranges::all_of(request.renews, isCovered);
}

void KeptKeys::renew(const QString &key, qint64 nowUs)
{
    if (const auto kept = m_deadlines.find(findKey(key)); kept != m_deadlines.end())
        setDeadline(*kept->first, nowUs);
}

void KeptKeys::renewAll(qint64 nowUs)
{
    for (const auto &kept : m_deadlines)
        setDeadline(*kept.first, nowUs);
}

QStringList KeptKeys::lapsed(qint64 nowUs)
{
    QStringList keys;
    if (nowUs < m_earliestUs)
        return keys;
    m_earliestUs = kEndOfTimeUs;
    for (const auto &[item, deadlineUs] : m_deadlines) {
        m_earliestUs = std::min(m_earliestUs, deadlineUs);
        if (deadlineUs <= nowUs)
            keys.append(m_tree.pathOf(*item));
    }
    keys.sort();
    return keys;
}

std::map<QString, qint64> KeptKeys::ttls() const
{
    std::map<QString, qint64> all;
    for (const auto &kept : m_deadlines)
        all.emplace(m_tree.pathOf(*kept.first), ttlOf(kept.first->expireUs));
    return all;
}

void KeptKeys::add(const Item &item)
{
    if (ttlOf(item.expireUs) != 0 && !item.isDir() && mayBeKept(m_tree.pathOf(item)))
        setDeadline(item, m_committedUs);
}

void KeptKeys::setDeadline(const Item &item, qint64 renewedUs)
{
    const qint64 deadlineUs = renewedUs + ttlOf(item.expireUs) * 1'000'000;
    m_deadlines[&item] = deadlineUs;
    m_earliestUs = std::min(m_earliestUs, deadlineUs);
}

void KeptKeys::remove(const Item &item)
{
    if (ttlOf(item.expireUs) != 0)
        m_deadlines.erase(&item);
}

std::optional<qint64> KeptKeys::deadlineOf(const Item &item) const
{
    const auto kept = ttlOf(item.expireUs) != 0 ? m_deadlines.find(&item) : m_deadlines.end();
    if (kept == m_deadlines.end())
        return std::nullopt;
    // A key that has outlived its deadline by so long was renewed before this member started.
    const qint64 ttlUs = ttlOf(item.expireUs) * 1'000'000;
    return kept->second + ttlUs < m_committedUs ? m_committedUs + ttlUs : kept->second;
}

} // namespace qd::store
