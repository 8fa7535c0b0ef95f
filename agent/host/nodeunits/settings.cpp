// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/settings.h"

#include "agent/host/nodeunits/setting_forms.h"
#include "shared/formats/unitfile/command_line.h"
#include "shared/formats/unitfile/command_warning.h"
#include "shared/formats/unitfile/cpu_bits.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/process_flags.h"
#include "shared/formats/unitfile/resource_values.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/formats/unitfile/values.h"

#include "shared/base/invalid.h"
#include <limits>

namespace qd::nodeunits {
namespace {

constexpr quint64 kNone = std::numeric_limits<quint64>::max();

bool isAmong(const char *words, const QString &word)
{
    return QString::fromLatin1(words).split(u' ').contains(word);
}

/// A limit, a weight or a quota. A share of what the machine has is asked for as such.
Settings number(const QString &name, const QString &kind, const QString &text)
{
    const QString property = kind == u"QUOTA" ? QStringLiteral("CPUQuotaPerSecUSec") : name;
    const bool isFloor = isAmong("MemoryMin MemoryLow DefaultMemoryMin DefaultMemoryLow", name);
    if (text.isEmpty())
        return one<qulonglong>(property, isFloor ? 0 : kNone);
    if (text.endsWith(u'%') && kind != u"QUOTA") {
        constexpr quint64 whole = std::numeric_limits<quint32>::max();
        const auto share = unitfile::parseResourceNumber(kind, text, whole);
        return one(
            name + QStringLiteral("Scale"), share ? std::optional(uint(*share)) : std::nullopt);
    }
    const auto value = unitfile::parseResourceNumber(kind, text, kNone);
    return one(property, value ? std::optional(qulonglong(*value)) : std::nullopt);
}

/// Times are microseconds there, and called so.
Settings span(QString name, const QString &text)
{
    const auto us = text.isEmpty() ? std::optional(kNone) : unitfile::parseTimeSpan(text);
    name.replace(QStringLiteral("Sec"), QStringLiteral("USec"));
    return one(name, us ? std::optional(qulonglong(*us)) : std::nullopt);
}

/// "1024", or "1024:2048": the soft limit and the hard one.
Settings limit(const QString &name, const QString &text)
{
    const QString resource = name.mid(5); // behind "Limit"
    const auto soft = unitfile::parseProcessLimit(resource, text.section(u':', 0, 0));
    const auto hard = unitfile::parseProcessLimit(resource, text.section(u':', -1));
    if (!soft || !hard || *soft > *hard)
        return std::nullopt;
    return *one<qulonglong>(name, *hard) + *one<qulonglong>(name + QStringLiteral("Soft"), *soft);
}

/// With flags beside "-" a command is another property's.
Settings commands(const QString &name, const QString &text)
{
    const unitfile::Expand verbatim = [](const QString &word) { return word; };
    const auto all = unitfile::parseCommands(text, verbatim);
    if (!all || (all->isEmpty() && !text.isEmpty()) ||
        !unitfile::droppedCommandWarning(text, verbatim).isEmpty())
        return std::nullopt;
    QList<CommandSetting> plain;
    QList<FlaggedCommand> flagged;
    bool isPlain = true;
    for (const unitfile::Command &command : *all) {
        const QStringList flags = command.flagNames();
        isPlain = isPlain && flags.size() == int(command.ignoreFailure);
        plain.append({command.path, command.argv, command.ignoreFailure});
        flagged.append({command.path, command.argv, flags});
    }
    return isPlain ? one(name, std::optional(plain))
                   : one(name + QStringLiteral("Ex"), std::optional(flagged));
}

/// "/dev/sda 5M"
Settings deviceNumber(const QString &name, const QString &kind, const QString &text)
{
    QList<NamedNumber> rows;
    if (!text.isEmpty()) {
        const auto row = unitfile::parseDeviceNumber(kind, text);
        if (!row)
            return std::nullopt;
        rows.append({row->device, row->value});
    }
    QString property = name;
    return one(
        property.replace(QStringLiteral("Sec"), QStringLiteral("USec")), std::optional(rows));
}

Settings deviceRule(const QString &name, const QString &text)
{
    QList<NamedText> rows;
    if (!text.isEmpty()) {
        const auto rule = unitfile::parseDeviceRule(text);
        if (!rule)
            return std::nullopt;
        rows.append({rule->device, rule->access});
    }
    return one(name, std::optional(rows));
}

/// What starts a timer: how long after something, or a calendar's moments.
Settings moment(const QString &name, const QString &kind, const QString &text)
{
    if (kind == u"CALENDAR")
        return one(QStringLiteral("TimersCalendar"), std::optional(QList<NamedText>{{name, text}}));
    const auto us = unitfile::parseTimeSpan(text);
    if (!us)
        return std::nullopt;
    return one(QStringLiteral("TimersMonotonic"), std::optional(QList<NamedNumber>{{name, *us}}));
}

/// A bit a processor.
Settings processors(const QString &name, const QString &text)
{
    const auto list = text.isEmpty() ? std::optional(QList<int>()) : unitfile::parseCpuList(text);
    return one(name, list ? std::optional(unitfile::bitsOfCpus(*list)) : std::nullopt);
}

/// "yes", or the controllers of the group that the unit divides itself.
Settings delegation(const QString &name, const QString &text)
{
    const auto flag = unitfile::parseBool(text);
    return flag ? one(name, flag) : wordList(QStringLiteral("DelegateControllers"), text);
}

/// "ConditionPathExists=|!/x"
Settings condition(const QString &name, const QString &text)
{
    QList<ConditionSetting> rows;
    if (!text.isEmpty()) {
        const bool isOneOfMany = text.startsWith(u'|');
        const QString rest = text.mid(isOneOfMany ? 1 : 0).trimmed();
        const bool isNegated = rest.startsWith(u'!');
        rows.append({name, isOneOfMany, isNegated, rest.mid(isNegated ? 1 : 0).trimmed()});
    }
    const bool isCondition = name.startsWith(u"Condition");
    return one(
        isCondition ? QStringLiteral("Conditions") : QStringLiteral("Asserts"),
        std::optional(rows));
}

Settings plain(const QString &name, const QString &kind, const QString &text)
{
    if (kind == u"BOOLEAN")
        return one(name, unitfile::parseBool(text));
    if (name == u"SecureBits")
        return one(name, std::optional(unitfile::parseSecureBits(text)));
    if (name == u"CoredumpFilter")
        return one(name, unitfile::parseCoredumpFilter(text));
    if (kind == u"SIGNAL")
        return one(name, unitfile::parseSignal(text));
    if (kind == u"MODE")
        return one(name, unitfile::parseMode(text));
    if (kind == u"UNITS" || kind == u"ENVIRON")
        return wordList(name, text);
    return one(name, std::optional(text));
}

/// Options for which no form is known here: images, and what BPF programs do.
bool isOfFilesOnly(const QString &name)
{
    return isAmong(
        "IPAddressAllow IPAddressDeny IPIngressFilterPath IPEgressFilterPath SocketBindAllow "
        "SocketBindDeny BPFProgram ManagedOOMMemoryPressureLimit RootHash RootHashSignature "
        "RootImageOptions MountImages ExtensionImages SetCredentialEncrypted",
        name);
}

/// Nothing at all: the option's values have another form on the bus than any of these.
std::optional<Settings> read(const QString &name, const QString &kind, const QString &text)
{
    if (isOfFilesOnly(name))
        return std::nullopt;
    if (const SettingForm form = formOf(name))
        return form(name, text);
    if (name.startsWith(u"Condition") || name.startsWith(u"Assert"))
        return condition(name, text);
    if (name == u"CPUAffinity" && text == u"numa")
        return one(name + QStringLiteral("FromNUMA"), std::optional(true));
    if (kind == u"CPUS" || isAmong("CPUAffinity NUMAMask", name))
        return processors(name, text);
    if (kind == u"CONTROLLERS")
        return wordList(name, text);
    if (kind == u"DELEGATE")
        return delegation(name, text);
    if (isAmong("MEMORY MEMORYFLOOR TASKS CPUWEIGHT SHARES IOWEIGHT BLKWEIGHT QUOTA", kind))
        return number(name, kind, text);
    if (isAmong("WHEN CALENDAR", kind))
        return moment(name, kind, text);
    if (isAmong("DEVWEIGHT BLKDEVWEIGHT DEVRATE DEVLATENCY", kind))
        return deviceNumber(name, kind, text);
    if (kind == u"DEVALLOW")
        return deviceRule(name, text);
    if (kind == u"LIMIT")
        return limit(name, text);
    if (kind == u"COMMAND")
        return commands(name, text);
    if (name.endsWith(u"Sec"))
        return span(name, text);
    return plain(name, kind, text);
}

std::optional<QString> kindOf(const QString &unit, const QString &name)
{
    const QString type = unitfile::nameType(unit);
    const auto own = unitfile::optionKind(type.left(1).toUpper() + type.mid(1), name);
    return own ? own : unitfile::optionKind(QStringLiteral("Unit"), name);
}

} // namespace

Result<QList<Setting>> settingsOf(const QString &unit, const QString &line)
{
    const qsizetype equals = line.indexOf(u'=');
    const QString name = line.left(qMax(qsizetype(0), equals)).trimmed();
    const QString text = line.mid(equals + 1).trimmed();
    if (name.isEmpty())
        return invalid(
            QStringLiteral("Invalid property assignment \"%1\"; expected NAME=VALUE.").arg(line));
    const auto kind = kindOf(unit, name);
    if (!kind)
        return invalid(QStringLiteral("Unknown property \"%2\" for a %1 unit.")
                           .arg(unitfile::nameType(unit), name));
    if (name == u"TimeoutSec" && unitfile::nameType(unit) == u"service") // two in one
        return settingsOf(
            unit, QStringList{
                      QStringLiteral("TimeoutStartSec=") + text,
                      QStringLiteral("TimeoutStopSec=") + text});
    const auto settings = read(name, *kind, text);
    if (!settings)
        return invalid(
            QStringLiteral("%1 can be set only in a unit file; use systemctl edit.").arg(name));
    if (!*settings)
        return invalid(QStringLiteral("Invalid value \"%1\" for %2.").arg(text, name));
    return **settings;
}

Result<QList<Setting>> settingsOf(const QString &unit, const QStringList &lines)
{
    QList<Setting> out;
    for (const QString &line : lines) {
        const auto some = settingsOf(unit, line);
        if (!some)
            return fail(some.error());
        out += *some;
    }
    return out;
}

} // namespace qd::nodeunits
