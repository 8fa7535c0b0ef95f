// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/engine/template_values.h"

namespace qd::balancer {

/// Values by absolute key. Directories have no entry.
using KeyValues = QMap<QString, QString>;

/// confd's template functions, except those that look at the machine.
TemplateFunctions confdFunctions(const KeyValues &store);

} // namespace qd::balancer
