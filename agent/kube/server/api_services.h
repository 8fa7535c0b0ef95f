// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "shared/net/http/fetch.h"
#include "shared/net/security/authority.h"

namespace qd::kube::server {

/// With the client certificate that makes the server believe the X-Remote headers.
Result<http::Exchange::Place> extensionServerOf(
    const State &state, const Object &apiService, const security::Authority &authority);

bool concernsApiServices(const State &state, const Change &change);
/// Publishes that certificate's CA, and sets the conditions Available.
Task<> checkApiServices(Context context, Result<security::Authority> authority);

} // namespace qd::kube::server
