// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/change.h"
#include "shared/net/http/message.h"

#include <optional>

/// Describes requests to the etcd API for the audit log. The status is left unset.
namespace qd::etcd {

/// For a write to a protected key. If authentication is enabled, the caller includes the user name
/// that the request presents; status 401 or 403 means that it was not accepted.
http::Change describeKeyChange(const http::Request &request, const QString &key, bool authEnabled);

/// For a request outside /v2/keys, with its decoded path. Empty if the route changes nothing.
std::optional<http::Change>
describeRouteChange(const http::Request &request, QByteArrayView path, bool authEnabled);

} // namespace qd::etcd
