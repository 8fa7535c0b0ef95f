// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/cloudconfig/validate.h"

namespace qd::cloudconfig {

/// The parts of a valid cloud-config that have no effect on a Quarterdeck node. Pure.
QList<Finding> ineffectiveParts(const YamlNode &root, bool isLocalNode);

} // namespace qd::cloudconfig
