// SPDX-License-Identifier: GPL-3.0-or-later
// What a unit may use and what it uses (systemd1-dbus.md A.4).
#include "agent/units/bus/properties.h"
#include "agent/units/engine/options/resource_options.h"
#include "shared/formats/unitfile/cpu_bits.h"

#include <sys/socket.h>

namespace qd::units::bus {

namespace {

constexpr qulonglong kUnknown = ~0ULL;

/// The value of an option of the table, with systemd's type.
struct Value {
    const ResourceSettings &resources;

    QVariant operator()(bool ResourceSettings::*member) const { return resources.*member; }
    QVariant operator()(quint64 ResourceSettings::*member) const
    {
        return qulonglong(resources.*member);
    }
    QVariant operator()(QList<int> ResourceSettings::*member) const
    {
        return unitfile::bitsOfCpus(resources.*member);
    }
    QVariant operator()(QList<unitfile::DeviceNumber> ResourceSettings::*member) const
    {
        QList<NumberedPath> rows;
        for (const unitfile::DeviceNumber &row : resources.*member)
            rows.append({row.device, row.value});
        return QVariant::fromValue(rows);
    }
};

QVariant prefixRows(const QList<unitfile::IpPrefix> &prefixes)
{
    QList<PrefixRow> rows;
    for (const unitfile::IpPrefix &prefix : prefixes)
        rows.append({prefix.isIpv6() ? AF_INET6 : AF_INET, prefix.address, uint(prefix.length)});
    return QVariant::fromValue(rows);
}

/// What is left of a limit for the unit, be it its own or that of a slice above it.
quint64 memoryLeft(const Context &context, const Unit &unit)
{
    quint64 left = kUnknown;
    const Unit *one = &unit;
    while (one) {
        const ResourceSettings &r = one->resources;
        const quint64 most = std::min({r.memoryMax, r.memoryHigh, r.memoryLimit});
        const quint64 used = most == kUnknown ? 0 : context.manager.use(*one).memory;
        if (most != kUnknown && used != kUnknown)
            left = std::min(left, most - std::min(most, used));
        const qsizetype slash = one->groupPath.lastIndexOf(u'/');
        const QString above = one->groupPath.left(slash).section(u'/', -1);
        one = slash > 0 && !above.isEmpty() ? context.manager.unit(above) : nullptr;
    }
    return left;
}

} // namespace

void addResourceProperties(QVariantMap &out, const Unit &unit)
{
    const ResourceSettings &r = unit.resources;
    for (const ResourceOption &option : resourceOptions())
        out[QLatin1String(option.property)] = std::visit(Value{r}, option.member);
    QList<Pair> devices;
    for (const unitfile::DeviceRule &rule : r.devices)
        devices.append({rule.device, rule.access});
    out[QStringLiteral("DeviceAllow")] = QVariant::fromValue(devices);
    out[QStringLiteral("DevicePolicy")] = toText(r.devicePolicy);
    out[QStringLiteral("Delegate")] = r.delegate;
    out[QStringLiteral("DelegateControllers")] = r.delegatedControllers;
    out[QStringLiteral("DisableControllers")] = r.disabledControllers;
    out[QStringLiteral("IPAddressAllow")] = prefixRows(r.addresses.allowed);
    out[QStringLiteral("IPAddressDeny")] = prefixRows(r.addresses.denied);
    out[QStringLiteral("IPAccounting")] = false;
    for (const char *name :
         {"MemoryCurrent", "MemoryAvailable", "CPUUsageNSec", "TasksCurrent", "IOReadBytes",
          "IOReadOperations", "IOWriteBytes", "IOWriteOperations", "IPIngressBytes",
          "IPIngressPackets", "IPEgressBytes", "IPEgressPackets"})
        out[QLatin1String(name)] = qulonglong(kUnknown);
    for (const char *name : {"ManagedOOMSwap", "ManagedOOMMemoryPressure"})
        out[QLatin1String(name)] = QStringLiteral("auto");
    out[QStringLiteral("ManagedOOMPreference")] = QStringLiteral("none");
    out[QStringLiteral("ManagedOOMMemoryPressureLimit")] = 0U;
}

void addUse(QVariantMap &out, const Context &context, const Unit &unit)
{
    if (!out.contains(QStringLiteral("MemoryCurrent")))
        return; // it has no processes
    const ResourceSettings &r = unit.resources;
    const ResourceUse use = context.manager.use(unit);
    if (r.memoryAccounting)
        out[QStringLiteral("MemoryCurrent")] = qulonglong(use.memory);
    if (r.tasksAccounting)
        out[QStringLiteral("TasksCurrent")] = qulonglong(use.tasks);
    if (r.cpuAccounting)
        out[QStringLiteral("CPUUsageNSec")] =
            qulonglong(use.cpuNs == kUnknown ? unit.lastCpuNs : use.cpuNs);
    out[QStringLiteral("MemoryAvailable")] = qulonglong(memoryLeft(context, unit));
}

} // namespace qd::units::bus
