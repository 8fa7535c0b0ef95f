// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/policy_review.h"

namespace qd::kube::registry {

/// Fails if a ValidatingAdmissionPolicy denies the request. Adds the warnings to the review, and
/// logs what is to be audited. It waits only for conversion webhooks.
Task<> runPolicies(const State *state, cel::Session *session, Review *review);

/// With its objects in another version of their kind, and without warnings.
Task<Review> convertReview(const State *state, Review review, QString version);

} // namespace qd::kube::registry
