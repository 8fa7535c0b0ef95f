// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/resources.h"

#include <QByteArray>
#include <functional>

/// What the settings of a unit are as files of its control group: the table of both versions of
/// control groups. Pure.
namespace qd::units {

/// The kernel's controllers, by what they are for; two names where the versions differ.
enum class Controller { Cpu, CpuAccounting, Cpuset, Io, Memory, Devices, Tasks };
constexpr int kControllers = 7;
/// "blkio" or "io"; empty when that version has none.
QString controllerName(Controller controller, bool unified);

struct GroupAttribute {
    Controller controller = Controller::Cpu;
    QString file;
    QByteArray value;
    /// Of these the first file that is there counts.
    QString orFile = {};
    QByteArray orValue = {};

    bool operator==(const GroupAttribute &) const = default;
};

/// What the kernel calls a device, or a group of devices.
struct DeviceMatch {
    bool isBlock = false;
    QByteArray numbers; ///< "8:0", "136:*"
};

/// What the driver knows of the machine.
struct AttributeFacts {
    bool unified = false;
    bool starting = false; ///< the machine is: Startup...= counts
    /// The disk of "/dev/sda", or of a file: "8:0". Empty: there is none.
    std::function<QByteArray(const QString &)> disk;
    /// What a device of DeviceAllow= stands for.
    std::function<QList<DeviceMatch>(const QString &)> devices;
};

/// The controllers that a unit needs for what it says.
QList<Controller> neededControllers(const ResourceSettings &resources, bool unified);

/// What is written, in this order, for the controllers that the unit's group has.
QList<GroupAttribute> groupAttributes(
    const ResourceSettings &resources, const QList<Controller> &controllers,
    const AttributeFacts &facts);

/// What takes the limits of disks back that were written before and are none any more.
QList<GroupAttribute>
takenBack(const QList<GroupAttribute> &before, const QList<GroupAttribute> &now);

/// The options in use that cgroup v1 cannot enforce.
QStringList optionsNeedingV2(const ResourceSettings &resources);

struct AllowedDevice {
    DeviceMatch match;
    QString access; ///< of "rwm"
};
/// What DevicePolicy= and DeviceAllow= let a unit use. Nothing: every device.
std::optional<QList<AllowedDevice>>
allowedDevices(const ResourceSettings &resources, const AttributeFacts &facts);

} // namespace qd::units
