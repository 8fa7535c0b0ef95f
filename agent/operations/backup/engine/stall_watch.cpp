// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/stall_watch.h"

#include <QList>

namespace qd::backup {

std::optional<ProcessWork> ProcessWork::parse(const QByteArray &io, const QByteArray &stat)
{
    constexpr qsizetype userTimeField = 11; // counted from the one after the program's name
    const QByteArrayList counters = io.simplified().split(' ');
    const QByteArrayList fields = stat.mid(stat.lastIndexOf(')') + 2).split(' ');
    if (counters.value(0) != "rchar:" || counters.value(2) != "wchar:")
        return std::nullopt;
    const auto sum = [](const QByteArray &first, const QByteArray &second) {
        return qint64(first.toULongLong() + second.toULongLong());
    };
    return ProcessWork{
        sum(counters.value(1), counters.value(3)),
        sum(fields.value(userTimeField), fields.value(userTimeField + 1))};
}

bool StallWatch::isStalled(const std::optional<ProcessWork> &work, qint64 runningMs)
{
    if (!work || work->bytes - m_lastProgress.bytes >= kMinBytes ||
        work->cpuTicks - m_lastProgress.cpuTicks >= kMinCpuTicks) {
        m_lastProgress = work.value_or(m_lastProgress);
        m_lastProgressMs = runningMs;
    }
    return runningMs - m_lastProgressMs >= kMaxStallMs;
}

} // namespace qd::backup
