// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

namespace qd::nodeunits {

/// Serves nodeunit.* and the collections of this node's units.
control::Feature startUnitMethods(const control::FeatureContext &context);
/// Serves node.shell.
control::Feature startShellMethod(const control::FeatureContext &context);

} // namespace qd::nodeunits
