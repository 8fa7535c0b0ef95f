// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/native_runtime.h"
#include "agent/kube/core/context.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/token_source.h"

namespace qd::kube::kubelet {

/// Has CSI drivers stage, publish and expand the volumes of this node's pods. It does nothing
/// until there is a CSIDriver, or a pod that is a driver or needs one.
class CsiVolumes {
public:
    static std::shared_ptr<CsiVolumes>
    create(const Context &context, nativeruntime::NativeRuntime &runtime, TokenSource tokens);
    virtual ~CsiVolumes() = default;

    /// Takes over the pod's stored records. While `owner` lives, `retry` is called when a failed
    /// setUp() or tearDown() may succeed.
    virtual void adopt(const QJsonObject &pod, QObject *owner, std::function<void()> retry) = 0;
    /// Call it after createVolumes(). It gives up between calls once `isCancelled` returns true.
    virtual Task<>
    setUp(QJsonObject pod, ClaimedVolumes claims, std::function<bool()> isCancelled) = 0;
    /// Call it after removeVolumes(). It needs no API object of the pod or its volumes.
    virtual Task<> tearDown(QString uid) = 0;
};

} // namespace qd::kube::kubelet
