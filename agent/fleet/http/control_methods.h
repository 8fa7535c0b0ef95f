// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/http/api.h"
#include "shared/net/rpc/methods.h"

namespace qd::fleet::v1 {

/// `fleet.read` and `fleet.write` of the control protocol: fleet's API for who has a certificate,
/// from anywhere. `api` must outlive the methods.
void addControlMethods(rpc::Methods &methods, Api &api);

} // namespace qd::fleet::v1
