// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/native_runtime.h"
#include "agent/kube/kubelet/engine/pod_machine.h"

namespace qd::kube::kubelet {

inline constexpr qsizetype kMaxProbeOutputBytes = 1024;

struct HandlerSetup {
    QString podIp;
    /// See nativeruntime::PodMember. An upgrade must not make a running container's probe fail.
    bool hasFullProbes = true;
    /// Reports a doubtful success.
    std::function<void(const QString &)> warn;
    QStringList environment = {}; ///< of the running container
    QString hooks = {};           ///< see composepod::kHooksVariable
    bool requiresNonRoot = false;
};

/// Runs a probe or a lifecycle hook. Error code::unknownOutcome: it could not be run.
Task<> runHandler(nativeruntime::NativeRuntime *runtime, Action action, HandlerSetup setup);

struct CollectedOutput {
    QByteArray tail;
    int exitCode = 0;
};

/// Waits for the end of the output. Error: code::deadline after `seconds`, unless that is 0.
Task<CollectedOutput> collectOutput(
    std::unique_ptr<containers::Attachment> attachment, qsizetype maxBytes, qint64 seconds);

} // namespace qd::kube::kubelet
