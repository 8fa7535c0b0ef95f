// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

namespace qd::kube::kinds {

extern const Kind kSigningRequest;

/// When a request is deleted, in milliseconds since 1970: a day after its creation or latest
/// condition.
qint64 expiryOfSigningRequest(const QJsonObject &request);

} // namespace qd::kube::kinds
