// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::session {

/// `name` with `defaultType` appended, unless it already ends in a unit type.
QString fullUnitName(const QString &name, const char *defaultType = "service");

} // namespace qd::session
