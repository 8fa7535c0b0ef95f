// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::kube {

/// The field manager of all built-in components. Users configure tools such as Argo CD with this
/// name, so that they leave an autoscaler's replicas alone.
inline constexpr QLatin1String kControllerManager("kube-controller-manager");

} // namespace qd::kube
