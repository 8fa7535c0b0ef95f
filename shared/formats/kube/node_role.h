// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::kube {

/// On the Node of a voter, with the value "true".
inline constexpr const char *kControlPlaneLabel = "node-role.kubernetes.io/control-plane";

} // namespace qd::kube
