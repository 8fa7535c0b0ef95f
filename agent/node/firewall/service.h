// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::firewall {

/// Keeps the chain QD-INPUT current. Null on a node without a network of its own.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::firewall
