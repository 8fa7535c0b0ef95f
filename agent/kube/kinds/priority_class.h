// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kinds {

/// Gives a new pod the priority of its class, or of the default class. Returns the warnings.
QStringList applyPriority(const State &state, QJsonObject &pod);
/// By the preemptionPolicy of the pod and of its class.
bool mayPreempt(const State &state, const QJsonObject &pod);

} // namespace qd::kube::kinds
