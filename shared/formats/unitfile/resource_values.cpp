// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/resource_values.h"

#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/values.h"
#include "shared/formats/unitfile/words.h"

#include <algorithm>

namespace qd::unitfile {

namespace {

constexpr int kMostCpus = 8192;
constexpr quint64 kHundredths = 10'000; ///< of a percent, in a whole

struct Range {
    quint64 least, most;
};

std::optional<Range> rangeOf(const QString &kind)
{
    if (kind == u"CPUWEIGHT" || kind == u"IOWEIGHT" || kind == u"DEVWEIGHT")
        return Range{1, 10'000};
    if (kind == u"SHARES")
        return Range{2, 262'144};
    if (kind == u"BLKWEIGHT" || kind == u"BLKDEVWEIGHT")
        return Range{10, 1000};
    return std::nullopt;
}

std::optional<quint64> within(const Range &range, const QString &text)
{
    bool ok = false;
    const quint64 number = text.toULongLong(&ok);
    return ok && number >= range.least && number <= range.most ? std::optional(number)
                                                               : std::nullopt;
}

/// "20%", "1.5%", "0.25%" in hundredths of a percent.
std::optional<quint64> hundredthsOfPercent(const QString &text)
{
    if (!text.endsWith(u'%'))
        return std::nullopt;
    const QString number = text.chopped(1);
    const QString whole = number.section(u'.', 0, 0);
    const QString part = number.section(u'.', 1);
    bool isWhole = false;
    bool isPart = true;
    const quint64 percent = whole.toUInt(&isWhole);
    const quint64 rest = part.isEmpty() ? 0 : part.leftJustified(2, u'0').toUInt(&isPart);
    if (!isWhole || !isPart || part.size() > 2 || number.endsWith(u'.'))
        return std::nullopt;
    return percent * 100 + rest;
}

quint64 partOf(quint64 whole, quint64 hundredths)
{
    if (whole == kInfinity)
        return kInfinity;
    return quint64(static_cast<long double>(whole) * hundredths / kHundredths);
}

/// A number of bytes, or a share of `whole`; it is nothing that is none at all.
std::optional<quint64> amount(const QString &text, quint64 whole, bool isSize)
{
    if (text.endsWith(u'%')) {
        const auto share = hundredthsOfPercent(text);
        return share && *share <= kHundredths ? std::optional(partOf(whole, *share)) : std::nullopt;
    }
    return parseLimit(text, isSize);
}

/// Rates count in thousands: they are disks'.
std::optional<quint64> rate(const QString &text)
{
    if (text == u"infinity")
        return kInfinity;
    const auto number = parseSize(text, 1000);
    return number && *number > 0 ? number : std::nullopt;
}

bool isDeviceName(const QString &device)
{
    return device.startsWith(u"/dev/") || device.startsWith(u"/run/systemd/inaccessible/") ||
           device.startsWith(u"block-") || device.startsWith(u"char-");
}

QString sentence(const char *what, const QString &value)
{
    return QStringLiteral("%1, ignoring: %2").arg(QLatin1String(what), value);
}

QString wrongNumber(const QString &kind, const QString &value)
{
    if (kind == u"CPUWEIGHT")
        return sentence("Invalid CPU weight", value);
    if (kind == u"IOWEIGHT")
        return sentence("Invalid IO weight", value);
    if (kind == u"SHARES")
        return sentence("Invalid CPU shares", value);
    if (kind == u"BLKWEIGHT")
        return sentence("Invalid block IO weight", value);
    if (kind == u"QUOTA")
        return QStringLiteral("Invalid CPU quota '%1', ignoring.").arg(value);
    if (kind == u"PERIOD")
        return sentence("Failed to parse time span", value);
    if (kind == u"TASKS")
        return QStringLiteral("Invalid maximum tasks value '%1', ignoring").arg(value);
    const bool isNumber = amount(value, kInfinity, true).has_value();
    return isNumber ? QStringLiteral("Memory limit '%1' out of range, ignoring.").arg(value)
                    : QStringLiteral("Invalid memory limit '%1', ignoring").arg(value);
}

QString wrongDevice(const QString &value)
{
    const QString device = value.section(u' ', 0, 0, QString::SectionSkipEmpty);
    return isDeviceName(device)
               ? QStringLiteral("Invalid device rights '%1', ignoring.")
                     .arg(value.section(u' ', 1, -1, QString::SectionSkipEmpty))
               : QStringLiteral("Invalid device node path '%1', ignoring.").arg(device);
}

QString wrongControllers(const QString &value)
{
    const QStringList known = controllerNames();
    for (const QString &name : value.split(u' ', Qt::SkipEmptyParts)) {
        if (!known.contains(name))
            return QStringLiteral("Invalid controller name '%1', ignoring").arg(name);
    }
    return {};
}

bool isNumberKind(const QString &kind)
{
    static const QStringList kinds =
        QStringLiteral("CPUWEIGHT IOWEIGHT SHARES BLKWEIGHT QUOTA PERIOD MEMORY MEMORYFLOOR TASKS")
            .split(u' ');
    return kinds.contains(kind);
}

} // namespace

std::optional<quint64> parseResourceNumber(const QString &kind, const QString &text, quint64 whole)
{
    if (kind == u"CPUWEIGHT" && text == u"idle")
        return 0;
    if (const auto range = rangeOf(kind))
        return within(*range, text);
    if (kind == u"PERIOD")
        return parseTimeSpan(text);
    if (kind == u"QUOTA") {
        const auto share = hundredthsOfPercent(text);
        return share && *share > 0 ? std::optional(*share * 100) : std::nullopt;
    }
    const auto number = amount(text, whole, kind != u"TASKS");
    const bool mayBeNone = kind == u"MEMORYFLOOR";
    return number && (*number > 0 || mayBeNone) ? number : std::nullopt;
}

std::optional<DeviceNumber> parseDeviceNumber(const QString &kind, const QString &text)
{
    const auto words = splitWords(text, WordReader::Quoted);
    if (!words || words->size() != 2 || !words->first().startsWith(u'/'))
        return std::nullopt;
    std::optional<quint64> number;
    if (kind == u"DEVRATE")
        number = rate(words->at(1));
    else if (kind == u"DEVLATENCY")
        number = parseTimeSpan(words->at(1));
    else if (const auto range = rangeOf(kind))
        number = within(*range, words->at(1));
    return number ? std::optional(DeviceNumber{words->first(), *number}) : std::nullopt;
}

std::optional<DeviceRule> parseDeviceRule(const QString &text)
{
    const QStringList words = text.simplified().split(u' ');
    const QString access = words.value(1, QStringLiteral("rwm"));
    const bool isAccess =
        !access.isEmpty() && std::all_of(access.begin(), access.end(), [](QChar c) {
            return c == u'r' || c == u'w' || c == u'm';
        });
    if (words.size() > 2 || !isDeviceName(words.first()) || !isAccess)
        return std::nullopt;
    return DeviceRule{words.first(), access};
}

std::optional<QList<int>> parseCpuList(const QString &text)
{
    QList<int> out;
    const QStringList words = QString(text).replace(u',', u' ').simplified().split(u' ');
    for (const QString &word : words) {
        bool isFirst = false;
        bool isLast = false;
        const int first = word.section(u'-', 0, 0).toInt(&isFirst);
        const int last = word.section(u'-', -1).toInt(&isLast);
        if (!isFirst || !isLast || word.count(u'-') > 1 || first > last || last >= kMostCpus)
            return std::nullopt;
        for (int cpu = first; cpu <= last; ++cpu)
            out.append(cpu);
    }
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

QString cpuListText(const QList<int> &cpus, QChar separator)
{
    QStringList out;
    for (qsizetype i = 0; i < cpus.size();) {
        qsizetype end = i + 1;
        while (end < cpus.size() && cpus[end] == cpus[end - 1] + 1)
            ++end;
        const QString first = QString::number(cpus[i]);
        out.append(end - i == 1 ? first : first + u'-' + QString::number(cpus[end - 1]));
        i = end;
    }
    return out.join(separator);
}

QStringList controllerNames()
{
    return QStringLiteral("cpu cpuacct cpuset io blkio memory devices pids bpf-firewall "
                          "bpf-devices bpf-foreign bpf-socket-bind "
                          "bpf-restrict-network-interfaces")
        .split(u' ');
}

QString wrongResource(const QString &kind, const QString &name, const QString &value)
{
    if (isNumberKind(kind))
        return parseResourceNumber(kind, value, kInfinity) ? QString() : wrongNumber(kind, value);
    if (kind == u"DEVRATE")
        return parseDeviceNumber(kind, value)
                   ? QString()
                   : QStringLiteral("Invalid device node or bandwidth specified in '%1', ignoring.")
                         .arg(value);
    if (kind == u"DEVWEIGHT" || kind == u"BLKDEVWEIGHT" || kind == u"DEVLATENCY")
        return parseDeviceNumber(kind, value)
                   ? QString()
                   : QStringLiteral("Invalid device path or weight specified in '%1', ignoring.")
                         .arg(value);
    if (kind == u"DEVALLOW")
        return parseDeviceRule(value) ? QString() : wrongDevice(value);
    if (kind == u"CPUS")
        return parseCpuList(value)
                   ? QString()
                   : QStringLiteral("Failed to parse %1= value, ignoring: %2").arg(name, value);
    if (kind == u"DELEGATE")
        return parseBool(value) ? QString() : wrongControllers(value);
    return kind == u"CONTROLLERS" ? wrongControllers(value) : QString();
}

} // namespace qd::unitfile
