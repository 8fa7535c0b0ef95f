// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/playback.h"

#include "console/client/capture/replay_client.h"
#include "shared/protocol/api/methods/events.h"

namespace qd::models {

void Playback::setClient(session::Client *client)
{
    m_replay = client ? session()->replay() : nullptr;
    m_start = m_end = 0;
    m_marks.clear();
    m_stops.clear();
    if (m_replay) {
        const capture::Capture &capture = m_replay->capture();
        m_start = double(capture.start());
        m_end = double(capture.end());
        // A mark is where the event arrived, so that it is visible there whatever the node's clock.
        const auto arrivals = capture.arrivals(api::kEvents.name);
        for (const auto &[time, row] : arrivals.last(std::min(arrivals.size(), kMaxMarks))) {
            const auto event = codec::fromCbor<ClusterEvent>(capture::decodeRow(row));
            if (!event)
                continue;
            const Tone::Value tones[] = {Tone::Busy, Tone::Warn, Tone::Bad};
            m_stops.append(time);
            m_marks.append(QVariantMap{
                {"time", double(time)},
                {"tone", tones[size_t(event->severity)]},
                {"text", event->message}});
        }
    }
    Q_EMIT loaded();
    Q_EMIT moved();
}

double Playback::position() const
{
    return m_replay ? double(m_replay->position()) : 0;
}

void Playback::seek(double time)
{
    if (!m_replay || std::isnan(time))
        return;
    m_replay->seek(qint64(std::clamp(time, m_start, m_end)));
    Q_EMIT moved();
}

void Playback::step(int direction)
{
    const auto now = qint64(position());
    if (direction > 0) {
        const auto next = std::upper_bound(m_stops.cbegin(), m_stops.cend(), now);
        seek(next == m_stops.cend() ? m_end : double(*next));
    } else {
        const auto after = std::lower_bound(m_stops.cbegin(), m_stops.cend(), now);
        seek(after == m_stops.cbegin() ? m_start : double(*(after - 1)));
    }
}

} // namespace qd::models
