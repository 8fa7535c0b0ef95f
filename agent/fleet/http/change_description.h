// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/change.h"
#include "shared/net/http/message.h"

#include <optional>

namespace qd::fleet::v1 {

/// Describes a request for the audit log, without its status. Empty if the route changes nothing.
std::optional<http::Change> describeChange(const http::Request &request);

} // namespace qd::fleet::v1
