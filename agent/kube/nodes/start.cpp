// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/start.h"

qd::control::Feature qd::kube::nodes::start(
    const Context &, const control::FeatureContext &, Leadership &, fleet::Service &)
{
    return nullptr;
}

std::unique_ptr<qd::kube::Leadership>
qd::kube::nodes::startLeadership(const Context &, fleet::Service &)
{
    struct Never : Leadership {
        bool isLeader() const override { return false; }
    };
    return std::make_unique<Never>();
}
