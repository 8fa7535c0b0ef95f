// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/engine/authorization.h"

/// Who may read a kubelet's pages, and which certificate it gets.
namespace qd::kube::server {

/// Fails with 403.
Result<void> checkKubeletAccess(
    const State &state, const User &user, const QString &nodeName, const QString &path);

/// The names in the certificate of a Node's kubelet port. A worker reports its own address, and
/// must not pass for an API server. So the address is left out if it is in `reserved`, in the
/// Service range, that of localhost or that of another Node.
QStringList kubeletHosts(const State &state, const Object &node, const QStringList &reserved);

} // namespace qd::kube::server
