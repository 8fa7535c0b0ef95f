// SPDX-License-Identifier: GPL-3.0-or-later
#include "presence_times.h"

namespace qd::models {

PresenceTimes::PresenceTimes(const NodesModel &nodes, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_nodes(nodes)
    , m_clock(clock)
{
    m_second.setInterval(1'000);
    connect(&m_second, &QTimer::timeout, this, [this] {
        ++m_tick;
        Q_EMIT ticked();
    });
    connect(&nodes, &LiveTable::applied, this, [this] {
        if (m_second.isActive())
            hear();
    });
}

void PresenceTimes::setWatched(bool watched)
{
    if (!watched)
        return m_second.stop();
    m_second.start();
    hear();
}

void PresenceTimes::hear()
{
    qint64 newest = 0;
    m_nodes.forEach([&newest](const Node &node) {
        if (node.lastSeen.isValid())
            newest = std::max(newest, node.lastSeen.toMSecsSinceEpoch());
    });
    if (std::exchange(m_newestMs, newest) != newest)
        m_heardMs = m_clock.monotonicMs();
}

int PresenceTimes::secondsLeft(const QString &machineId) const
{
    const Node *node = m_nodes.find(machineId);
    const qint64 silence = m_clock.monotonicMs() - m_heardMs;
    if (!node || node->presence <= 0 || silence / 1'000 > node->presence)
        return -1;
    const qint64 age = m_newestMs + silence - node->lastSeen.toMSecsSinceEpoch();
    return int(std::clamp<qint64>(node->presence - age / 1'000, 0, node->presence));
}

} // namespace qd::models
