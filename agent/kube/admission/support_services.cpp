// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedInServices()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    constexpr auto refuse = UnsupportedField::Verdict::Refuse;
    constexpr const char *noBalancer = "there is no load balancer; use the Service's node ports";
    constexpr const char *onlyIpv4 = "Services have only IPv4 addresses";
    return {
        {"type", warn, noBalancer, {"ClusterIP", "NodePort", "ExternalName"}},
        {"loadBalancerIP", warn, noBalancer},
        {"loadBalancerClass", warn, noBalancer},
        {"healthCheckNodePort", warn, noBalancer},
        {"loadBalancerSourceRanges", refuse, "node ports accept clients from any address"},
        {"ports[].protocol", warn, "only TCP and UDP are forwarded", {"TCP", "UDP"}},
        {"ipFamilies[]", warn, onlyIpv4, {"IPv4"}},
        {"ipFamilyPolicy", warn, onlyIpv4, {"SingleStack", "PreferDualStack"}},
        {"trafficDistribution", warn, "connections are spread evenly over all endpoints"},
    };
}

} // namespace qd::kube::admission
