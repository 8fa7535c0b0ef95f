// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/call.h"

namespace qd::kube::server {

/// Fails if the request is a change from a qdctl or a console that is too old to make one. It
/// prevents accidents and is no access control: the client states its release in the User-Agent.
Task<> checkClientRelease(Cache &cache, CallPtr call, QStringList path);

} // namespace qd::kube::server
