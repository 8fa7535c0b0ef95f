// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/quorum_watch.h"

#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/quorum.h"

#include <utility>

namespace qd::session {
namespace {

constexpr int kTickMs = 1'000;
/// A command does not wait longer for the first report. A late report still takes effect.
constexpr int kMaxWaitMs = 2'000;

} // namespace

QuorumWatch::QuorumWatch(Client &client, const Clock &clock)
    : QObject(&client)
    , m_client(client)
    , m_clock(clock)
    , m_connected(client.state() == Client::State::Connected)
{
    m_tick.setInterval(kTickMs);
    connect(&m_tick, &QTimer::timeout, this, &QuorumWatch::tick);
    connect(&client, &Client::stateChanged, this, &QuorumWatch::takeState);
    subscribe();
}

QuorumWatch &QuorumWatch::attach(Client &client, const Clock &clock)
{
    return *new QuorumWatch(client, clock);
}

QuorumWatch *QuorumWatch::of(const Client &client)
{
    return client.findChild<QuorumWatch *>(QString(), Qt::FindDirectChildrenOnly);
}

void QuorumWatch::whenKnown(QObject *context, std::function<void()> next)
{
    if (m_known || !m_connected) {
        next();
        return;
    }
    // Queued, so that `next` may block or end the client.
    const auto once = Qt::ConnectionType(Qt::QueuedConnection | Qt::SingleShotConnection);
    connect(this, &QuorumWatch::known, context, std::move(next), once);
    QTimer::singleShot(kMaxWaitMs, this, &QuorumWatch::setKnown);
}

void QuorumWatch::setKnown()
{
    if (!std::exchange(m_known, true))
        Q_EMIT known();
}

void QuorumWatch::subscribe()
{
    m_quorum = session::subscribe(m_client, api::kQuorum);
    const auto take = [this](const QList<QCborMap> &rows) {
        takeStatus(codec::fromCbor<QuorumStatus>(rows.value(0)).value_or(QuorumStatus()));
    };
    connect(m_quorum.get(), &Subscription::reset, this, take);
    connect(m_quorum.get(), &Subscription::changed, this, take);
    connect(m_quorum.get(), &Subscription::failed, this, [this](const Error &error) {
        if (error.code == code::deadline) // queued: it replaces the sender
            QMetaObject::invokeMethod(this, &QuorumWatch::subscribe, Qt::QueuedConnection);
        else
            takeStatus({});
    });
}

/// After a reconnect the state stays stale until the new node has reported.
void QuorumWatch::takeState(Client::State state)
{
    const bool connected = state == Client::State::Connected;
    if (std::exchange(m_connected, connected) == connected)
        return;
    if (connected) {
        if (!m_quorum)
            subscribe();
        return;
    }
    m_quorum.reset();
    if (m_staleness.cause != Staleness::Cause::Disconnected)
        m_currentAtMs = m_clock.monotonicMs() - m_staleness.seconds * 1'000;
    m_tick.start();
    tick();
    setKnown();
}

void QuorumWatch::takeStatus(const QuorumStatus &status)
{
    m_tick.stop();
    const auto cause = status.quorum ? Staleness::Cause::None : Staleness::Cause::NoQuorum;
    publish({cause, status.staleSeconds, status});
    setKnown();
}

void QuorumWatch::tick()
{
    const qint64 seconds = (m_clock.monotonicMs() - m_currentAtMs) / 1'000;
    publish({Staleness::Cause::Disconnected, seconds, m_staleness.status});
}

void QuorumWatch::publish(const Staleness &staleness)
{
    if (std::exchange(m_staleness, staleness) != staleness)
        Q_EMIT changed();
}

Staleness stalenessOf(const Client &client)
{
    const QuorumWatch *watch = QuorumWatch::of(client);
    return watch ? watch->staleness() : Staleness();
}

} // namespace qd::session
