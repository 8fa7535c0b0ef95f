// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>
#include <QStringList>
#include <limits>
#include <optional>

/// Values of the options that say how much a unit may use (systemd.resource-control(5)).
namespace qd::unitfile {

/// A weight that nobody has set.
constexpr quint64 kUnsetWeight = std::numeric_limits<quint64>::max();

/// A number of an option of the given kind (CPUWEIGHT, SHARES, IOWEIGHT, BLKWEIGHT, QUOTA, PERIOD,
/// MEMORY, MEMORYFLOOR, TASKS). `whole` is what a percentage is taken of; QUOTA gives microseconds
/// a second. Nothing when it is none, or out of its range.
std::optional<quint64> parseResourceNumber(const QString &kind, const QString &text, quint64 whole);

/// "/dev/sda 5M": a device, or a file on one, and a number.
struct DeviceNumber {
    QString device;
    quint64 value = 0;

    bool operator==(const DeviceNumber &) const = default;
};
/// Of the kinds DEVWEIGHT, BLKDEVWEIGHT, DEVRATE and DEVLATENCY.
std::optional<DeviceNumber> parseDeviceNumber(const QString &kind, const QString &text);

/// "/dev/null rw", "char-pts": a device, or a group of devices, and what may be done with it.
struct DeviceRule {
    QString device;
    QString access; ///< of "rwm"

    bool operator==(const DeviceRule &) const = default;
};
std::optional<DeviceRule> parseDeviceRule(const QString &text);

/// "0-2 5,7" -> 0, 1, 2, 5, 7, sorted.
std::optional<QList<int>> parseCpuList(const QString &text);
/// 0, 1, 2, 5, 7 -> "0-2 5 7", or with commas as the kernel has it.
QString cpuListText(const QList<int> &cpus, QChar separator = QLatin1Char(' '));

/// The controllers that Delegate= and DisableControllers= may name.
QStringList controllerNames();

/// What systemd says of a value of one of these kinds; empty when it is in order, or of another
/// kind.
QString wrongResource(const QString &kind, const QString &name, const QString &value);

} // namespace qd::unitfile
