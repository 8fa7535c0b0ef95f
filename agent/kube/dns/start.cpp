// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/start.h"

qd::control::Feature qd::kube::dns::start(const Context &, const control::FeatureContext &)
{
    return nullptr;
}
