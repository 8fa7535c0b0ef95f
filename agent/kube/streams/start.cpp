// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/start.h"

std::unique_ptr<qd::kube::PodAccess>
qd::kube::streams::start(const Context &, const control::FeatureContext &, LocalPods &)
{
    return nullptr;
}
