// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {
namespace {

constexpr const char *kLeaseFields = R"(
@coordination
Lease kind: 1 metadata ObjectMeta; 2 spec LeaseSpec;
LeaseSpec: 1 holderIdentity *string; 2 leaseDurationSeconds *int32; 3 acquireTime *microtime;
  4 renewTime *microtime; 5 leaseTransitions *int32; 6 strategy *string; 7 preferredHolder *string;
)";

void validateLease(const admission::Field &lease, const QJsonObject &)
{
    if (const auto duration = lease["spec.leaseDurationSeconds"];
        duration.isPresent() && duration.number() <= 0)
        duration.invalid("must be greater than 0");
    lease["spec.leaseTransitions"].expectAtLeast(0);
    if (const auto strategy = lease["spec.strategy"]; strategy.isPresent())
        strategy.warn("ignored: there is no coordinated leader election");
}

[[maybe_unused]] const Kind kLease = define({
    .resource =
        {.kindName = "Lease",
         .group = "coordination.k8s.io",
         .plural = "leases",
         .traits = Resource::Namespaced},
    .fields = kLeaseFields,
    .validate = validateLease,
    .columns = "Name,Holder,Age",
    .cells =
        [](const Object &lease, const QString &age, qint64) {
            return QJsonArray{lease.key.name, stringAt(lease.json, "spec.holderIdentity"), age};
        },
});

} // namespace
} // namespace qd::kube::kinds
