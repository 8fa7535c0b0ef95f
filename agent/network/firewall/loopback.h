// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::network {

/// A container's published port turns on route_localnet for its bridge. These rules keep containers
/// away from the node's loopback addresses, and the node's neighbours away from a port that is
/// published only there. Blocks.
Result<void> guardLoopback(const QByteArray &bridge);

} // namespace qd::network
