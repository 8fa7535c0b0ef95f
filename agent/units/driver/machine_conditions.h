// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QString>

namespace qd::units {

using ConditionTest = bool (*)(const QString &parameter);

/// The conditions that ask for what the machine is, and how busy, by their names: "OSRelease". What
/// cannot be read as systemd.unit(5) has it does not hold.
const QHash<QString, ConditionTest> &machineConditions();

/// Whether /proc and /sys below `root` are those of a hypervisor's guest.
bool isVirtualMachine(const QString &root);

} // namespace qd::units
