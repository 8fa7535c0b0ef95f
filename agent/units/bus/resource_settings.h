// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/bus/wire_types.h"
#include "agent/units/engine/resources.h"

#include <optional>

/// Properties of resource control that a caller sets, as lines of a unit file. Pure.
namespace qd::units::bus {

struct SettingLine {
    QString option;
    QString value;

    bool operator==(const SettingLine &) const = default;
};

/// The lines of one property; nothing when it is none of resource control, or has a value of
/// another type. "MemoryMaxScale" and its like are shares, of 2^32 - 1.
std::optional<QList<SettingLine>> resourceLines(const Setting &setting);

/// The present entries of an option to which a property adds; nothing for any other option.
std::optional<QStringList> entriesOf(const ResourceSettings &resources, const QString &option);

/// Whether a property may be set while the unit runs.
bool isLive(const QString &property);

} // namespace qd::units::bus
