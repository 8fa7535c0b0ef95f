// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube {

/// Those of its published ports that avoid the restrictions of a route.
QStringList portsToClose(const State &state, const QJsonObject &service);
/// The Service with the current value of kClosedPortsAnnotation. No port closes before the
/// migration, because the upgrade's check asks about each.
QJsonObject withClosedPorts(const State &state, QJsonObject service);

} // namespace qd::kube
