// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/clock_watch.h"

#include "agent/units/driver/activation/path_watch.h"

#include <QDateTime>
#include <QFileInfo>
#include <QSocketNotifier>
#include <cerrno>
#include <ctime>
#include <limits>
#include <sys/timerfd.h>
#include <unistd.h>

namespace qd::units {

namespace {

const QString kZone = QStringLiteral("/etc/localtime");

/// A link to the zone's file, or that file itself.
QString zone()
{
    const QFileInfo info(kZone);
    return info.isSymLink() ? info.symLinkTarget()
                            : QString::number(info.lastModified().toMSecsSinceEpoch());
}

} // namespace

ClockWatch::ClockWatch(QObject *parent)
    : QObject(parent)
    , m_file(timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK | TFD_CLOEXEC))
{
    m_zone = zone();
    watchZone();
    if (!m_file.isValid())
        return; // the calendar's timers are then late after the clock was set
    m_notifier = std::make_unique<QSocketNotifier>(m_file.get(), QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, [this] { readable(); });
    arm();
}

ClockWatch::~ClockWatch() = default;

/// Anew after each change: a watch of a link that is gone sees nothing.
void ClockWatch::watchZone()
{
    m_zoneWatch =
        std::make_unique<PathWatch>(QList<PathLine>{PathLine{PathKind::Modified, kZone, false}});
    connect(
        m_zoneWatch.get(), &PathWatch::changed, this, &ClockWatch::lookAtZone,
        Qt::QueuedConnection);
}

void ClockWatch::lookAtZone()
{
    watchZone();
    const QString now = zone();
    if (now == std::exchange(m_zone, now))
        return;
    tzset();
    Q_EMIT zoneChanged();
}

/// A timer that is never due, and is cancelled by the kernel when the clock is set.
void ClockWatch::arm() const
{
    itimerspec never{};
    never.it_value.tv_sec = std::numeric_limits<time_t>::max();
    (void)timerfd_settime(
        m_file.get(), TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, nullptr);
}

void ClockWatch::readable()
{
    quint64 times = 0;
    const bool cancelled = read(m_file.get(), &times, sizeof times) < 0 && errno == ECANCELED;
    arm();
    if (cancelled)
        Q_EMIT clockChanged();
}

} // namespace qd::units
