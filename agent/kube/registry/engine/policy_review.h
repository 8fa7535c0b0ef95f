// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/registry/engine/review_scope.h"

/// Which ValidatingAdmissionPolicies a request concerns, and their verdict. Pure.
namespace qd::kube::registry {

struct BoundPolicy {
    ObjectPtr policy;
    ObjectPtr binding;
    QString version; ///< of the kind, in which the policy sees objects
};

struct PolicyVerdict {
    Result<void> admitted;
    QStringList warnings;
    QStringList auditLines;
};

/// Those whose rules match, by the names of the policy and the binding.
QList<BoundPolicy> policiesFor(const State &state, const Review &review);
/// By the namespace and object selectors of both.
bool selectsObject(const State &state, const BoundPolicy &bound, const Review &review);

/// Empty if the policy runs once without parameters. An error is one of the configuration.
Result<std::optional<std::vector<ObjectPtr>>>
paramsFor(const State &state, const BoundPolicy &bound, const Key &key);

/// Evaluates the policy for each value of `params`. If that is an error, failurePolicy applies.
void applyPolicy(
    const BoundPolicy &bound, const Key &key, const Result<QJsonArray> &params, ReviewScope &scope,
    PolicyVerdict &verdict);

} // namespace qd::kube::registry
