// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kinds {

extern const Kind kAdmissionPolicy;
extern const Kind kAdmissionPolicyBinding;

/// The served kind that a policy's spec.paramKind names.
std::optional<Kind> paramKindOf(const State &state, const QJsonObject &policy);

} // namespace qd::kube::kinds
