// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedInNodes()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const ownSubnet = "the overlay network assigns each node's subnet";
    return {{"podCIDR", warn, ownSubnet}, {"podCIDRs", warn, ownSubnet}};
}

} // namespace qd::kube::admission
