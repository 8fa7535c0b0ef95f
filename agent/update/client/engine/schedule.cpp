// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/engine/schedule.h"

#include <algorithm>

namespace qd::update::client {
namespace {

constexpr qint64 kSecondMs = 1'000;
constexpr qint64 kMinuteMs = 60 * kSecondMs;
constexpr qint64 kHourMs = 60 * kMinuteMs;
constexpr qint64 kDayMs = 24 * kHourMs;
constexpr qint64 kMaxIntervalMs = 4 * kHourMs;

/// `first` doubled `count` times, up to `limit`.
qint64 doubled(qint64 first, int count, qint64 limit)
{
    return std::min(first << std::min(count, 24), limit);
}

} // namespace

Schedule::Schedule(Random &random)
    : m_random(&random)
{
}

qint64 Schedule::jittered(qint64 delay, qint64 spread)
{
    return delay - spread + qint64(m_random->below(quint64(2 * spread + 1)));
}

qint64 Schedule::firstDelay(bool isUrgent)
{
    return isUrgent ? jittered(200, 100) : jittered(10 * kMinuteMs, kMinuteMs);
}

qint64 Schedule::nextDelay(const Ending &ending, qint64 now)
{
    m_quietAt = now + kSecondMs;
    m_retries = ending.isUnfinished ? m_retries + 1 : 0;
    m_overloads = ending.isOverloaded ? m_overloads + 1 : 0;
    if (ending.hasInstallFailed)
        m_holdUntil = now + doubled(2 * kSecondMs, m_installFailures++, kHourMs);

    qint64 delay = doubled(kHourMs, m_overloads, kMaxIntervalMs);
    if (ending.pollIntervalSeconds > 0)
        delay = std::min(ending.pollIntervalSeconds * kSecondMs, kMaxIntervalMs);
    if (ending.isUnfinished && !ending.isOverloaded) {
        const qint64 retry = ending.isOwnServer ? doubled(kSecondMs, m_retries - 1, kMinuteMs)
                                                : doubled(kMinuteMs, m_retries - 1, kHourMs);
        delay = std::min(delay, retry);
    }
    return jittered(delay, std::min(delay / 12, 5 * kMinuteMs));
}

qint64 Schedule::offerDelay(qint64 now)
{
    m_echoes = now < m_quietAt ? m_echoes + 1 : 0;
    const qint64 delay = doubled(100, std::max(m_echoes - 2, 0), kMinuteMs);
    return std::max(jittered(delay, 75), m_holdUntil - now);
}

void Schedule::backOff(const QString &version, qint64 now)
{
    m_badFiles = version == m_badVersion ? m_badFiles + 1 : 0;
    m_badVersion = version;
    m_badUntil = now + jittered(doubled(kDayMs, m_badFiles, 16 * kDayMs), 6 * kHourMs);
}

bool Schedule::isBackedOff(const QString &version, qint64 now) const
{
    return version == m_badVersion && now < m_badUntil;
}

} // namespace qd::update::client
