// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/admission_review.h"

namespace qd::kube::registry {

using DecideWrite = std::function<Result<Decision>(const Inputs &)>;

/// Whether a webhook or a policy has a rule for it.
bool needsReview(const State &state, const Review &review);
/// Calls the mutating webhooks, decides the write, and runs the policies and the validating
/// webhooks. The result's object is the value for Inputs::mutated.
Task<Review> runWebhooks(Inputs in, DecideWrite decide, Review review);
/// For a review with a `subresource`, which webhooks cannot patch. Produces the warnings.
Task<QStringList> reviewAction(const State *state, Review review);

} // namespace qd::kube::registry
