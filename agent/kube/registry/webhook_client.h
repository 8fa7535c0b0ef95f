// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/net/http/fetch.h"

namespace qd::kube::registry {

/// The server that a clientConfig, or the spec of an APIService, refers to. For a Service, that is
/// a random one of its ready endpoints.
Result<http::Exchange::Place> serverOf(const State &state, const QJsonObject &client);

/// Posts an AdmissionReview or a ConversionReview under a new UID, and produces its `response`.
Task<QJsonObject>
postReview(const State *state, QJsonObject client, QJsonObject review, qint64 timeoutSeconds);

} // namespace qd::kube::registry
