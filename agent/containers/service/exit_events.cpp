// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/exit_events.h"

#include <csignal>

namespace qd::containers {
namespace {

constexpr int kTerminatedStatus = 128 + SIGTERM;

ClusterEvent failureEvent(const Container &container)
{
    ClusterEvent event;
    event.severity = ClusterEvent::Severity::Warning;
    event.kind = QStringLiteral("container.failed");
    event.subject = container.name;
    event.message = QStringLiteral("Container %1 (%2) exited with status %3")
                        .arg(container.name, container.image, QString::number(container.exitCode));
    return event;
}

} // namespace

ExitEvents::ExitEvents(QDateTime since)
    : m_since(std::move(since))
{
}

void ExitEvents::expectExit(const Container &container)
{
    m_histories[container.id].expectedRun = container.started;
}

QList<ClusterEvent> ExitEvents::observe(const QList<Container> &containers, qint64 nowMs)
{
    QList<ClusterEvent> events;
    QHash<QString, History> kept;
    for (const Container &container : containers) {
        History history = m_histories.value(container.id);
        if (isNewFailure(container, history) && admit(history, nowMs))
            events.append(failureEvent(container));
        kept.insert(container.id, history);
    }
    m_histories = std::move(kept);
    return events;
}

bool ExitEvents::isNewFailure(const Container &container, History &history) const
{
    const bool hasExited = container.state == Container::State::Exited ||
                           container.state == Container::State::Restarting;
    if (!hasExited || std::exchange(history.lastExit, container.finished) == container.finished)
        return false;
    // A native container's unit is the transient one that runs it, which has no events.
    const bool belongsToUnit = !container.unit.isEmpty() && container.runtime != u"native";
    return container.exitCode != 0 && container.exitCode != kTerminatedStatus &&
           container.finished >= m_since && !belongsToUnit &&
           history.expectedRun != container.started;
}

bool ExitEvents::admit(History &history, qint64 nowMs)
{
    if (m_windowEvents == 0 || nowMs - m_windowStartMs >= kWindowMs) {
        m_windowStartMs = nowMs;
        m_windowEvents = 0;
    }
    if (m_windowEvents >= kMaxEventsPerWindow ||
        (history.reportedMs && nowMs - *history.reportedMs < kContainerIntervalMs))
        return false;
    history.reportedMs = nowMs;
    ++m_windowEvents;
    return true;
}

} // namespace qd::containers
