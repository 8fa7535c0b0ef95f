// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cron_schedule.h"

#include <QRegularExpression>

namespace qd::kube::kinds {
namespace {

constexpr qint64 kCronMinuteMs = 60'000;
/// The longest gap between two leap days.
constexpr qint64 kCronHorizonMs = kCronMinuteMs * 60 * 24 * 366 * 8;
/// Set for a field that was written as "*".
constexpr int kWildcardBit = 63;

struct CronRange {
    int first;
    int last;
    const char *names = "";
};
constexpr std::array<CronRange, 5> kCronRanges{
    {{0, 59},
     {0, 23},
     {1, 31},
     {1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
     {0, 6, "sun mon tue wed thu fri sat"}}};

Result<int> parseCronValue(const QString &text, const CronRange &range)
{
    const qsizetype named =
        QString(range.names).split(u' ', Qt::SkipEmptyParts).indexOf(text.toLower());
    bool isValid = true;
    const int value = named >= 0 ? range.first + int(named) : text.toInt(&isValid);
    if (isValid && value >= range.first && value <= range.last)
        return value;
    return fail(
        code::badInput, QStringLiteral("expected a value from %1 to %2, found \"%3\"")
                            .arg(range.first)
                            .arg(range.last)
                            .arg(text));
}

Result<quint64> parseCronTerm(const QString &term, const CronRange &range)
{
    const QString span = term.section(u'/', 0, 0);
    const bool hasStep = span != term;
    const qint64 step = hasStep ? term.section(u'/', 1).toInt() : 1;
    if (step <= 0)
        return fail(code::badInput, "step of range should be a positive number: " + term);
    const bool isAll = span == u"*" || span == u"?";
    const Result<int> first = isAll ? range.first : parseCronValue(span.section(u'-', 0, 0), range);
    QD_TRY(first);
    const Result<int> last = span.contains(u'-') ? parseCronValue(span.section(u'-', 1), range)
                                                 : (isAll || hasStep ? range.last : *first);
    QD_TRY(last);
    if (*first > *last)
        return fail(code::badInput, "beginning of range beyond end of range: " + term);
    quint64 values = quint64(isAll && step == 1) << kWildcardBit;
    for (qint64 value = *first; value <= *last; value += step)
        values |= quint64(1) << value;
    return values;
}

} // namespace

Result<CronSchedule> CronSchedule::parse(const QString &text)
{
    static const QMap<QString, QString> macros{
        {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
        {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
        {"@hourly", "0 * * * *"}};
    static const QRegularExpression every(
        R"(^@every (?=\d)(?:(\d{1,6})h)?(?:(\d{1,6})m)?(?:(\d{1,6})s)?$)");
    if (text.size() > kMaxLength)
        return fail(
            code::badInput, QStringLiteral("must have at most %1 characters").arg(kMaxLength));
    CronSchedule schedule;
    if (const auto match = every.match(text); match.hasMatch()) {
        for (const int group : {1, 2, 3})
            schedule.m_intervalMs =
                60 * schedule.m_intervalMs + 1000 * match.captured(group).toLongLong();
        schedule.m_intervalMs = std::max<qint64>(schedule.m_intervalMs, 1000);
        return schedule;
    }
    const QStringList fields = macros.value(text, text).simplified().split(u' ');
    if (fields.size() != std::ssize(kCronRanges))
        return fail(
            code::badInput, QStringLiteral("expected exactly 5 fields, found %1: [%2]")
                                .arg(fields.size())
                                .arg(text));
    for (size_t i = 0; i < kCronRanges.size(); ++i) {
        for (const QString &term : fields[qsizetype(i)].split(u',')) {
            QD_TRY_ASSIGN(values, parseCronTerm(term, kCronRanges[i]));
            schedule.m_values[i] |= *values;
        }
    }
    return schedule;
}

/// If both the day of the month and the weekday are restricted, either is enough.
bool CronSchedule::includes(QDate date) const
{
    const bool day = has(Day, date.day());
    const bool weekday = has(Weekday, date.dayOfWeek() % 7);
    const bool needsBoth = has(Day, kWildcardBit) || has(Weekday, kWildcardBit);
    return has(Month, date.month()) && (needsBoth ? day && weekday : day || weekday);
}

std::optional<qint64> CronSchedule::next(qint64 afterMs, const QTimeZone &zone) const
{
    if (m_intervalMs > 0)
        return afterMs + m_intervalMs;
    for (qint64 ms = (afterMs / kCronMinuteMs + 1) * kCronMinuteMs;
         ms <= afterMs + kCronHorizonMs;) {
        const QDateTime local = QDateTime::fromMSecsSinceEpoch(ms, zone);
        const int minute = local.time().minute();
        QDate date = local.date();
        while (!includes(date) && local.date().daysTo(date) < 366)
            date = date.addDays(1);
        // The steps stop short of their target, because the zone's offset may change on the way.
        if (const qint64 days = local.date().daysTo(date); days > 2)
            ms += (days - 2) * 24 * 60 * kCronMinuteMs;
        else if (days > 0 || !has(Hour, local.time().hour()))
            ms += (30 - minute % 30) * kCronMinuteMs;
        else if (!has(Minute, minute))
            ms += kCronMinuteMs;
        else
            return ms;
    }
    return std::nullopt;
}

std::optional<qint64>
CronSchedule::latest(qint64 afterMs, qint64 untilMs, const QTimeZone &zone) const
{
    std::optional<qint64> found = next(afterMs, zone);
    if (!found || *found > untilMs)
        return std::nullopt;
    if (m_intervalMs > 0)
        return untilMs - (untilMs - afterMs) % m_intervalMs;
    // A bisection, because any number of times may have been missed.
    while (untilMs - *found >= kCronMinuteMs) {
        const qint64 middleMs = (*found + untilMs) / 2;
        if (const auto later = next(middleMs, zone); later && *later <= untilMs)
            found = later;
        else
            untilMs = middleMs;
    }
    return found;
}

} // namespace qd::kube::kinds
