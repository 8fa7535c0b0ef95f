// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/start.h"

std::unique_ptr<qd::kube::LocalPods> qd::kube::kubelet::start(
    const Context &, const control::FeatureContext &, nativeruntime::NativeRuntime &,
    images::ImageService &)
{
    return nullptr;
}
