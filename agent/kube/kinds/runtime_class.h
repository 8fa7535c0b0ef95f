// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kinds {

/// On a pod with a RuntimeClass: the class's handler when the pod was created. No client can change
/// it.
inline constexpr QLatin1String kRuntimeHandlerAnnotation("quarterdeck/runtime-handler");

/// Gives a new pod the handler, overhead and placement of its class. Returns the warnings.
Result<QStringList> applyRuntimeClass(const State &state, QJsonObject &pod);
/// Empty for a pod without a class.
QJsonObject overheadOf(const QJsonObject &pod);

} // namespace qd::kube::kinds
