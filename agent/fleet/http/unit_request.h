// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/unit.h"

#include <QByteArray>
#include <optional>

namespace qd::fleet::v1 {

/// The body of a PUT of a unit.
struct UnitRequest {
    QString name;                        ///< empty: that of the path
    std::optional<QByteArray> text;      ///< its options as a unit file; nothing: none were given
    std::optional<Unit::Target> desired; ///< nothing: not said
};

/// code::badInput names what cannot be read, a desired state that there is not among it: fleetd
/// stores such a one, and its unit cannot be read or repaired from then on.
Result<UnitRequest> readUnitRequest(const QByteArray &json);

/// "inactive", "loaded", "launched".
QString wordOf(Unit::Target target);

} // namespace qd::fleet::v1
