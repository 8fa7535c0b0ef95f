// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/native/native_runtime.h"
#include "agent/kube/core/context.h"

/// Logs that outlast their pods. The journal keeps them, and finds them by two fields.
///
/// Both fields start with the UID of the pod's namespace. A query gets that UID from the node and
/// not from the caller, so it never reaches another namespace, nor an earlier one of the same name.
namespace qd::kube::kubelet {

/// The journal fields for a run of this container; none unless it is the pod's first.
QStringList logFieldsOf(
    const State &objects, const nativeruntime::NativeRuntime &runtime, const QJsonObject &pod,
    const QString &container);

/// Serves pod.logNodes and pod.logs for as long as `owner` lives.
void serveWorkloadLogs(
    const Context &context, const control::FeatureContext &agent,
    nativeruntime::NativeRuntime &runtime, QObject *owner);

} // namespace qd::kube::kubelet
