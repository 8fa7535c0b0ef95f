// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/record.h"
#include "shared/base/shutdown.h"
#include "shared/formats/kube/compose_runtime.h"

namespace qd::kube::kubelet {

/// Sets how a container stops when the node shuts down. The agent has ended by then, so the
/// container's unit must know this from its start.
inline nativeruntime::PodMember
withNodeStop(nativeruntime::PodMember member, const QJsonObject &pod)
{
    const qint64 seconds = composepod::stopSecondsOf(
        pod, integerAt(pod, "spec.terminationGracePeriodSeconds", member.stopSeconds));
    member.stopSeconds = int(std::clamp<qint64>(seconds, 1, nodestop::kMaxGraceSeconds));
    member.stopLevel =
        std::clamp(annotationOf(pod, nodestop::kLevelAnnotation).toInt(), 0, nodestop::kMaxLevel);
    for (const QJsonObject &init : objectsAt(pod, "spec.initContainers")) {
        if (stringAt(init, "name") == member.container &&
            stringAt(init, "restartPolicy") == u"Always")
            member.stopLevel = nodestop::kSidecarLevel;
    }
    return member;
}

/// For the holder of a shared PID namespace, which ignores the stop signal.
inline nativeruntime::PodMember stoppedLast(nativeruntime::PodMember member)
{
    member.stopSeconds = 0;
    member.stopLevel = nodestop::kPauseLevel;
    return member;
}

} // namespace qd::kube::kubelet
