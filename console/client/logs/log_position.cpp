// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_position.h"

#include <QRegularExpression>
#include <QStringList>

namespace qd::logs {
namespace {

const QString kOthers = QStringLiteral("others");

QString startText(const LogStart &start)
{
    return start.cursor.isEmpty() ? QStringLiteral("t=%1").arg(start.timeUs, 0, 16) : start.cursor;
}

Result<LogStart> readStart(const QString &text)
{
    static const QRegularExpression time(QStringLiteral("^t=([0-9a-f]{1,15})$"));
    static const QRegularExpression cursor(QStringLiteral("^([a-z]=[0-9a-f]+;?)+$"));
    if (const auto found = time.match(text); found.hasMatch())
        return LogStart{{}, found.captured(1).toLongLong(nullptr, 16), false};
    if (!cursor.match(text).hasMatch())
        return fail(code::badInput, QStringLiteral("Invalid journal cursor \"%1\".").arg(text));
    return LogStart{text, 0, false};
}

} // namespace

QString LogPosition::text() const
{
    if (nodes.size() == 1 && others == LogStart())
        return startText(nodes.first());
    QStringList out;
    for (auto it = nodes.begin(); it != nodes.end(); ++it)
        out.append(it.key() + QLatin1Char(':') + startText(*it));
    if (others != LogStart())
        out.append(kOthers + QLatin1Char(':') + startText(others));
    return out.join(QLatin1Char(','));
}

Result<LogPosition> LogPosition::parse(const QString &text)
{
    LogPosition out;
    for (const QString &part : text.trimmed().split(QLatin1Char(','))) {
        const qsizetype colon = part.indexOf(QLatin1Char(':'));
        const auto start = readStart(part.mid(colon + 1));
        if (!start)
            return fail(start.error());
        const QString node = part.left(qMax(qsizetype(0), colon));
        if (node.isEmpty() || node == kOthers)
            out.others = *start;
        else
            out.nodes.insert(node, *start);
    }
    return out;
}

} // namespace qd::logs
