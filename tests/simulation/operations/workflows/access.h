// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/agent.h"

namespace qd::opsim {

/// Gives the features that start later an access::Service. It has a CA, and serves nothing.
void useAccess(Agent &agent);

} // namespace qd::opsim
