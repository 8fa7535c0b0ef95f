// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::kube {

/// A switch as in agent/kube/core/cluster_switches.h, which only clients read: Compose projects get
/// Docker's defaults, and not those of 0.2. It also marks the Services and claims of such projects.
inline constexpr QLatin1String kDockerDefaultsSwitch("quarterdeck/docker-defaults");

} // namespace qd::kube
