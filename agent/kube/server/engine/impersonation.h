// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/authorization.h"

namespace qd::kube::server {

inline constexpr qsizetype kMaxImpersonationHeaders = 64;

struct Impersonation {
    User user;
    QList<rbac::Action> required; ///< of the caller
};

/// Reads the Impersonate-* headers; empty if there are none. Fails with 400.
Result<std::optional<Impersonation>>
parseImpersonation(const std::vector<std::pair<QByteArray, QByteArray>> &headers);

} // namespace qd::kube::server
