// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/presence.h"

#include "agent/fleet/store_freeze.h"
#include "agent/fleet/store_mirror.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"

namespace qd::fleet {

namespace {
/// So often it looks whether to renew, to try again, to give up: well within what is left then.
constexpr int kLooksPerTtl = 24;
constexpr int kMostRestMs = 500;
constexpr qint64 kSettledMs = 5'000; ///< by then consensus hears an agent that has started
} // namespace

Presence::Presence(
    store::StoreClient &store, const Keys &keys, MachineDocument self, int ttlSeconds,
    const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_store(store)
    , m_keys(keys)
    , m_self(std::move(self))
    , m_ttl(ttlSeconds)
    , m_clock(clock)
{
    m_timer.setInterval(std::clamp(m_ttl * 1000 / kLooksPerTtl, 20, kMostRestMs));
    connect(&m_timer, &QTimer::timeout, this, &Presence::tick);
}

void Presence::start()
{
    m_validFromMs = m_startedMs = m_clock.monotonicMs();
    m_timer.start();
    beat();
}

void Presence::setSelf(const MachineDocument &self)
{
    m_self = self;
    beat();
}

void Presence::setPrograms(std::function<QJsonObject()> programs)
{
    m_programs = std::move(programs);
    m_hasChanged = true;
}

/// fleet's document, whose readers ignore further members.
QByteArray Presence::currentDocument() const
{
    if (!m_programs)
        return encode(m_self);
    return encode(m_self).chopped(1) + ",\"Programs\":" + compactJson(m_programs()) + '}';
}

void Presence::setAble(bool able)
{
    m_able = able;
    if (m_able && m_timer.isActive())
        beat();
}

void Presence::tick()
{
    const qint64 now = m_clock.monotonicMs();
    const qint64 age = now - m_validFromMs;
    // A process that was stopped for a while has not tried yet: it tries before it gives up.
    const bool tried = !m_able || m_failed || (m_inFlight && now - m_sentMs > ttlMs() / 4);
    const bool isExpiring = age >= fenceMs() && now >= m_extendedToMs - (ttlMs() - fenceMs());
    if (isExpiring && tried && !std::exchange(m_saidLost, true)) {
        m_there = false;
        if (m_able)
            qCWarning(lcFleet)
                << "could not renew this node's presence for" << age / 1000
                << (m_keepsUnits ? "s; its units keep running, but other nodes may now run them too"
                                 : "s; stopping its units, which other nodes may now run");
        else
            qCWarning(lcFleet) << "no unit engine for" << age / 1000
                               << "s; no units are scheduled to this node until it is back";
        Q_EMIT lost();
    }
    if (!m_there || m_failed || m_hasChanged || age >= renewalMs() || !isExtended())
        beat();
    if (m_there && !m_toldCapacity)
        tellCapacity();
    if (m_there && !m_pauseEnded && now - m_startedMs >= kSettledMs)
        endPause();
}

/// The agent before this one has said that its silence means nothing. This one's does.
void Presence::endPause()
{
    m_pauseEnded = true;
    const QString key = m_keys.pause(m_self.id);
    if (m_store.getLocal(store::GetRequest{key, false, false, false}))
        m_store.write(deleteRequest(key), ignore); // else it runs out
}

void Presence::beat()
{
    if (m_inFlight || m_left || !m_able)
        return;
    m_inFlight = true;
    const qint64 sent = m_clock.monotonicMs();
    m_sentMs = sent;
    const QByteArray document = currentDocument();
    m_hasChanged = false;
    const QString key = m_keys.machineObject(m_self.id);
    const qint64 until = m_extendToMs;
    const int ttl = int(std::max<qint64>(m_ttl, (until - sent + 999) / 1000));
    const bool isRenewal = m_there && document == m_written;
    store::WriteRequest request =
        isRenewal ? refreshRequest(key, document, ttl) : putRequest(key, document, ttl);
    request.keepAlive = isRenewal && ttl == m_ttl;
    store::write(m_store, request)
        .spawn(this, [this, sent, until, document, isRenewal](const Result<store::Event> &event) {
            m_inFlight = false;
            if (event && isRenewal && !m_there)
                return beat(); // there() needs the index of a new write
            const bool isPaused = isStorePaused(m_store, event);
            if (isPaused || (!event && !m_there))
                Q_EMIT storeUnwritable();
            if (isPaused)
                return confirm();
            m_failed = !event;
            if (!event) {
                qCDebug(lcFleet).noquote() << "presence:" << event.error().text();
                // A store that answers so has forgotten the machine: it is to hear of it whole.
                if (isEtcdError(event.error()) && !std::exchange(m_written, {}).isEmpty())
                    beat();
                return;
            }
            m_written = document;
            confirmed(sent, event->node.modifiedIndex);
            noteExtension(until);
        });
}

void Presence::extend(qint64 untilMs)
{
    m_extendToMs = untilMs;
    m_isExtensionInherited = false;
    beat();
}

void Presence::inheritExtension(qint64 untilMs)
{
    m_extendToMs = m_extendedToMs = untilMs;
    m_isExtensionInherited = true;
}

void Presence::noteExtension(qint64 untilMs)
{
    if (std::exchange(m_isExtensionInherited, false)) {
        m_extendToMs = m_extendedToMs = 0;
        return beat(); // with the normal TTL
    }
    m_extendedToMs = untilMs;
    Q_EMIT extended();
}

/// A store that is out of space or frozen rejects renewals, but stops expiring keys. The machine is
/// therefore present for as long as a linearizable read finds its key.
void Presence::confirm()
{
    m_inFlight = true;
    store::quorumGet(m_store, m_keys.machineObject(m_self.id))
        .spawn(this, [this, sent = m_clock.monotonicMs()](const Result<store::Event> &event) {
            m_inFlight = false;
            m_failed = true; // the key's TTL runs again as soon as there is space
            if (event)
                confirmed(sent, 0); // the read has brought this member up to date
        });
}

void Presence::confirmed(qint64 sentMs, quint64 index)
{
    m_validFromMs = sentMs;
    m_saidLost = false;
    if (std::exchange(m_there, true))
        return;
    tellCapacity();
    Q_EMIT there(index);
}

/// Once for each time that the machine comes: it is kept without a time to live.
void Presence::tellCapacity()
{
    m_toldCapacity = true;
    if (m_capacity == Resources())
        return;
    store::write(m_store, putRequest(m_keys.capacity(m_self.id), encode(m_capacity)))
        .spawn(this, [this](const Result<store::Event> &event) {
            if (!event)
                m_toldCapacity = false; // the next look tries again
        });
}

void Presence::renewLost()
{
    if (m_there)
        beat();
}

void Presence::pause()
{
    m_pauseEnded = true; // the next agent ends this one
    m_store.write(putRequest(m_keys.pause(m_self.id), {}, m_ttl), ignore);
}

void Presence::leave(std::function<void()> done)
{
    m_left = true;
    m_timer.stop();
    m_store.write(
        deleteRequest(m_keys.machineObject(m_self.id)),
        [done = std::move(done)](const Result<store::Event> &) { done(); });
}

} // namespace qd::fleet
