// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

namespace qd::kube::kinds {

extern const Kind kSigningRequest;

/// When a CertificateSigningRequest is deleted, in milliseconds since 1970: an hour after it was
/// denied, failed, or approved and issued, and otherwise a day after its creation or approval.
qint64 expiryOfSigningRequest(const QJsonObject &request);

} // namespace qd::kube::kinds
