// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/resource_settings.h"

#include "agent/units/engine/options/resource_options.h"
#include "shared/formats/unitfile/cpu_bits.h"

#include <limits>
#include <sys/socket.h>

namespace qd::units::bus {

namespace {

using Lines = std::optional<QList<SettingLine>>;
constexpr qulonglong kNone = ~0ULL;

/// Hundredths of a percent as "12.50%".
QString percent(quint64 hundredths)
{
    return QStringLiteral("%1.%2%")
        .arg(hundredths / 100)
        .arg(hundredths % 100, 2, 10, QLatin1Char('0'));
}

/// Rounded: the caller has rounded down.
QString shareText(quint32 share)
{
    constexpr quint64 kWhole = std::numeric_limits<quint32>::max();
    return percent((quint64(share) * 10'000 + kWhole / 2) / kWhole);
}

QString numberText(const QString &kind, qulonglong value)
{
    if (kind == u"QUOTA" && value != kNone)
        return percent(value / 100);
    if (kind == u"PERIOD" && value != kNone)
        return unitfile::formatTimeSpan(value);
    if (kind == u"CPUWEIGHT" && value == 0)
        return QStringLiteral("idle");
    if (value != kNone)
        return QString::number(value);
    // What is not set, and what is without a limit.
    const bool isAmount = kind.startsWith(u"MEMORY") || kind == u"TASKS";
    return isAmount ? QStringLiteral("infinity") : QString();
}

/// A list is given whole: an empty line takes back what was there.
QList<SettingLine> listLines(const QString &option, const QStringList &values)
{
    QList<SettingLine> out{{option, QString()}};
    for (const QString &value : values)
        out.append({option, value});
    return out;
}

/// As in systemd, entries add to the list, and only an empty array resets it.
QList<SettingLine> addedLines(const QString &option, const QStringList &values)
{
    return listLines(option, values).mid(values.isEmpty() ? 0 : 1);
}

bool isPlainWord(const QString &word)
{
    return !word.isEmpty() && std::none_of(word.begin(), word.end(), [](QChar c) {
        return c.isSpace() || c == u'"' || c == u'\'' || c == u'\\' || c == u'%' ||
               c.unicode() < 32;
    });
}

QString signatureOf(const QVariant &value)
{
    return value.userType() == qMetaTypeId<QDBusArgument>()
               ? value.value<QDBusArgument>().currentSignature()
               : QString();
}

Lines deviceNumbers(const ResourceOption &option, const QVariant &value)
{
    if (signatureOf(value) != u"a(st)")
        return std::nullopt;
    const QString kind = QLatin1String(option.kind);
    QStringList values;
    for (const NumberedPath &row : qdbus_cast<QList<NumberedPath>>(value)) {
        if (!isPlainWord(row.path))
            return std::nullopt;
        const QString number = kind == u"DEVLATENCY" ? unitfile::formatTimeSpan(row.number)
                               : row.number == kNone ? QStringLiteral("infinity")
                                                     : QString::number(row.number);
        values.append(row.path + u' ' + number);
    }
    return listLines(QLatin1String(option.name), values);
}

Lines cpus(const ResourceOption &option, const QVariant &value)
{
    if (value.typeId() != QMetaType::QByteArray)
        return std::nullopt;
    const QString text = unitfile::cpuListText(unitfile::cpusOfBits(value.toByteArray()));
    return listLines(
        QLatin1String(option.name), text.isEmpty() ? QStringList() : QStringList{text});
}

Lines ofTable(const ResourceOption &option, const QVariant &value)
{
    const QString name = QLatin1String(option.name);
    const QString kind = QLatin1String(option.kind);
    if (std::holds_alternative<bool ResourceSettings::*>(option.member)) {
        if (value.typeId() != QMetaType::Bool)
            return std::nullopt;
        const QString text = value.toBool() ? QStringLiteral("yes") : QStringLiteral("no");
        return QList<SettingLine>{{name, text}};
    }
    if (std::holds_alternative<quint64 ResourceSettings::*>(option.member)) {
        if (value.typeId() != QMetaType::ULongLong)
            return std::nullopt;
        const QString text = numberText(kind, value.toULongLong());
        if (!text.isEmpty() && !unitfile::wrongResource(kind, name, text).isEmpty())
            return std::nullopt;
        return QList<SettingLine>{{name, text}};
    }
    return std::holds_alternative<QList<int> ResourceSettings::*>(option.member)
               ? cpus(option, value)
               : deviceNumbers(option, value);
}

Lines ofDevices(const QVariant &value)
{
    if (signatureOf(value) != u"a(ss)")
        return std::nullopt;
    QStringList values;
    for (const Pair &row : qdbus_cast<QList<Pair>>(value)) {
        const QString text = (row.first + u' ' + row.second).trimmed();
        if (!isPlainWord(row.first) || !unitfile::parseDeviceRule(text))
            return std::nullopt;
        values.append(text);
    }
    return addedLines(QStringLiteral("DeviceAllow"), values);
}

Lines ofPrefixes(const QString &option, const QVariant &value)
{
    if (signatureOf(value) != u"a(iayu)")
        return std::nullopt;
    QStringList values;
    for (const PrefixRow &row : qdbus_cast<QList<PrefixRow>>(value)) {
        const qsizetype bytes = row.address.size();
        const bool fits =
            row.family == AF_INET ? bytes == 4 : row.family == AF_INET6 && bytes == 16;
        if (!fits || row.length > bytes * 8)
            return std::nullopt;
        values.append(unitfile::IpPrefix{row.address, int(row.length)}.text());
    }
    return addedLines(option, values);
}

Lines ofControllers(const QString &option, const QVariant &value)
{
    if (value.typeId() != QMetaType::QStringList)
        return std::nullopt;
    const QString text = value.toStringList().join(u' ');
    if (!unitfile::wrongResource(QStringLiteral("CONTROLLERS"), option, text).isEmpty())
        return std::nullopt;
    return QList<SettingLine>{{option, text}};
}

} // namespace

Lines resourceLines(const Setting &setting)
{
    const QString &property = setting.name;
    const QVariant &value = setting.value;
    if (const ResourceOption *option = resourceProperty(property))
        return ofTable(*option, value);
    const bool isShare = property.endsWith(u"Scale") && value.typeId() == QMetaType::UInt;
    if (isShare && resourceProperty(property.chopped(5)))
        return QList<SettingLine>{{property.chopped(5), shareText(value.toUInt())}};
    if (property == u"DeviceAllow")
        return ofDevices(value);
    if (property == u"IPAddressAllow" || property == u"IPAddressDeny")
        return ofPrefixes(property, value);
    if (property == u"DevicePolicy") {
        const QString policy = value.toString();
        const bool isOne = policy == u"auto" || policy == u"closed" || policy == u"strict";
        return isOne ? Lines(QList<SettingLine>{{property, policy}}) : std::nullopt;
    }
    if (property == u"Delegate" && value.typeId() == QMetaType::Bool)
        return QList<SettingLine>{
            {property, value.toBool() ? QStringLiteral("yes") : QStringLiteral("no")}};
    if (property == u"DelegateControllers")
        return ofControllers(QStringLiteral("Delegate"), value);
    if (property == u"DisableControllers")
        return ofControllers(property, value);
    return std::nullopt;
}

std::optional<QStringList> entriesOf(const ResourceSettings &resources, const QString &option)
{
    QStringList entries;
    if (option == u"DeviceAllow") {
        for (const unitfile::DeviceRule &rule : resources.devices) // the latest is first
            entries.prepend(rule.device + u' ' + rule.access);
        return entries;
    }
    if (option != u"IPAddressAllow" && option != u"IPAddressDeny")
        return std::nullopt;
    const AddressFilter &filter = resources.addresses;
    for (const auto &prefix : option == u"IPAddressAllow" ? filter.allowed : filter.denied)
        entries.append(prefix.text());
    return entries;
}

bool isLive(const QString &property)
{
    return property != u"Delegate" && property != u"DelegateControllers";
}

} // namespace qd::units::bus
