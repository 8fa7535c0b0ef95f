// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/cache.h"
#include "shared/base/clock.h"

namespace qd::kube::registry {

/// The write that saves an object before a client or a controller changes it to `next`, if one is
/// needed.
using SaveObject = std::optional<store::WriteRequest> (*)(
    const State &state, const Object &current, const QJsonObject &next, qint64 nowMs);

/// May refuse a user's otherwise valid write of a Service.
using CheckService = std::function<Task<>(Key key, QJsonObject next)>;

/// The API's writes, on the store. The arguments must outlive the result. Api::activate() runs
/// `prepare` before it creates any object.
std::unique_ptr<Api> start(
    store::StoreClient &store, Cache &cache, const Clock &clock,
    std::function<Task<>()> prepare = {}, SaveObject save = nullptr,
    CheckService checkService = {});

} // namespace qd::kube::registry
