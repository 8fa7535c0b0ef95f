// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::kube {

/// On a pod: seconds that extend its grace period, which the spec of a running pod cannot. It never
/// shortens it, so one that an interrupted command has left does no harm.
inline constexpr const char *kStopTimeoutAnnotation = "quarterdeck/stop-timeout";

} // namespace qd::kube
