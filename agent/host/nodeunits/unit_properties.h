// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/engine_bus.h"

namespace qd::nodeunits {

/// All properties of a unit by any of its names, or those of a template that say what it is made
/// of. code::notFound: it has no file, and nothing is left of it either (S49).
void readProperties(
    const std::shared_ptr<EngineBus> &engine, const QString &unit,
    const EngineBus::Properties &done);

/// A property as one line. A list has blanks between its parts, a structure is "{ a ; b }". Pure.
QString propertyLine(const QVariant &value);

} // namespace qd::nodeunits
