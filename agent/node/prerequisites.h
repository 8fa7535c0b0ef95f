// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"

namespace qd::node {

/// What the agent needs before it may open its state directory and that may be late at boot: a file
/// system or its address. The text completes "Waiting for", and is empty if nothing is missing.
/// A missing address that the node has never used is more likely a mistake, and gives an error.
Result<QString> missingPrerequisite(const Config &config);

} // namespace qd::node
