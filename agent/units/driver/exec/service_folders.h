// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/driver.h"

namespace qd::units {

/// Makes the folders that a service has for itself, its user's own. 0, else the exit status that
/// stands for the kind that could not be made. `dynamicUser`: who that is with DynamicUser=.
int makeOwnFolders(const ExecSettings &exec, const std::optional<UserInfo> &dynamicUser = {});

} // namespace qd::units
