// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_times.h"

#include "shared/base/invalid.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QDateTime>
#include <QLocale>
#include <QRegularExpression>
#include <QTimeZone>

namespace qd::logs {
namespace {

constexpr qint64 kSecond = 1'000'000;

std::optional<qint64> relative(const QString &text, qint64 nowUs)
{
    static const QRegularExpression form(QStringLiteral("^([+-]?)(.*?)( ago| left)?$"));
    const QRegularExpressionMatch parts = form.match(text);
    const QString sign = parts.captured(1);
    const QString word = parts.captured(3);
    if (sign.isEmpty() == word.isEmpty()) // one of them says in which direction
        return std::nullopt;
    const auto span = unitfile::parseTimeSpan(parts.captured(2).trimmed());
    if (!span || *span > quint64(nowUs))
        return std::nullopt;
    const bool back = sign == QLatin1String("-") || word == QLatin1String(" ago");
    return back ? nowUs - qint64(*span) : nowUs + qint64(*span);
}

/// "2025-12-17", or "25-12-17"; a day of the week before it must fit.
std::optional<QDate> dateOf(const QString &weekday, const QString &text)
{
    const QStringList parts = text.split(QLatin1Char('-'));
    int year = parts[0].toInt();
    if (parts[0].size() == 2)
        year += year < 69 ? 2000 : 1900;
    const QDate date(year, parts[1].toInt(), parts[2].toInt());
    if (!date.isValid())
        return std::nullopt;
    const QString name = QLocale::c().dayName(date.dayOfWeek(), QLocale::LongFormat);
    const bool fits = weekday.isEmpty() || name.compare(weekday, Qt::CaseInsensitive) == 0 ||
                      name.left(3).compare(weekday, Qt::CaseInsensitive) == 0;
    return fits ? std::optional(date) : std::nullopt;
}

QDateTime inZone(const QDate &date, const QTime &time, const QString &zone)
{
    if (zone.isEmpty())
        return {date, time, Qt::LocalTime};
    if (zone == QLatin1String("UTC") || zone == QLatin1String("Z"))
        return {date, time, Qt::UTC};
    const int minutes = zone.mid(1, 2).toInt() * 60 + zone.right(2).toInt();
    return {date, time, Qt::OffsetFromUTC, (zone[0] == QLatin1Char('-') ? -60 : 60) * minutes};
}

std::optional<qint64> absolute(const QString &text, const QDate &today)
{
    static const QRegularExpression form(
        QStringLiteral("^(?:([A-Za-z]{3,9}) "
                       ")?(?:((?:\\d{4}|\\d{2})-\\d{1,2}-\\d{1,2})|(today|yesterday|tomorrow))?"
                       "(?:(?:^|[ T])(\\d{1,2}):(\\d{2})(?::(\\d{2})(?:\\.(\\d{1,6})\\d*)?)?)?"
                       " ?(UTC|Z|[+-]\\d{2}:?\\d{2})?$"));
    const QRegularExpressionMatch parts = form.match(text);
    const QString clock = parts.captured(4);
    if (!parts.hasMatch() ||
        (parts.captured(2).isEmpty() && parts.captured(3).isEmpty() && clock.isEmpty()))
        return std::nullopt;
    QDate date = today;
    if (!parts.captured(2).isEmpty()) {
        const auto read = dateOf(parts.captured(1), parts.captured(2));
        if (!read)
            return std::nullopt;
        date = *read;
    } else if (parts.captured(3) == QLatin1String("yesterday")) {
        date = today.addDays(-1);
    } else if (parts.captured(3) == QLatin1String("tomorrow")) {
        date = today.addDays(1);
    }
    const QTime time(clock.toInt(), parts.captured(5).toInt(), parts.captured(6).toInt());
    const QDateTime at = inZone(date, time, parts.captured(8));
    if (!time.isValid() || !at.isValid())
        return std::nullopt;
    return at.toSecsSinceEpoch() * kSecond +
           parts.captured(7).leftJustified(6, QLatin1Char('0')).toLongLong();
}

std::optional<int> priorityOf(const QString &text)
{
    for (int priority = 0; priority < 8; ++priority) {
        if (text == QString::number(priority) || text == priorityName(priority))
            return priority;
    }
    if (text == QLatin1String("error"))
        return 3;
    if (text == QLatin1String("warn"))
        return 4;
    return std::nullopt;
}

} // namespace

Result<qint64> parseLogTime(const QString &text, qint64 nowUs)
{
    const QString wish = text.trimmed();
    if (wish == QLatin1String("now"))
        return nowUs;
    if (wish.startsWith(QLatin1Char('@'))) {
        if (const auto span = unitfile::parseTimeSpan(wish.mid(1)))
            return qint64(*span);
    }
    const QDate today = QDateTime::fromSecsSinceEpoch(nowUs / kSecond).date();
    if (const auto us = absolute(wish, today))
        return *us;
    if (const auto us = relative(wish, nowUs))
        return *us;
    return invalid(QStringLiteral("Invalid time \"%1\"; expected \"2026-12-18 19:30\", "
                                  "\"19:30\", \"yesterday\" or \"-1h\".")
                       .arg(text));
}

QString unitMeant(const QString &word)
{
    static const QRegularExpression pattern(QStringLiteral("[*?[]"));
    const bool whole = word.contains(pattern) || unitfile::isValidName(word);
    return whole ? word : word + QStringLiteral(".service");
}

Result<void> takeWord(const QString &word, JournalQuery *query)
{
    static const QRegularExpression field(QStringLiteral("^[A-Z_0-9]{1,64}$"));
    const qsizetype equals = word.indexOf(QLatin1Char('='));
    if (word.startsWith(QLatin1Char('/')))
        query->matches.append(QStringLiteral("_EXE=") + word);
    else if (word == QLatin1String("+"))
        query->matches.append(word);
    else if (equals < 0)
        query->units.append(unitMeant(word));
    else if (field.match(word.left(equals)).hasMatch())
        query->matches.append(word);
    else
        return invalid(
            QStringLiteral(
                "Invalid match \"%1\"; expected FIELD=value with an upper-case field name.")
                .arg(word));
    return {};
}

Result<Priorities> parsePriorities(const QString &text)
{
    const qsizetype dots = text.indexOf(QLatin1String(".."));
    const auto first = priorityOf(dots < 0 ? text : text.left(dots));
    const auto second = dots < 0 ? std::optional(0) : priorityOf(text.mid(dots + 2));
    if (!first || !second)
        return invalid(
            QStringLiteral("Invalid priority \"%1\"; expected emerg, alert, crit, err, warning, "
                           "notice, info, debug, 0 to 7, or a range such as \"err..info\".")
                .arg(text));
    return Priorities{qMin(*first, *second), qMax(*first, *second)};
}

Result<QStringList> parseFacilities(const QString &text)
{
    static const QStringList names =
        QStringLiteral("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp 12 13 14 "
                       "15 local0 local1 local2 local3 local4 local5 local6 local7")
            .split(QLatin1Char(' '));
    QStringList out;
    for (const QString &word : text.split(QLatin1Char(','))) {
        bool isNumber = false;
        const int number = word.toInt(&isNumber);
        const qsizetype facility = isNumber ? number : names.indexOf(word);
        if (facility < 0 || facility >= names.size())
            return invalid(QStringLiteral("Unknown facility \"%1\". Available: %2")
                               .arg(word, names.join(QStringLiteral(", "))));
        out.append(QString::number(facility));
    }
    return out;
}

QString priorityName(int priority)
{
    static const QStringList names{QStringLiteral("emerg"),   QStringLiteral("alert"),
                                   QStringLiteral("crit"),    QStringLiteral("err"),
                                   QStringLiteral("warning"), QStringLiteral("notice"),
                                   QStringLiteral("info"),    QStringLiteral("debug")};
    return names.value(priority);
}

} // namespace qd::logs
