// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/start.h"

qd::control::Feature qd::kube::proxy::start(const Context &, const control::FeatureContext &)
{
    return nullptr;
}
