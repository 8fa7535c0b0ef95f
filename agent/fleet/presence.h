// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"

#include <QJsonObject>
#include <QObject>
#include <QTimer>

namespace qd::fleet {

/// Says in the store that this machine is there, every half time to live (a quarter of a short one,
/// which an election must not use up), and knows when the others may think that it is not (F67,
/// F73; the split-brain rule).
class Presence : public QObject {
    Q_OBJECT
public:
    Presence(
        store::StoreClient &store, const Keys &keys, MachineDocument self, int ttlSeconds,
        const Clock &clock, QObject *parent = nullptr);

    /// What the machine has for units is said beside its presence. Before start().
    void setCapacity(const Resources &capacity) { m_capacity = capacity; }
    /// Only for the log: whether the units keep running after lost().
    void setKeepsUnits(bool keeps) { m_keepsUnits = keeps; }
    void start();
    /// The machine can take units, or cannot: without a unit engine the key is let run out, so that
    /// an engine which is restarted costs nothing.
    void setAble(bool able);
    bool isThere() const { return m_there; }
    /// The metadata or the address is another now.
    void setSelf(const MachineDocument &self);
    /// Supplies the document's member "Programs" for each renewal.
    void setPrograms(std::function<QJsonObject()> programs);
    /// The key has gone before its time: it is written again.
    void renewLost();
    /// The agent ends and will be back: as long as the key lasts, nobody is to mind its silence.
    void pause();
    qint64 ttlMs() const { return qint64(m_ttl) * 1000; }
    /// Makes the key last at least until this time, whatever its TTL. See extended().
    void extend(qint64 untilMs);
    bool isExtended() const { return !m_able || m_extendedToMs >= m_extendToMs; }
    /// Continues the previous agent's extension until the first renewal. Call it before start().
    void inheritExtension(qint64 untilMs);
    /// Takes the key away at once, on a shutdown that is meant.
    void leave(std::function<void()> done);

Q_SIGNALS:
    /// The store has the key, as of its index.
    void there(quint64 index);
    /// The key's time is nearly over, and it could not be renewed: others will take the units. Also
    /// when it could not be made for so long after the start.
    void lost();
    /// A renewal was rejected for lack of space, or has failed while the machine is not there.
    void storeUnwritable();
    /// isExtended() may have become true.
    void extended();

private:
    void tick();
    QByteArray currentDocument() const;
    void beat();
    void confirm();
    void confirmed(qint64 sentMs, quint64 index);
    void noteExtension(qint64 untilMs);
    void tellCapacity();
    void endPause();
    qint64 renewalMs() const { return m_ttl <= 10 ? ttlMs() / 4 : ttlMs() / 2; }
    /// So much before the others can act, the units here begin to stop.
    qint64 fenceMs() const { return ttlMs() - std::min<qint64>(1'000, ttlMs() / 10); }

    store::StoreClient &m_store;
    Keys m_keys;
    MachineDocument m_self;
    std::function<QJsonObject()> m_programs;
    int m_ttl;
    const Clock &m_clock;
    QTimer m_timer;
    Resources m_capacity;
    bool m_toldCapacity = false;
    QByteArray m_written;      ///< what the key says
    bool m_hasChanged = false; ///< since the latest attempt
    bool m_able = true;
    bool m_keepsUnits = false;
    bool m_there = false;
    bool m_left = false;
    bool m_inFlight = false;
    bool m_failed = false; ///< an attempt since the last success has failed
    bool m_pauseEnded = false;
    qint64 m_startedMs = 0;
    qint64 m_sentMs = 0; ///< of the latest attempt
    bool m_saidLost = false;
    qint64 m_validFromMs = 0;  ///< when the latest success was sent; at first, the start
    qint64 m_extendToMs = 0;   ///< what renewals request
    qint64 m_extendedToMs = 0; ///< what the store has confirmed
    bool m_isExtensionInherited = false;
};

} // namespace qd::fleet
