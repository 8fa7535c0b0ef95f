// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"
#include "shared/base/string_utils.h"

#include <QDateTime>
#include <QRegularExpression>
#include <QTimeZone>

// Timestamps and durations.
namespace qd::kube::cel {
namespace {

constexpr qsizetype kMaxTimeLength = 128;
/// Qt reads a zone's rules from the system's database.
constexpr qint64 kTimeZoneSteps = 5'000;

Wide flooredQuotient(Wide number, qint64 divisor)
{
    return number / divisor - (number % divisor < 0 ? 1 : 0);
}

QDateTime utcOf(const Value &timestamp)
{
    return QDateTime::fromMSecsSinceEpoch(
        qint64(flooredQuotient(timestamp.number, 1'000'000)), Qt::UTC);
}

/// Of "+02:30", "-02:30" or "02:30".
int offsetSeconds(const QString &text)
{
    const int minutes =
        std::abs(text.section(u':', 0, 0).toInt()) * 60 + text.section(u':', 1).toInt();
    return minutes * (text.startsWith(u'-') ? -60 : 60);
}

enum class TimePart {
    Year,
    Month,
    DayOfYear,
    DayOfMonth,
    Date,
    DayOfWeek,
    Hour,
    Minute,
    Second,
    Millisecond
};

template <TimePart Part>
Value partOfTimestamp(const Call &c)
{
    QDateTime time = utcOf(c[0]);
    const QString name = c.has(1) ? c[1].text.left(kMaxTimeLength) : QString();
    if (matchesWhole(name, R"([-+]?\d\d?:\d\d)")) {
        time = time.addSecs(offsetSeconds(name));
    } else if (!name.isEmpty() && name != u"UTC") {
        const bool isName = c.spend(kTimeZoneSteps) && matchesWhole(name, R"([A-Z][-+\w/]*)");
        const QTimeZone zone = isName ? QTimeZone(name.toLatin1()) : QTimeZone();
        if (!zone.isValid())
            return makeError("unknown time zone " + name);
        time = time.addSecs(zone.offsetFromUtc(time));
    }
    const QDate date = time.date();
    const QTime clock = time.time();
    const int parts[] = {date.year(),    date.month() - 1,     date.dayOfYear() - 1, date.day() - 1,
                         date.day(),     date.dayOfWeek() % 7, clock.hour(),         clock.minute(),
                         clock.second(), clock.msec()};
    return makeInt(parts[int(Part)]);
}

template <qint64 Unit>
Value durationIn(const Call &c)
{
    return makeInt(c[0].number / Unit);
}

constexpr Function kTimeFunctions[] = {
    {"timestamp string timestamp", [](const Call &c) { return parseTimestamp(c[0].text); },
     kParsingSteps},
    {"duration string duration",
     [](const Call &c) {
         return c.spend(8 * c[0].text.size()) ? parseDuration(c[0].text) : outOfBudget();
     }},
    {"timestamp int timestamp",
     [](const Call &c) { return makeNumber(Tag::Timestamp, c[0].number * kBillion); }},
    {"int timestamp int",
     [](const Call &c) { return makeInt(flooredQuotient(c[0].number, kBillion)); }},
    {"string $ string | timestamp duration",
     [](const Call &c) { return makeString(timeText(c[0])); }, kParsingSteps},
    {"_+_ timestamp duration timestamp; _+_ duration timestamp timestamp",
     [](const Call &c) { return makeNumber(Tag::Timestamp, c[0].number + c[1].number); }},
    {"_-_ timestamp timestamp duration",
     [](const Call &c) { return makeNumber(Tag::Duration, c[0].number - c[1].number); }},
    {".getFullYear timestamp $ | int string:int", partOfTimestamp<TimePart::Year>, 20},
    {".getMonth timestamp $ | int string:int", partOfTimestamp<TimePart::Month>, 20},
    {".getDayOfYear timestamp $ | int string:int", partOfTimestamp<TimePart::DayOfYear>, 20},
    {".getDayOfMonth timestamp $ | int string:int", partOfTimestamp<TimePart::DayOfMonth>, 20},
    {".getDate timestamp $ | int string:int", partOfTimestamp<TimePart::Date>, 20},
    {".getDayOfWeek timestamp $ | int string:int", partOfTimestamp<TimePart::DayOfWeek>, 20},
    {".getHours timestamp $ | int string:int", partOfTimestamp<TimePart::Hour>, 20},
    {".getMinutes timestamp $ | int string:int", partOfTimestamp<TimePart::Minute>, 20},
    {".getSeconds timestamp $ | int string:int", partOfTimestamp<TimePart::Second>, 20},
    {".getMilliseconds timestamp $ | int string:int", partOfTimestamp<TimePart::Millisecond>, 20},
    {".getHours duration int", durationIn<3600 * kBillion>},
    {".getMinutes duration int", durationIn<60 * kBillion>},
    {".getSeconds duration int", durationIn<kBillion>},
    {".getMilliseconds duration int", durationIn<1'000'000>},
};

} // namespace

Functions timeFunctions()
{
    return kTimeFunctions;
}

Value parseTimestamp(const QString &text)
{
    static const QRegularExpression syntax(
        R"(\A(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d{1,30}))?(?:Z|([-+]\d\d:\d\d))\z)");
    const auto match = syntax.match(text.left(kMaxTimeLength));
    const auto part = [&](int index) { return match.captured(index).toInt(); };
    const QDate date(part(1), part(2), part(3));
    const QTime time(part(4), part(5), part(6));
    if (!date.isValid() || !time.isValid())
        return makeError("type conversion error from 'string' to 'google.protobuf.Timestamp'");
    const Wide seconds =
        QDateTime(date, time, Qt::UTC).toSecsSinceEpoch() - offsetSeconds(match.captured(8));
    return makeNumber(
        Tag::Timestamp,
        seconds * kBillion + match.captured(7).leftJustified(9, u'0', true).toInt());
}

Value parseDuration(const QString &text, bool isField)
{
    static const QRegularExpression term(R"(\G(?=\.?\d)(\d{0,19})(?:\.(\d*))?([^\d.]+))");
    constexpr qint64 kHour = 3600 * kBillion;
    static const QHash<QString, qint64> units{
        {"ns", 1},         {"us", 1000},      {"\u00b5s", 1000},    {"\u03bcs", 1000},
        {"ms", 1'000'000}, {"s", kBillion},   {"m", 60 * kBillion}, {"h", kHour},
        {"d", 24 * kHour}, {"w", 168 * kHour}};
    qsizetype at = text.startsWith(u'-') || text.startsWith(u'+') ? 1 : 0;
    if (QStringView(text).sliced(at) == u"0")
        return makeNumber(Tag::Duration, 0);
    Wide total = 0;
    do {
        const auto match = term.match(text, at);
        const Wide unit = units.value(match.captured(3));
        if (unit == 0 || (unit > kHour && !isField) || text.size() > kMaxTimeLength)
            return makeError("type conversion error from 'string' to 'google.protobuf.Duration'");
        const qint64 fraction = match.captured(2).leftJustified(18, u'0', true).toLongLong();
        total += unit * match.captured(1).toULongLong() + unit * fraction / kBillion / kBillion;
        at = match.capturedEnd();
    } while (at < text.size());
    return makeNumber(Tag::Duration, text.startsWith(u'-') ? -total : total);
}

QString timeText(const Value &time)
{
    const bool isNegative = time.tag == Tag::Duration && time.number < 0;
    const Wide nanos = isNegative ? -time.number : time.number;
    const Wide seconds = flooredQuotient(nanos, kBillion);
    QString fraction =
        u'.' + QString::number(qint64(nanos - seconds * kBillion)).rightJustified(9, u'0');
    while (fraction.endsWith(u'0') || fraction.endsWith(u'.'))
        fraction.chop(1);
    if (time.tag == Tag::Timestamp)
        return utcOf(time).toString(Qt::ISODate).chopped(1) + fraction + u'Z';
    return (isNegative ? "-" : "") + QString::number(qint64(seconds)) + fraction + u's';
}

} // namespace qd::kube::cel
