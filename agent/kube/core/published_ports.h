// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

namespace qd::kube {

inline bool publishesNoPorts(const ObjectPtr &node)
{
    return node && node->labels.contains("node.kubernetes.io/exclude-from-external-load-balancers");
}

} // namespace qd::kube
