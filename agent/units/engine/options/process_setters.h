// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/options/setter_kinds.h"

namespace qd::units {

/// Options that say what a process is to the kernel, what it reads, and which secrets it gets, in a
/// section that has processes ("Service/").
void addProcessSetters(setters::Setters &all, const QString &section);

/// "x86": what Personality= calls it.
QString personalityWord(quint64 personality);

/// DynamicUser=: a user that has no entry anywhere leaves nothing behind (systemd.exec(5)). Called
/// when all options are read.
void finishDynamicUser(ExecSettings &exec, const QString &unit);

} // namespace qd::units
