// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/async/task.h"
#include "shared/net/security/authority.h"

namespace qd::kube::server {

/// Sends a GET to the server of an APIService, as the autoscalers' service account. The response
/// must be a JSON object of at most 4 MiB, and arrive within 5 s.
Task<QJsonObject> readMetricsApi(
    const State *state, Result<security::Authority> authority, ObjectPtr apiService,
    QByteArray target);

} // namespace qd::kube::server
