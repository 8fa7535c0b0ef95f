// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/state_publisher.h"

#include "agent/fleet/store_mirror.h"

#include <utility>

namespace qd::fleet {

namespace {
constexpr qsizetype kMaxKeysPerRenewal = 1'000;
} // namespace

StatePublisher::StatePublisher(store::StoreClient &store, int ttlSeconds, const Clock &clock)
    : m_store(store)
    , m_ttlSeconds(ttlSeconds)
    , m_clock(clock)
{
}

void StatePublisher::set(const QString &key, const QByteArray &value)
{
    Entry &entry = m_entries[key];
    entry.value = value;
    entry.isClaimed = true;
    flush(key);
}

void StatePublisher::overwrite(const QString &key, const QByteArray &value)
{
    m_entries[key].isStored = false;
    set(key, value);
}

void StatePublisher::release(const QString &key)
{
    if (const auto entry = m_entries.find(key); entry != m_entries.end())
        entry->isClaimed = entry->isStored = false;
}

QByteArray StatePublisher::take(const QString &key)
{
    return m_entries.take(key).sent;
}

void StatePublisher::releaseAll()
{
    for (Entry &entry : m_entries)
        entry.isClaimed = entry.isStored = false;
}

void StatePublisher::retry()
{
    const QSet<QString> keys = std::exchange(m_failed, {});
    for (const QString &key : keys)
        flush(key);
}

void StatePublisher::flush(const QString &key)
{
    const auto entry = m_entries.find(key);
    if (entry == m_entries.end() || !entry->isClaimed || m_inFlight.contains(key) ||
        (entry->isStored && entry->sent == entry->value))
        return;
    entry->sent = entry->value;
    entry->isStored = false;
    m_inFlight.insert(key);
    store::write(m_store, putRequest(key, entry->value, m_ttlSeconds))
        .spawn(this, [this, key, now = m_clock.monotonicMs()](const Result<store::Event> &event) {
            written(key, now, event);
        });
}

void StatePublisher::written(const QString &key, qint64 sentMs, const Result<store::Event> &event)
{
    m_inFlight.remove(key);
    const auto entry = m_entries.find(key);
    if (entry == m_entries.end() || !entry->isClaimed)
        return;
    if (event) {
        entry->isStored = !entry->sent.isEmpty(); // empty: taken and set again in the meantime
        entry->renewedMs = sentMs;
        return flush(key);
    }
    m_failed.insert(key);
    if (event.error().code == code::noSpace)
        removeIfOutdated(key, *entry);
}

/// Keys do not expire while the store is out of space, but it still accepts deletes. An unknown
/// state is better than a wrong one.
void StatePublisher::removeIfOutdated(const QString &key, Entry &entry)
{
    const auto stored = m_store.getLocal(store::GetRequest{key, false, false, false});
    if (!stored)
        return;
    if (stored->node.value == entry.value) {
        entry.sent = entry.value;
        entry.isStored = true;
        entry.renewedMs = m_clock.monotonicMs() - renewalMs();
        return;
    }
    store::WriteRequest request = deleteRequest(key);
    request.prevValue = stored->node.value;
    m_store.write(request, ignore); // repeated with the next retry
}

qint64 StatePublisher::renewalMs() const
{
    const qint64 ttlMs = qint64(m_ttlSeconds) * 1000;
    return m_ttlSeconds <= 10 ? ttlMs / 2 : ttlMs * 4 / 5;
}

bool StatePublisher::wasRenewedBy(const QString &key, const Entry &entry, qint64 ms) const
{
    return entry.isStored && entry.renewedMs <= ms && !m_inFlight.contains(key);
}

bool StatePublisher::isRenewalDue() const
{
    const qint64 due = m_clock.monotonicMs() - renewalMs();
    for (auto it = m_entries.begin(); m_renewalsInFlight == 0 && it != m_entries.end(); ++it) {
        if (wasRenewedBy(it.key(), *it, due))
            return true;
    }
    return false;
}

/// Includes the keys that are not due yet but will be soon, so that one write renews them all.
void StatePublisher::renew()
{
    const qint64 soonDue = m_clock.monotonicMs() - renewalMs() / 2;
    QStringList keys;
    for (auto it = m_entries.cbegin(); it != m_entries.cend(); ++it) {
        if (wasRenewedBy(it.key(), *it, soonDue))
            keys.append(it.key());
    }
    // A write compares the value of its last key. Interleaving makes that a states/ key, which
    // sorts last and which no other node writes.
    QList<QStringList> batches((keys.size() + kMaxKeysPerRenewal - 1) / kMaxKeysPerRenewal);
    for (qsizetype i = 0; i < keys.size(); ++i)
        batches[i % batches.size()].append(keys.at(i));
    for (const QStringList &batch : std::as_const(batches))
        renewBatch(batch);
}

void StatePublisher::renewBatch(QStringList keys)
{
    store::WriteRequest request =
        refreshRequest(keys.last(), m_entries.value(keys.last()).sent, m_ttlSeconds);
    request.renews = keys.first(keys.size() - 1);
    request.keepAlive = true;
    ++m_renewalsInFlight;
    const qint64 now = m_clock.monotonicMs();
    store::write(m_store, request)
        .spawn(this, [this, keys = std::move(keys), now](const Result<store::Event> &event) {
            --m_renewalsInFlight;
            // An etcd error means that one of the keys is gone or has changed: rewrite them all.
            const bool isRejected = !event && isEtcdError(event.error());
            for (const QString &key : keys) {
                const auto entry = m_entries.find(key);
                if (entry == m_entries.end())
                    continue;
                if (event) {
                    entry->renewedMs = now;
                } else if (isRejected) {
                    entry->isStored = false;
                    flush(key);
                }
            }
        });
}

} // namespace qd::fleet
