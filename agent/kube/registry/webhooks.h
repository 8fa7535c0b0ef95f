// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/admission_review.h"

namespace qd::kube::registry {

using DecideWrite = std::function<Result<Decision>(const Inputs &)>;

bool hasWebhooks(const State &state, const Review &review);
/// Calls the mutating webhooks, decides the write, and calls the validating ones. The result's
/// object is the value for Inputs::mutated.
Task<Review> runWebhooks(Inputs in, DecideWrite decide, Review review);

} // namespace qd::kube::registry
