// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::kube {

/// The field manager of all built-in components. Tools such as Argo CD are told by this name to
/// leave an autoscaler's replicas alone.
inline constexpr QLatin1String kControllerManager("kube-controller-manager");

} // namespace qd::kube
