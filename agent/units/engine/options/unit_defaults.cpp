// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/options/unit_defaults.h"

#include "agent/units/engine/options/option_setters.h"
#include "agent/units/engine/options/resource_options.h"
#include "shared/formats/unitfile/environment.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/formats/unitfile/words.h"

#include <QHash>

namespace qd::units {

namespace {

using unitfile::kInfinity;

/// The end of the option's name behind "Default"; false when it is no span of time.
bool takeSpan(UnitDefaults &out, const QString &name, const QString &value)
{
    static const QHash<QString, quint64 UnitDefaults::*> all{
        {QStringLiteral("TimeoutStartSec"), &UnitDefaults::timeoutStartUs},
        {QStringLiteral("TimeoutStopSec"), &UnitDefaults::timeoutStopUs},
        {QStringLiteral("DeviceTimeoutSec"), &UnitDefaults::timeoutDeviceUs},
        {QStringLiteral("RestartSec"), &UnitDefaults::restartUs},
        {QStringLiteral("StartLimitIntervalSec"), &UnitDefaults::startLimitIntervalUs},
        {QStringLiteral("StartLimitInterval"), &UnitDefaults::startLimitIntervalUs}, // of old
        {QStringLiteral("TimerAccuracySec"), &UnitDefaults::timerAccuracyUs}};
    const auto member = all.constFind(name);
    if (member == all.cend())
        return false;
    if (const auto us = unitfile::parseTimeSpan(value))
        out.*(*member) = *us == 0 && name.contains(u"Timeout") ? kInfinity : *us;
    return true;
}

bool takeFlag(UsualResources &out, const QString &name, const QString &value)
{
    static const QHash<QString, bool UsualResources::*> all{
        {QStringLiteral("MemoryAccounting"), &UsualResources::memoryAccounting},
        {QStringLiteral("TasksAccounting"), &UsualResources::tasksAccounting},
        {QStringLiteral("IOAccounting"), &UsualResources::ioAccounting},
        {QStringLiteral("BlockIOAccounting"), &UsualResources::blockIoAccounting}};
    const auto member = all.constFind(name);
    if (member == all.cend())
        return false;
    if (const auto flag = unitfile::parseBool(value))
        out.*(*member) = *flag;
    return true;
}

/// Not one that leads to a file: all units would write there.
void takeStream(QString &out, const QString &value)
{
    static const QStringList all =
        QStringLiteral("inherit null tty journal journal+console kmsg kmsg+console").split(u' ');
    if (all.contains(value))
        out = value;
}

void takeEnvironment(QStringList &out, const QString &value, const unitfile::SpecifierContext &node)
{
    if (value.isEmpty())
        out.clear();
    const auto words = unitfile::splitWords(value, unitfile::WordReader::Quoted);
    for (const QString &word : words.value_or(QStringList())) {
        const QString assignment = unitfile::expandSpecifiers(word, node).value_or(QString());
        if (unitfile::isAssignment(assignment))
            out.append(assignment);
    }
}

void takeOomScore(std::optional<int> &out, const QString &value)
{
    constexpr int kMost = 1000;
    bool isNumber = false;
    const int score = value.toInt(&isNumber);
    if (value.isEmpty())
        out.reset();
    else if (isNumber && qAbs(score) <= kMost)
        out = score;
}

void takeTasks(std::optional<quint64> &out, const QString &value, quint64 most)
{
    const auto tasks = unitfile::parseResourceNumber(QStringLiteral("TASKS"), value, most);
    if (value.isEmpty())
        out = kInfinity;
    else if (tasks)
        out = tasks;
}

void takeTristate(std::optional<bool> &out, const QString &value)
{
    if (const auto flag = unitfile::parseBool(value); flag || value.isEmpty())
        out = flag;
}

void takeLimit(QMap<QString, Limit> &out, const QString &name, const QString &value)
{
    if (const auto limit = limitFrom(name, value))
        out.insert(name, *limit);
}

void takeCount(int &out, const QString &value)
{
    bool isNumber = false;
    const uint count = value.toUInt(&isNumber);
    if (isNumber)
        out = int(count);
}

void takeAbort(std::optional<quint64> &out, const QString &value)
{
    const auto us = unitfile::parseTimeSpan(value);
    if (value.isEmpty())
        out.reset();
    else if (us)
        out = *us == 0 ? kInfinity : *us;
}

} // namespace

UnitDefaults readDefaults(
    const QByteArrayList &texts, const MachineSizes &sizes, const unitfile::SpecifierContext &node)
{
    UnitDefaults out;
    QList<unitfile::Option> options;
    for (const QByteArray &text : texts)
        options += unitfile::parse(text).options;
    for (const unitfile::Option &option : std::as_const(options)) {
        const QString prefix = QStringLiteral("Default");
        const QString name = option.name.mid(prefix.size());
        const QString &value = option.value;
        if (option.section != u"Manager" || !option.name.startsWith(prefix) ||
            takeSpan(out, name, value) || takeFlag(out.resources, name, value))
            continue;
        if (name == u"TimeoutAbortSec")
            takeAbort(out.timeoutAbortUs, value);
        else if (name == u"StartLimitBurst")
            takeCount(out.startLimitBurst, value);
        else if (name == u"StandardOutput")
            takeStream(out.standardOutput, value);
        else if (name == u"StandardError")
            takeStream(out.standardError, value);
        else if (name == u"OOMScoreAdjust")
            takeOomScore(out.oomScoreAdjust, value);
        else if (name == u"OOMPolicy")
            out.resources.oomPolicy = oomPolicyFrom(value).value_or(out.resources.oomPolicy);
        else if (name == u"CPUAccounting")
            takeTristate(out.resources.cpuAccounting, value);
        else if (name == u"TasksMax")
            takeTasks(out.resources.tasksMax, value, sizes.tasks);
        else if (name == u"Environment")
            takeEnvironment(out.environment, value, node);
        else if (name.startsWith(u"Limit"))
            takeLimit(out.limits, name.mid(5), value);
    }
    return out;
}

} // namespace qd::units
