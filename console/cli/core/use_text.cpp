// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/use_text.h"

#include <iterator>

namespace qd::cli {

QString bytesText(double bytes)
{
    static constexpr char units[] = "BKMGTP";
    if (bytes < 0)
        return QStringLiteral("-");
    int unit = 0;
    for (; bytes >= 1024 && unit < int(std::size(units)) - 2; ++unit)
        bytes /= 1024;
    return QString::number(bytes, 'f', unit == 0 ? 0 : 1) + QLatin1Char(units[unit]);
}

QString cpuText(qint64 ms)
{
    if (ms < 0)
        return QStringLiteral("-");
    if (ms < 1'000)
        return QStringLiteral("%1ms").arg(ms);
    const qint64 minutes = ms / 60'000;
    const QString seconds = QString::number(double(ms % 60'000) / 1'000, 'f', 1) + u's';
    if (minutes == 0)
        return seconds;
    const QString rest = QStringLiteral("%1min %2").arg(minutes % 60).arg(seconds);
    return minutes < 60 ? rest : QStringLiteral("%1h %2").arg(minutes / 60).arg(rest);
}

QString percentText(double percent)
{
    return percent < 0 ? QStringLiteral("-") : QString::number(percent, 'f', 1);
}

Tone activeTone(const QString &active)
{
    if (active == QLatin1String("failed"))
        return Tone::Bad;
    if (active == QLatin1String("active"))
        return Tone::Good;
    return active.endsWith(QLatin1String("ing")) ? Tone::Warning : Tone::Plain;
}

} // namespace qd::cli
