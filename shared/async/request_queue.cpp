// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/async/request_queue.h"

#include "shared/base/system_clock.h"

#include <QAbstractEventDispatcher>
#include <QPointer>

namespace qd {
namespace {

constexpr qint64 kSustainedMs = 5'000;
constexpr qint64 kRecoveredMs = 30'000;

} // namespace

RequestQueue::RequestQueue(const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
{
    using Loop = QAbstractEventDispatcher;
    for (const auto signal : {&Loop::awake, &Loop::aboutToBlock})
        connect(Loop::instance(), signal, this, [this] { m_sliceEndMs.reset(); });
}

RequestQueue &RequestQueue::ofThread()
{
    thread_local QPointer<RequestQueue> queue;
    if (!queue)
        queue = new RequestQueue(kSystemClock, QAbstractEventDispatcher::instance());
    return *queue;
}

Seat RequestQueue::seat(Lane lane, qint64 bytes)
{
    if (lane != Lane::Write)
        return nullptr;
    *m_window += bytes;
    if (!hasRoom(lane))
        m_seatedMs = m_clock.monotonicMs();
    const auto release = [this, window = std::weak_ptr(m_window), bytes](void *) {
        if (window.expired())
            return;
        *m_window -= bytes;
        if (m_waiting > 0)
            m_drain.schedule();
    };
    return {this, release};
}

void RequestQueue::submit(const Request &request, Start start)
{
    const Lane lane = request.bytes > kMaxLightBytes ? Lane::Write : request.lane;
    const qint64 bytes = request.bytes + kOverheadBytes;
    const qint64 now = m_clock.monotonicMs();
    Line &line = m_lines.at(size_t(lane));
    m_sliceEndMs = m_sliceEndMs.value_or(now + kSliceMs);
    if (now < m_sliceEndMs && line.order.isEmpty() && hasRoom(lane))
        return start(seat(lane, bytes));
    const auto known = line.flows.constFind(request.flow);
    const bool isNew = known == line.flows.cend();
    if (request.isRefusable &&
        (line.bytes >= kMaxLaneBytes || (!isNew && known->bytes >= kMaxFlowBytes)))
        return refuse(start);
    if (isNew)
        line.order.append(request.flow);
    const qint64 deadlineMs = request.isRefusable ? now + kMaxWaitMs : LLONG_MAX;
    Flow &flow = line.flows[request.flow];
    flow.waiters.push_back({bytes, deadlineMs, std::move(start)});
    flow.bytes += bytes;
    line.bytes += bytes;
    ++m_waiting;
    m_drain.schedule();
}

Task<Seat> RequestQueue::enter(const Request &request)
{
    return fromCallback<Seat>([this, request](const auto &done) { submit(request, done); });
}

void RequestQueue::drain()
{
    // The writes in flight may be waiting for a quorum, or for a webhook that is itself queued.
    if (!hasRoom(Lane::Write) && m_clock.monotonicMs() - m_seatedMs >= kStalledMs)
        m_window = std::make_shared<qint64>();
    for (const Lane lane : {Lane::Renewal, Lane::Read, Lane::Write}) {
        const QStringList &order = m_lines.at(size_t(lane)).order;
        const qint64 endMs = m_clock.monotonicMs() + kSliceMs;
        while (!order.isEmpty() && hasRoom(lane) && m_clock.monotonicMs() < endMs)
            startNext(lane);
        if (!order.isEmpty())
            (hasRoom(lane) ? m_drain : m_stalled).schedule();
    }
}

void RequestQueue::startNext(Lane lane)
{
    Line &line = m_lines.at(size_t(lane));
    const QString name = line.order.takeFirst();
    Flow &flow = line.flows[name];
    const Waiter waiter = std::move(flow.waiters.front());
    flow.waiters.pop_front();
    flow.bytes -= waiter.bytes;
    line.bytes -= waiter.bytes;
    --m_waiting;
    const bool isLate = m_clock.monotonicMs() > waiter.deadlineMs;
    if (flow.waiters.empty())
        line.flows.remove(name);
    else // a refusal does not use up the flow's turn
        line.order.insert(isLate ? 0 : line.order.size(), name);
    isLate ? refuse(waiter.start) : waiter.start(seat(lane, waiter.bytes));
}

void RequestQueue::refuse(const Start &start)
{
    const qint64 now = m_clock.monotonicMs();
    if (m_refused++ == 0 || now - m_lastRefusalMs > kRecoveredMs)
        m_firstRefusalMs = now;
    m_lastRefusalMs = now;
    start(fail(code::limit, QStringLiteral("too many requests")));
}

bool RequestQueue::isShedding() const
{
    return m_lastRefusalMs - m_firstRefusalMs >= kSustainedMs &&
           m_clock.monotonicMs() - m_lastRefusalMs <= kRecoveredMs;
}

Pause awaitTurn(const QString &flow)
{
    return {fromCallback<void>([flow](const auto &done) {
        const auto resume = [done](const Result<Seat> &) { done(Result<void>()); };
        RequestQueue::ofThread().submit({Lane::Read, flow, 0, false}, resume);
    })};
}

} // namespace qd
