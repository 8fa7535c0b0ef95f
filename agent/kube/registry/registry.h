// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/cache.h"
#include "shared/base/clock.h"

namespace qd::kube::registry {

/// The API's writes, on the store. The arguments must outlive the result. Api::activate() runs
/// `prepare` before it creates any object.
std::unique_ptr<Api> start(
    store::StoreClient &store, Cache &cache, const Clock &clock,
    std::function<Task<>()> prepare = {});

} // namespace qd::kube::registry
