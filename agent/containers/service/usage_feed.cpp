// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/usage_feed.h"

namespace qd::containers {
namespace {

constexpr int kFirstIntervalMs = 500;
constexpr int kSampleIntervalMs = 2'000;

} // namespace

UsageFeed::UsageFeed(const std::vector<Runtime *> &runtimes, QString id, const Clock &clock)
    : Collection(&ContainerUsage::id)
    , m_runtimes(runtimes.begin(), runtimes.end())
    , m_id(std::move(id))
    , m_clock(clock)
{
    connect(&m_sampleTimer, &QTimer::timeout, this, [this] {
        m_sampleTimer.setInterval(kSampleIntervalMs);
        sample();
    });
    m_sampleTimer.start(kFirstIntervalMs);
    sample();
}

void UsageFeed::sample()
{
    const QSet<QString> before = std::exchange(m_running, {});
    for (const QPointer<Runtime> &runtime : m_runtimes) {
        for (const Container &container : runtime ? runtime->containers() : QList<Container>()) {
            const bool isActive = container.state == Container::State::Running ||
                                  container.state == Container::State::Paused;
            if (!isActive || (!m_id.isEmpty() && container.id != m_id))
                continue;
            m_running.insert(container.id);
            if (m_inFlight.contains(container.id))
                continue;
            m_inFlight.insert(container.id);
            // The runtime owns the task, whose frame refers to it.
            runtime->counters(container.id)
                .spawn(runtime, [self = QPointer(this), id = container.id](const auto &counters) {
                    if (self)
                        self->take(id, counters);
                });
        }
    }
    for (const QString &id : before - m_running) {
        m_previous.remove(id);
        remove(id);
    }
}

void UsageFeed::take(const QString &id, const Result<Counters> &counters)
{
    m_inFlight.remove(id);
    if (!counters || !m_running.contains(id)) {
        m_previous.remove(id);
        return remove(id);
    }
    const Previous now{counters->cpuUs, m_clock.monotonicMs()};
    const Previous before = m_previous.value(id, now);
    m_previous.insert(id, now);
    if (now.timeMs <= before.timeMs || now.cpuUs < before.cpuUs) // the first sample of this run
        return;
    ContainerUsage usage;
    usage.id = id;
    usage.time = QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC);
    usage.cpuMillicores = (now.cpuUs - before.cpuUs) / (now.timeMs - before.timeMs);
    usage.memoryBytes = counters->memoryBytes;
    usage.memoryLimitBytes = counters->memoryLimitBytes;
    usage.receivedBytes = counters->receivedBytes;
    usage.sentBytes = counters->sentBytes;
    usage.processes = counters->processes;
    set(usage);
}

} // namespace qd::containers
