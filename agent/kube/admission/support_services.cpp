// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedInServices()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    constexpr const char *noBalancer = "the Service gets the nodes' addresses";
    constexpr const char *onlyIpv4 = "Services have only IPv4 addresses";
    return {
        {"loadBalancerIP", warn, noBalancer},
        {"healthCheckNodePort", warn, noBalancer},
        {"ports[].protocol", warn, "only TCP and UDP are forwarded", {"TCP", "UDP"}},
        {"ipFamilies[]", warn, onlyIpv4, {"IPv4"}},
        {"ipFamilyPolicy", warn, onlyIpv4, {"SingleStack", "PreferDualStack"}},
        {"trafficDistribution", warn, "connections are spread evenly over all endpoints"},
    };
}

} // namespace qd::kube::admission
