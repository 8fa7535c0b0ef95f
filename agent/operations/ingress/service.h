// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/core/feature.h"
#include "shared/protocol/deployment/routes.h"

namespace qd::ingress {

/// Starts the ingress and its certificates.
operations::FeaturePtr start(const operations::Context &context);

/// What keeps these routes from being in effect. Only a voter knows.
Task<deploy::RouteFaults> routeFaultsOf(const operations::Features *all, deploy::RouteQuery query);

} // namespace qd::ingress
