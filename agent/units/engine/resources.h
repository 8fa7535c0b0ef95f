// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/ip_prefix.h"
#include "shared/formats/unitfile/resource_values.h"
#include "shared/formats/unitfile/time_span.h"

#include <optional>

/// How much the processes of a unit, or of all units of a slice, may use
/// (systemd.resource-control(5)).
namespace qd::units {

/// What becomes of a unit when the kernel, out of memory, has ended one of its processes.
enum class OomPolicy { Continue, Stop, Kill };

/// What is counted and limited of units that say nothing: system.conf.
struct UsualResources {
    std::optional<bool> cpuAccounting; ///< nothing: where it costs nothing
    bool memoryAccounting = true;
    bool tasksAccounting = true;
    bool ioAccounting = false;
    bool blockIoAccounting = false;
    std::optional<quint64> tasksMax; ///< nothing: a share of the machine's
    OomPolicy oomPolicy = OomPolicy::Stop;
};

/// What a machine has, of which percentages are taken.
struct MachineSizes {
    quint64 memory = unitfile::kInfinity; ///< bytes
    quint64 tasks = unitfile::kInfinity;
    bool countsTimeCheaply = false; ///< CPUAccounting= is on unless a unit says otherwise
    int memoryNodes = 1;            ///< of a machine whose memory is not all equally far
    UsualResources usual = {};
};

enum class DevicePolicy { Auto, Closed, Strict };

/// IPAddressAllow= and IPAddressDeny=. A packet passes if its peer is allowed, or is not denied.
struct AddressFilter {
    QList<unitfile::IpPrefix> allowed, denied;

    bool passesAll() const { return denied.isEmpty(); }
    bool operator==(const AddressFilter &) const = default;
};

struct ResourceSettings {
    bool cpuAccounting = false;
    bool memoryAccounting = true;
    bool tasksAccounting = true;
    bool ioAccounting = false;
    bool blockIoAccounting = false;
    quint64 cpuWeight = unitfile::kUnsetWeight; ///< 0 = "idle"
    quint64 startupCpuWeight = unitfile::kUnsetWeight;
    quint64 cpuShares = unitfile::kUnsetWeight;
    quint64 startupCpuShares = unitfile::kUnsetWeight;
    quint64 cpuQuotaUs = unitfile::kInfinity;  ///< a second
    quint64 cpuPeriodUs = unitfile::kInfinity; ///< infinity = the usual one
    QList<int> allowedCpus, startupAllowedCpus;
    QList<int> allowedNodes, startupAllowedNodes;
    quint64 ioWeight = unitfile::kUnsetWeight;
    quint64 startupIoWeight = unitfile::kUnsetWeight;
    quint64 blockIoWeight = unitfile::kUnsetWeight;
    quint64 startupBlockIoWeight = unitfile::kUnsetWeight;
    QList<unitfile::DeviceNumber> ioDeviceWeights, ioDeviceLatencies;
    QList<unitfile::DeviceNumber> ioReadBandwidth, ioWriteBandwidth; ///< bytes a second
    QList<unitfile::DeviceNumber> ioReadRate, ioWriteRate;           ///< operations a second
    QList<unitfile::DeviceNumber> blockIoDeviceWeights;
    QList<unitfile::DeviceNumber> blockIoReadBandwidth, blockIoWriteBandwidth;
    quint64 memoryMin = 0;
    quint64 memoryLow = 0;
    quint64 defaultMemoryMin = 0;
    quint64 defaultMemoryLow = 0;
    quint64 memoryHigh = unitfile::kInfinity;
    quint64 memoryMax = unitfile::kInfinity;
    quint64 memorySwapMax = unitfile::kInfinity;
    quint64 memoryLimit = unitfile::kInfinity; ///< of old, in the words of version 1
    quint64 tasksMax = unitfile::kInfinity;
    DevicePolicy devicePolicy = DevicePolicy::Auto;
    QList<unitfile::DeviceRule> devices;
    AddressFilter addresses;
    bool delegate = false;
    QStringList delegatedControllers;
    QStringList disabledControllers;
    std::optional<OomPolicy> oomPolicy; ///< nothing: see oomPolicyOf()
    OomPolicy usualOomPolicy = OomPolicy::Stop;

    bool operator==(const ResourceSettings &) const = default;
};

/// Who divides a group itself also sees to it itself, unless the unit says otherwise.
inline OomPolicy oomPolicyOf(const ResourceSettings &resources)
{
    return resources.oomPolicy.value_or(
        resources.delegate ? OomPolicy::Continue : resources.usualOomPolicy);
}

/// What units have that say nothing; `isSlice`: a slice, which limits no number of tasks.
ResourceSettings defaultResources(const MachineSizes &sizes, bool isSlice);

/// What a group of processes uses now; infinity = not counted.
struct ResourceUse {
    quint64 memory = unitfile::kInfinity; ///< bytes
    quint64 tasks = unitfile::kInfinity;
    quint64 cpuNs = unitfile::kInfinity;
};

} // namespace qd::units
