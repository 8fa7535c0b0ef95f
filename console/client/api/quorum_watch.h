// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/staleness.h"
#include "console/client/session/client.h"
#include "shared/base/system_clock.h"

#include <QTimer>
#include <functional>
#include <memory>

namespace qd::session {

/// Keeps a client's Staleness up to date from the collection `quorum` and the connection's state.
class QuorumWatch : public QObject {
    Q_OBJECT
public:
    /// Starts the client's watch. The client owns it; `clock` must outlive both.
    static QuorumWatch &attach(Client &client, const Clock &clock = kSystemClock);
    /// The client's watch, or null if none was attached.
    static QuorumWatch *of(const Client &client);

    const Staleness &staleness() const { return m_staleness; }
    /// Calls `next` once the first report has arrived, or at once if none can be expected.
    void whenKnown(QObject *context, std::function<void()> next);

Q_SIGNALS:
    /// Also emitted every second while any state is stale, because its age changes.
    void changed();
    void known();

private:
    QuorumWatch(Client &client, const Clock &clock);
    void subscribe();
    void takeState(Client::State state);
    void takeStatus(const QuorumStatus &status);
    void tick();
    void publish(const Staleness &staleness);
    void setKnown();

    Client &m_client;
    const Clock &m_clock;
    std::unique_ptr<Subscription> m_quorum;
    Staleness m_staleness;
    bool m_connected;
    bool m_known = false;
    qint64 m_currentAtMs = 0; ///< while disconnected: when the state was last current
    QTimer m_tick;            ///< runs while disconnected
};

/// The staleness of what `client` reads. Everything is current if the client has no watch.
Staleness stalenessOf(const Client &client);

} // namespace qd::session
