// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/settings/window.h"

#include "shared/base/invalid.h"
#include "shared/options/go_duration.h"

#include <QRegularExpression>

namespace qd::update {

std::optional<qint64> parseDurationSeconds(const QString &text)
{
    static const QRegularExpression longFraction(R"(\.\d{10})");
    if (text.size() > kMaxDurationLength || text.contains(longFraction))
        return std::nullopt;
    const auto ms = options::parseGoDurationMs(text);
    return ms ? std::optional(qRound64(*ms / 1000)) : std::nullopt;
}

Result<std::optional<Window>> Window::parse(const QString &start, const QString &length)
{
    static const QRegularExpression pattern(R"(^(?:([a-z]{3})\s+)?(\d\d?):(\d\d)$)");
    static const QStringList days{"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
    if (start.isEmpty() && length.isEmpty())
        return std::optional<Window>();
    if (start.isEmpty() || length.isEmpty())
        return invalid("A reboot window needs both a start and a length");
    const auto match = pattern.match(start.trimmed().toLower());
    Window window;
    window.start = QTime(match.captured(2).toInt(), match.captured(3).toInt());
    if (!match.captured(1).isEmpty())
        window.dayOfWeek = int(days.indexOf(match.captured(1))) + 1;
    if (!match.hasMatch() || !window.start.isValid() || window.dayOfWeek == 0)
        return invalid(
            QStringLiteral(R"(Invalid window start "%1"; expected "04:00" or "Thu 04:00")")
                .arg(start));
    window.lengthSeconds = parseDurationSeconds(length.trimmed()).value_or(0);
    if (window.lengthSeconds <= 0)
        return invalid(
            QStringLiteral(R"(Invalid window length "%1"; expected "45m" or "1h30m")").arg(length));
    if (window.lengthSeconds >= (window.dayOfWeek ? 7 : 1) * 86'400)
        return invalid(
            window.dayOfWeek ? "A weekly window must be shorter than 7 days"
                             : "A daily window must be shorter than 24 hours");
    return std::optional(window);
}

QDateTime Window::nextOpen(const QDateTime &now) const
{
    for (int days = -7; days <= 7; ++days) {
        const QDate date = now.date().addDays(days);
        if (dayOfWeek && date.dayOfWeek() != *dayOfWeek)
            continue;
        QDateTime opens = now;
        opens.setTime(QTime(12, 0));
        opens.setDate(date);
        const QDateTime noon = opens;
        opens.setTime(start);
        if (!opens.isValid()) // skipped by daylight saving time
            opens = noon.addSecs(noon.time().secsTo(start) + 3600);
        if (now < opens.addSecs(lengthSeconds))
            return std::max(now, opens);
    }
    return {};
}

} // namespace qd::update
