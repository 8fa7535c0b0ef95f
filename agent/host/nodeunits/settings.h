// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/setting_types.h"
#include "shared/base/result.h"

/// Lines of unit files as properties that an engine takes (systemd1-dbus.md A). Pure.
namespace qd::nodeunits {

/// "MemoryMax=200M" for a unit of that name's type. Errors: code::badInput with a sentence, also
/// for options that can only stand in a file.
Result<QList<Setting>> settingsOf(const QString &unit, const QString &line);
Result<QList<Setting>> settingsOf(const QString &unit, const QStringList &lines);

} // namespace qd::nodeunits
