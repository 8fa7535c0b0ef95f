// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/resource_attributes.h"

#include <QMap>
#include <algorithm>
#include <array>

namespace qd::units {

namespace {

using unitfile::DeviceNumber;
using unitfile::kInfinity;
using unitfile::kUnsetWeight;
using Attributes = QList<GroupAttribute>;

constexpr quint64 kDefaultWeight = 100;
constexpr quint64 kDefaultShares = 1024;
constexpr quint64 kDefaultBlockWeight = 500;
constexpr quint64 kSecond = 1'000'000;
constexpr quint64 kResolution = 1000; ///< the kernel's, of periods and quotas
constexpr quint64 kUsualPeriod = 100'000;

/// While the machine starts what holds then, if anything is said of it.
template <class T>
const T &during(const T &startup, const T &always, const T &unset, bool starting)
{
    return starting && startup != unset ? startup : always;
}

quint64 cpuWeightOf(const ResourceSettings &r, bool starting)
{
    return during(r.startupCpuWeight, r.cpuWeight, kUnsetWeight, starting);
}

quint64 sharesOf(const ResourceSettings &r, bool starting)
{
    return during(r.startupCpuShares, r.cpuShares, kUnsetWeight, starting);
}

quint64 ioWeightOf(const ResourceSettings &r, bool starting)
{
    return during(r.startupIoWeight, r.ioWeight, kUnsetWeight, starting);
}

quint64 blockWeightOf(const ResourceSettings &r, bool starting)
{
    return during(r.startupBlockIoWeight, r.blockIoWeight, kUnsetWeight, starting);
}

bool saysWeight(const ResourceSettings &r)
{
    return r.cpuWeight != kUnsetWeight || r.startupCpuWeight != kUnsetWeight;
}

bool saysShares(const ResourceSettings &r)
{
    return r.cpuShares != kUnsetWeight || r.startupCpuShares != kUnsetWeight;
}

/// The options of today; those of old count only where none of these is said.
bool saysIo(const ResourceSettings &r)
{
    return r.ioAccounting || r.ioWeight != kUnsetWeight || r.startupIoWeight != kUnsetWeight ||
           !r.ioDeviceWeights.isEmpty() || !r.ioDeviceLatencies.isEmpty() ||
           !r.ioReadBandwidth.isEmpty() || !r.ioWriteBandwidth.isEmpty() ||
           !r.ioReadRate.isEmpty() || !r.ioWriteRate.isEmpty();
}

bool saysBlockIo(const ResourceSettings &r)
{
    return r.blockIoAccounting || r.blockIoWeight != kUnsetWeight ||
           r.startupBlockIoWeight != kUnsetWeight || !r.blockIoDeviceWeights.isEmpty() ||
           !r.blockIoReadBandwidth.isEmpty() || !r.blockIoWriteBandwidth.isEmpty();
}

bool saysMemory(const ResourceSettings &r)
{
    return r.memoryMin > 0 || r.memoryLow > 0 || r.memoryHigh != kInfinity ||
           r.memoryMax != kInfinity || r.memorySwapMax != kInfinity;
}

quint64 clamped(quint64 value, quint64 least, quint64 most)
{
    return std::clamp(value, least, most);
}

QByteArray number(quint64 value)
{
    return QByteArray::number(value);
}

QByteArray orMax(quint64 value)
{
    return value == kInfinity ? QByteArrayLiteral("max") : number(value);
}

/// As systemd has it: neither the period nor the quota in it is below the kernel's resolution.
quint64 periodOf(const ResourceSettings &r)
{
    const quint64 asked = r.cpuPeriodUs == kInfinity ? kUsualPeriod : r.cpuPeriodUs;
    if (r.cpuQuotaUs == kInfinity)
        return clamped(asked, kResolution, kSecond);
    return std::min(std::max({asked, kResolution, kResolution * kSecond / r.cpuQuotaUs}), kSecond);
}

quint64 quotaOf(const ResourceSettings &r)
{
    const quint64 period = periodOf(r);
    // Whole seconds by themselves: nobody keeps a percentage from being huge.
    const quint64 whole = std::min(r.cpuQuotaUs / kSecond, quint64(1) << 31);
    return std::max(whole * period + r.cpuQuotaUs % kSecond * period / kSecond, kResolution);
}

Attributes cpuLegacy(const ResourceSettings &r, bool starting)
{
    quint64 shares = kDefaultShares;
    const quint64 weight = cpuWeightOf(r, starting);
    if (saysWeight(r) && weight != kUnsetWeight)
        shares = clamped(weight * kDefaultShares / kDefaultWeight, 2, 262'144);
    else if (!saysWeight(r) && sharesOf(r, starting) != kUnsetWeight)
        shares = sharesOf(r, starting);
    const Controller cpu = Controller::Cpu;
    const QByteArray quota = r.cpuQuotaUs == kInfinity ? "-1" : number(quotaOf(r));
    return {
        {cpu, QStringLiteral("cpu.shares"), number(shares)},
        {cpu, QStringLiteral("cpu.cfs_period_us"), number(periodOf(r))},
        {cpu, QStringLiteral("cpu.cfs_quota_us"), quota}};
}

Attributes cpuUnified(const ResourceSettings &r, bool starting)
{
    quint64 weight = kDefaultWeight;
    const quint64 said = cpuWeightOf(r, starting);
    const quint64 shares = sharesOf(r, starting);
    if (saysWeight(r))
        weight = said == kUnsetWeight ? kDefaultWeight : said;
    else if (shares != kUnsetWeight)
        weight = clamped(shares * kDefaultWeight / kDefaultShares, 1, 10'000);
    const Controller cpu = Controller::Cpu;
    const QByteArray quota =
        r.cpuQuotaUs == kInfinity ? QByteArrayLiteral("max") : number(quotaOf(r));
    Attributes out;
    const bool isIdle = weight == 0;
    out.append({cpu, QStringLiteral("cpu.idle"), isIdle ? "1" : "0"});
    if (!isIdle) // the kernel takes no weight of what is idle
        out.append({cpu, QStringLiteral("cpu.weight"), number(weight)});
    out.append({cpu, QStringLiteral("cpu.max"), quota + ' ' + number(periodOf(r))});
    return out;
}

/// The same words in both versions.
Attributes cpuset(const ResourceSettings &r, bool starting)
{
    const QList<int> none;
    const auto text = [&](const QList<int> &startup, const QList<int> &always) {
        return unitfile::cpuListText(during(startup, always, none, starting), u',').toLatin1();
    };
    return {
        {Controller::Cpuset, QStringLiteral("cpuset.cpus"),
         text(r.startupAllowedCpus, r.allowedCpus)},
        {Controller::Cpuset, QStringLiteral("cpuset.mems"),
         text(r.startupAllowedNodes, r.allowedNodes)}};
}

Attributes memoryLegacy(const ResourceSettings &r)
{
    const quint64 most = saysMemory(r) ? r.memoryMax : r.memoryLimit;
    return {
        {Controller::Memory, QStringLiteral("memory.limit_in_bytes"),
         most == kInfinity ? QByteArrayLiteral("-1") : number(most)}};
}

Attributes memoryUnified(const ResourceSettings &r)
{
    const Controller memory = Controller::Memory;
    const quint64 most = saysMemory(r) ? r.memoryMax : r.memoryLimit;
    return {
        {memory, QStringLiteral("memory.min"), orMax(r.memoryMin)},
        {memory, QStringLiteral("memory.low"), orMax(r.memoryLow)},
        {memory, QStringLiteral("memory.high"), orMax(r.memoryHigh)},
        {memory, QStringLiteral("memory.max"), orMax(most)},
        {memory, QStringLiteral("memory.swap.max"), orMax(r.memorySwapMax)},
        {memory, QStringLiteral("memory.oom.group"),
         number(oomPolicyOf(r) == OomPolicy::Kill ? 1 : 0)}};
}

quint64 blockWeightFrom(quint64 ioWeight)
{
    return clamped(ioWeight * kDefaultBlockWeight / kDefaultWeight, 10, 1000);
}

quint64 ioWeightFrom(quint64 blockWeight)
{
    return clamped(blockWeight * kDefaultWeight / kDefaultBlockWeight, 1, 10'000);
}

void addForDisks(
    Attributes &out, const QString &file, const QList<DeviceNumber> &list,
    const AttributeFacts &facts, const std::function<QByteArray(quint64)> &text)
{
    for (const DeviceNumber &row : list) {
        if (const QByteArray disk = facts.disk(row.device); !disk.isEmpty())
            out.append({Controller::Io, file, disk + ' ' + text(row.value)});
    }
}

Attributes ioLegacy(const ResourceSettings &r, const AttributeFacts &facts)
{
    const bool isNew = saysIo(r);
    quint64 weight = kDefaultBlockWeight;
    const quint64 said = ioWeightOf(r, facts.starting);
    const quint64 old = blockWeightOf(r, facts.starting);
    if (isNew && said != kUnsetWeight)
        weight = blockWeightFrom(said);
    else if (!isNew && old != kUnsetWeight)
        weight = old;
    Attributes out;
    // A kernel without the one scheduler for weights may have the other.
    out.append(
        {Controller::Io, QStringLiteral("blkio.bfq.weight"), number(weight),
         QStringLiteral("blkio.weight"), number(weight)});
    if (isNew)
        addForDisks(
            out, QStringLiteral("blkio.weight_device"), r.ioDeviceWeights, facts,
            [](quint64 value) { return number(blockWeightFrom(value)); });
    else
        addForDisks(
            out, QStringLiteral("blkio.weight_device"), r.blockIoDeviceWeights, facts, number);
    // Here zero takes a limit away.
    const auto limit = [](quint64 value) { return number(value == kInfinity ? 0 : value); };
    const auto add = [&](const char *file, const QList<DeviceNumber> &list) {
        addForDisks(out, QLatin1String(file), list, facts, limit);
    };
    add("blkio.throttle.read_bps_device", isNew ? r.ioReadBandwidth : r.blockIoReadBandwidth);
    add("blkio.throttle.write_bps_device", isNew ? r.ioWriteBandwidth : r.blockIoWriteBandwidth);
    add("blkio.throttle.read_iops_device", r.ioReadRate);
    add("blkio.throttle.write_iops_device", r.ioWriteRate);
    return out;
}

/// One line a disk, with all its limits.
void addIoMax(Attributes &out, const ResourceSettings &r, bool isNew, const AttributeFacts &facts)
{
    constexpr std::array<const char *, 4> kLimits{"rbps", "wbps", "riops", "wiops"};
    const std::array<const QList<DeviceNumber> *, 4> lists{
        isNew ? &r.ioReadBandwidth : &r.blockIoReadBandwidth,
        isNew ? &r.ioWriteBandwidth : &r.blockIoWriteBandwidth, &r.ioReadRate, &r.ioWriteRate};
    QMap<QByteArray, QMap<size_t, quint64>> disks;
    for (size_t i = 0; i < lists.size(); ++i) {
        for (const DeviceNumber &row : *lists[i]) {
            if (const QByteArray disk = facts.disk(row.device); !disk.isEmpty())
                disks[disk].insert(i, row.value);
        }
    }
    for (auto it = disks.cbegin(); it != disks.cend(); ++it) {
        QByteArray line = it.key();
        for (size_t i = 0; i < kLimits.size(); ++i)
            line += ' ' + QByteArray(kLimits[i]) + '=' + orMax(it->value(i, kInfinity));
        out.append({Controller::Io, QStringLiteral("io.max"), line});
    }
}

Attributes ioUnified(const ResourceSettings &r, const AttributeFacts &facts)
{
    const bool isNew = saysIo(r);
    quint64 weight = kDefaultWeight;
    const quint64 said = ioWeightOf(r, facts.starting);
    const quint64 old = blockWeightOf(r, facts.starting);
    if (isNew && said != kUnsetWeight)
        weight = said;
    else if (!isNew && old != kUnsetWeight)
        weight = ioWeightFrom(old);
    Attributes out;
    // bfq knows weights up to 1000 only, and has another usual one in its middle.
    const quint64 bfq = weight <= kDefaultWeight
                            ? weight
                            : kDefaultWeight + (weight - kDefaultWeight) * (1000 - kDefaultWeight) /
                                                   (10'000 - kDefaultWeight);
    out.append(
        {Controller::Io, QStringLiteral("io.bfq.weight"), number(bfq), QStringLiteral("io.weight"),
         "default " + number(weight)});
    if (isNew)
        addForDisks(out, QStringLiteral("io.weight"), r.ioDeviceWeights, facts, number);
    else
        addForDisks(
            out, QStringLiteral("io.weight"), r.blockIoDeviceWeights, facts,
            [](quint64 value) { return number(ioWeightFrom(value)); });
    addForDisks(out, QStringLiteral("io.latency"), r.ioDeviceLatencies, facts, [](quint64 value) {
        return value == kInfinity ? QByteArrayLiteral("target=max") : "target=" + number(value);
    });
    addIoMax(out, r, isNew, facts);
    return out;
}

bool limitsDevices(const ResourceSettings &r)
{
    return r.devicePolicy != DevicePolicy::Auto || !r.devices.isEmpty();
}

/// What every service may use unless its policy is strict.
QList<unitfile::DeviceRule> usualDevices()
{
    QList<unitfile::DeviceRule> out;
    for (const char *path :
         {"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty",
          "/dev/ptmx"})
        out.append({QLatin1String(path), QStringLiteral("rwm")});
    out.append({QStringLiteral("/run/systemd/inaccessible/chr"), QStringLiteral("rwm")});
    out.append({QStringLiteral("/run/systemd/inaccessible/blk"), QStringLiteral("rwm")});
    out.append({QStringLiteral("char-pts"), QStringLiteral("rw")});
    return out;
}

Attributes devicesLegacy(const ResourceSettings &r, const AttributeFacts &facts)
{
    const Controller devices = Controller::Devices;
    const QString allow = QStringLiteral("devices.allow");
    const auto allowed = allowedDevices(r, facts);
    if (!allowed)
        return {{devices, allow, "a"}};
    Attributes out{{devices, QStringLiteral("devices.deny"), "a"}};
    for (const auto &[match, access] : *allowed)
        out.append(
            {devices, allow,
             (match.isBlock ? "b " : "c ") + match.numbers + ' ' + access.toLatin1()});
    return out;
}

bool needs(const ResourceSettings &r, Controller controller, bool unified)
{
    const QString name = controllerName(controller, unified);
    if (name.isEmpty() || r.disabledControllers.contains(name))
        return false;
    // systemd does not hand on the processors of version 1.
    if (r.delegatedControllers.contains(name) && (unified || controller != Controller::Cpuset))
        return true;
    switch (controller) {
    case Controller::Cpu:
        return saysWeight(r) || saysShares(r) || r.cpuQuotaUs != kInfinity;
    case Controller::CpuAccounting:
        return r.cpuAccounting;
    case Controller::Cpuset:
        return !r.allowedCpus.isEmpty() || !r.startupAllowedCpus.isEmpty() ||
               !r.allowedNodes.isEmpty() || !r.startupAllowedNodes.isEmpty();
    case Controller::Io:
        return saysIo(r) || saysBlockIo(r);
    case Controller::Memory:
        return r.memoryAccounting || saysMemory(r) || r.memoryLimit != kInfinity;
    case Controller::Devices:
        return limitsDevices(r);
    case Controller::Tasks:
        return r.tasksAccounting || r.tasksMax != kInfinity;
    }
    return false;
}

} // namespace

std::optional<QList<AllowedDevice>>
allowedDevices(const ResourceSettings &resources, const AttributeFacts &facts)
{
    if (!limitsDevices(resources))
        return std::nullopt;
    QList<unitfile::DeviceRule> rules;
    if (resources.devicePolicy != DevicePolicy::Strict)
        rules = usualDevices();
    rules += resources.devices;

    QList<AllowedDevice> allowed;
    for (const unitfile::DeviceRule &rule : std::as_const(rules)) {
        for (const DeviceMatch &match : facts.devices(rule.device))
            allowed.append({match, rule.access});
    }
    return allowed;
}

QString controllerName(Controller controller, bool unified)
{
    switch (controller) {
    case Controller::Cpu:
        return QStringLiteral("cpu");
    case Controller::CpuAccounting:
        return unified ? QString() : QStringLiteral("cpuacct"); // cpu.stat is always there
    case Controller::Cpuset:
        return QStringLiteral("cpuset");
    case Controller::Io:
        return unified ? QStringLiteral("io") : QStringLiteral("blkio");
    case Controller::Memory:
        return QStringLiteral("memory");
    case Controller::Devices:
        return unified ? QString() : QStringLiteral("devices"); // there it is a matter of BPF
    case Controller::Tasks:
        return QStringLiteral("pids");
    }
    return {};
}

QList<Controller> neededControllers(const ResourceSettings &resources, bool unified)
{
    QList<Controller> out;
    for (int i = 0; i < kControllers; ++i) {
        if (needs(resources, Controller(i), unified))
            out.append(Controller(i));
    }
    return out;
}

QList<GroupAttribute> groupAttributes(
    const ResourceSettings &resources, const QList<Controller> &controllers,
    const AttributeFacts &facts)
{
    Attributes out;
    for (const Controller controller : controllers) {
        switch (controller) {
        case Controller::Cpu:
            out += facts.unified ? cpuUnified(resources, facts.starting)
                                 : cpuLegacy(resources, facts.starting);
            break;
        case Controller::CpuAccounting:
            break; // it counts by being there
        case Controller::Cpuset:
            out += cpuset(resources, facts.starting);
            break;
        case Controller::Io:
            out += facts.unified ? ioUnified(resources, facts) : ioLegacy(resources, facts);
            break;
        case Controller::Memory:
            out += facts.unified ? memoryUnified(resources) : memoryLegacy(resources);
            break;
        case Controller::Devices:
            if (!facts.unified)
                out += devicesLegacy(resources, facts);
            break;
        case Controller::Tasks:
            out.append({Controller::Tasks, QStringLiteral("pids.max"), orMax(resources.tasksMax)});
            break;
        }
    }
    return out;
}

QList<GroupAttribute>
takenBack(const QList<GroupAttribute> &before, const QList<GroupAttribute> &now)
{
    Attributes out;
    const auto diskOf = [](const GroupAttribute &one) { return one.value.split(' ').first(); };
    for (const GroupAttribute &old : before) {
        const bool isOfDisk = old.controller == Controller::Io && diskOf(old).contains(':');
        const bool stays = std::any_of(now.begin(), now.end(), [&](const GroupAttribute &other) {
            return other.file == old.file && diskOf(other) == diskOf(old);
        });
        if (!isOfDisk || stays)
            continue;
        QByteArray none = " 0";
        if (old.file == u"io.max")
            none = " rbps=max wbps=max riops=max wiops=max";
        else if (old.file == u"io.weight")
            none = " default";
        else if (old.file == u"io.latency")
            none = " target=max";
        out.append({Controller::Io, old.file, diskOf(old) + none});
    }
    return out;
}

QStringList optionsNeedingV2(const ResourceSettings &r)
{
    QStringList out;
    const auto add = [&out](bool isSaid, const char *name) {
        if (isSaid)
            out.append(QLatin1String(name));
    };
    add(r.memoryMin > 0, "MemoryMin");
    add(r.memoryLow > 0, "MemoryLow");
    add(r.memoryHigh != kInfinity, "MemoryHigh");
    add(r.memorySwapMax != kInfinity, "MemorySwapMax");
    add(!r.ioDeviceLatencies.isEmpty(), "IODeviceLatencyTargetSec");
    return out;
}

} // namespace qd::units
