// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedByScheduler()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const allNamespaces = "the term applies to all namespaces";
    return {
        {"overhead", warn, "only the containers' requests are reserved"},
        {"affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].namespaceSelector",
         warn, allNamespaces},
        {"affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm."
         "namespaceSelector",
         warn, allNamespaces},
        {"affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[]."
         "namespaceSelector",
         warn, allNamespaces},
        {"affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[]."
         "podAffinityTerm.namespaceSelector",
         warn, allNamespaces},
    };
}

UnsupportedFields unsupportedInNodes()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const ownSubnet = "the overlay network assigns each node's subnet";
    return {{"podCIDR", warn, ownSubnet}, {"podCIDRs", warn, ownSubnet}};
}

} // namespace qd::kube::admission
