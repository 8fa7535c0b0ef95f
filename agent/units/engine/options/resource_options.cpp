// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/options/resource_options.h"

#include "shared/formats/unitfile/values.h"

namespace qd::units {

namespace {

using unitfile::DeviceNumber;
using R = ResourceSettings;

constexpr quint64 kDefaultTaskShare = 15; ///< percent, unless DefaultTasksMax= says otherwise

template <class T>
void resetTo(T &target, const R &defaults, T R::*member)
{
    target = defaults.*member;
}

/// What percentages of this kind are taken of.
quint64 wholeOf(const QString &kind, const MachineSizes &sizes)
{
    return kind == u"TASKS" ? sizes.tasks : sizes.memory;
}

/// One value of an option of the table.
struct Put {
    R &resources;
    const R &defaults;
    const QString kind;
    const QString &value;
    const MachineSizes &sizes;

    void operator()(bool R::*member) const
    {
        if (const auto flag = unitfile::parseBool(value))
            resources.*member = *flag;
        else if (value.isEmpty())
            resetTo(resources.*member, defaults, member);
    }
    void operator()(quint64 R::*member) const
    {
        if (value.isEmpty())
            return resetTo(resources.*member, defaults, member);
        if (const auto number = unitfile::parseResourceNumber(kind, value, wholeOf(kind, sizes)))
            resources.*member = *number;
    }
    void operator()(QList<int> R::*member) const
    {
        if (value.isEmpty())
            (resources.*member).clear();
        else if (const auto cpus = unitfile::parseCpuList(value)) {
            const QString sum = unitfile::cpuListText(resources.*member) + u' ' + value;
            resources.*member = unitfile::parseCpuList(sum).value_or(*cpus);
        }
    }
    void operator()(QList<DeviceNumber> R::*member) const
    {
        QList<DeviceNumber> &list = resources.*member;
        if (value.isEmpty())
            return list.clear();
        const auto read = unitfile::parseDeviceNumber(kind, value);
        if (!read)
            return;
        list.removeIf([&](const DeviceNumber &other) { return other.device == read->device; });
        list.prepend(*read); // as systemd has them
    }
};

void setDelegate(R &resources, const QString &value)
{
    if (const auto flag = unitfile::parseBool(value)) {
        resources.delegate = *flag;
        resources.delegatedControllers = *flag ? unitfile::controllerNames() : QStringList();
        return;
    }
    resources.delegate = true;
    if (value.isEmpty())
        resources.delegatedControllers.clear();
    const QStringList known = unitfile::controllerNames();
    for (const QString &name : value.split(u' ', Qt::SkipEmptyParts)) {
        if (known.contains(name) && !resources.delegatedControllers.contains(name))
            resources.delegatedControllers.append(name);
    }
}

void setDisabled(R &resources, const QString &value)
{
    if (value.isEmpty())
        resources.disabledControllers.clear();
    const QStringList known = unitfile::controllerNames();
    for (const QString &name : value.split(u' ', Qt::SkipEmptyParts)) {
        if (known.contains(name) && !resources.disabledControllers.contains(name))
            resources.disabledControllers.append(name);
    }
}

void setPolicy(R &resources, const QString &value)
{
    for (const DevicePolicy policy :
         {DevicePolicy::Auto, DevicePolicy::Closed, DevicePolicy::Strict}) {
        if (toText(policy) == value)
            resources.devicePolicy = policy;
    }
}

void addDevice(R &resources, const QString &value)
{
    if (value.isEmpty())
        resources.devices.clear();
    else if (const auto rule = unitfile::parseDeviceRule(value))
        resources.devices.prepend(*rule);
}

} // namespace

ResourceSettings defaultResources(const MachineSizes &sizes, bool isSlice)
{
    R out;
    const UsualResources &usual = sizes.usual;
    out.cpuAccounting = usual.cpuAccounting.value_or(sizes.countsTimeCheaply);
    out.memoryAccounting = usual.memoryAccounting;
    out.tasksAccounting = usual.tasksAccounting;
    out.ioAccounting = usual.ioAccounting;
    out.blockIoAccounting = usual.blockIoAccounting;
    out.usualOomPolicy = usual.oomPolicy;
    if (!isSlice && usual.tasksMax)
        out.tasksMax = *usual.tasksMax;
    else if (!isSlice && sizes.tasks != unitfile::kInfinity)
        out.tasksMax = sizes.tasks * kDefaultTaskShare / 100;
    return out;
}

const QList<ResourceOption> &resourceOptions()
{
    static const QList<ResourceOption> all{
        {"CPUAccounting", "CPUAccounting", "BOOLEAN", &R::cpuAccounting},
        {"MemoryAccounting", "MemoryAccounting", "BOOLEAN", &R::memoryAccounting},
        {"TasksAccounting", "TasksAccounting", "BOOLEAN", &R::tasksAccounting},
        {"IOAccounting", "IOAccounting", "BOOLEAN", &R::ioAccounting},
        {"BlockIOAccounting", "BlockIOAccounting", "BOOLEAN", &R::blockIoAccounting},
        {"CPUWeight", "CPUWeight", "CPUWEIGHT", &R::cpuWeight},
        {"StartupCPUWeight", "StartupCPUWeight", "CPUWEIGHT", &R::startupCpuWeight},
        {"CPUShares", "CPUShares", "SHARES", &R::cpuShares},
        {"StartupCPUShares", "StartupCPUShares", "SHARES", &R::startupCpuShares},
        {"CPUQuota", "CPUQuotaPerSecUSec", "QUOTA", &R::cpuQuotaUs},
        {"CPUQuotaPeriodSec", "CPUQuotaPeriodUSec", "PERIOD", &R::cpuPeriodUs},
        {"AllowedCPUs", "AllowedCPUs", "CPUS", &R::allowedCpus},
        {"StartupAllowedCPUs", "StartupAllowedCPUs", "CPUS", &R::startupAllowedCpus},
        {"AllowedMemoryNodes", "AllowedMemoryNodes", "CPUS", &R::allowedNodes},
        {"StartupAllowedMemoryNodes", "StartupAllowedMemoryNodes", "CPUS", &R::startupAllowedNodes},
        {"IOWeight", "IOWeight", "IOWEIGHT", &R::ioWeight},
        {"StartupIOWeight", "StartupIOWeight", "IOWEIGHT", &R::startupIoWeight},
        {"IODeviceWeight", "IODeviceWeight", "DEVWEIGHT", &R::ioDeviceWeights},
        {"IODeviceLatencyTargetSec", "IODeviceLatencyTargetUSec", "DEVLATENCY",
         &R::ioDeviceLatencies},
        {"IOReadBandwidthMax", "IOReadBandwidthMax", "DEVRATE", &R::ioReadBandwidth},
        {"IOWriteBandwidthMax", "IOWriteBandwidthMax", "DEVRATE", &R::ioWriteBandwidth},
        {"IOReadIOPSMax", "IOReadIOPSMax", "DEVRATE", &R::ioReadRate},
        {"IOWriteIOPSMax", "IOWriteIOPSMax", "DEVRATE", &R::ioWriteRate},
        {"BlockIOWeight", "BlockIOWeight", "BLKWEIGHT", &R::blockIoWeight},
        {"StartupBlockIOWeight", "StartupBlockIOWeight", "BLKWEIGHT", &R::startupBlockIoWeight},
        {"BlockIODeviceWeight", "BlockIODeviceWeight", "BLKDEVWEIGHT", &R::blockIoDeviceWeights},
        {"BlockIOReadBandwidth", "BlockIOReadBandwidth", "DEVRATE", &R::blockIoReadBandwidth},
        {"BlockIOWriteBandwidth", "BlockIOWriteBandwidth", "DEVRATE", &R::blockIoWriteBandwidth},
        {"MemoryMin", "MemoryMin", "MEMORYFLOOR", &R::memoryMin},
        {"MemoryLow", "MemoryLow", "MEMORYFLOOR", &R::memoryLow},
        {"DefaultMemoryMin", "DefaultMemoryMin", "MEMORYFLOOR", &R::defaultMemoryMin},
        {"DefaultMemoryLow", "DefaultMemoryLow", "MEMORYFLOOR", &R::defaultMemoryLow},
        {"MemoryHigh", "MemoryHigh", "MEMORY", &R::memoryHigh},
        {"MemoryMax", "MemoryMax", "MEMORY", &R::memoryMax},
        {"MemorySwapMax", "MemorySwapMax", "MEMORYFLOOR", &R::memorySwapMax},
        {"MemoryLimit", "MemoryLimit", "MEMORY", &R::memoryLimit},
        {"TasksMax", "TasksMax", "TASKS", &R::tasksMax}};
    return all;
}

const ResourceOption *resourceOption(const QString &name)
{
    for (const ResourceOption &option : resourceOptions()) {
        if (name == QLatin1String(option.name))
            return &option;
    }
    return nullptr;
}

const ResourceOption *resourceProperty(const QString &property)
{
    for (const ResourceOption &option : resourceOptions()) {
        if (property == QLatin1String(option.property))
            return &option;
    }
    return nullptr;
}

void setResource(
    ResourceSettings &resources, const QString &name, const QString &value,
    const MachineSizes &sizes, bool isSlice)
{
    if (const ResourceOption *option = resourceOption(name)) {
        const R defaults = defaultResources(sizes, isSlice);
        std::visit(
            Put{resources, defaults, QString::fromLatin1(option->kind), value, sizes},
            option->member);
        return;
    }
    if (name == u"Delegate" && !isSlice)
        setDelegate(resources, value);
    else if (name == u"DisableControllers")
        setDisabled(resources, value);
    else if (name == u"DevicePolicy")
        setPolicy(resources, value);
    else if (name == u"DeviceAllow")
        addDevice(resources, value);
}

QString toText(DevicePolicy policy)
{
    switch (policy) {
    case DevicePolicy::Closed:
        return QStringLiteral("closed");
    case DevicePolicy::Strict:
        return QStringLiteral("strict");
    default:
        return QStringLiteral("auto");
    }
}

QString toText(OomPolicy policy)
{
    switch (policy) {
    case OomPolicy::Continue:
        return QStringLiteral("continue");
    case OomPolicy::Kill:
        return QStringLiteral("kill");
    default:
        return QStringLiteral("stop");
    }
}

std::optional<OomPolicy> oomPolicyFrom(const QString &text)
{
    for (const OomPolicy policy : {OomPolicy::Continue, OomPolicy::Stop, OomPolicy::Kill}) {
        if (toText(policy) == text)
            return policy;
    }
    return std::nullopt;
}

} // namespace qd::units
