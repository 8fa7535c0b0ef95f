// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedByScheduler()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const noPriority = "pods have no priority and are never preempted";
    const char *const spreadOnly = "the scheduler only spreads a workload's replicas over nodes";
    return {
        {"priorityClassName", warn, noPriority},
        {"priority", warn, noPriority, {0}},
        {"overhead", warn, "only the containers' requests are reserved"},
        {"affinity.podAffinity", warn, spreadOnly},
        {"affinity.podAntiAffinity", warn, spreadOnly},
        {"topologySpreadConstraints", warn, spreadOnly},
    };
}

UnsupportedFields unsupportedInNodes()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const ownSubnet = "the overlay network assigns each node's subnet";
    return {{"podCIDR", warn, ownSubnet}, {"podCIDRs", warn, ownSubnet}};
}

} // namespace qd::kube::admission
