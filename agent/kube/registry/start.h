// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/cache.h"
#include "shared/base/clock.h"

namespace qd::kube::registry {

/// The API's writes, on the store. The arguments must outlive the result.
std::unique_ptr<Api> start(store::StoreClient &store, Cache &cache, const Clock &clock);

} // namespace qd::kube::registry
