// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "agent/containers/rkt/common.h"
#include "agent/containers/rkt/engine/pod_plan.h"

/// The pod directories. A pod's state is the directory that it is in, and whether a process holds
/// an exclusive lock on it.
namespace qd::appc {

struct Pod {
    QString root; ///< DATA_DIRECTORY/pods
    QString phase;
    QString uuid;
    bool isLocked = false;
    PodRecord record; ///< without apps until the pod has been prepared

    QString path() const { return root + u'/' + phase + u'/' + uuid; }
    QString appPath(const AppRecord &app) const { return path() + "/apps/" + app.name; }
    /// As `rkt list` prints it.
    QString state() const;
    bool isRunning() const { return phase == u"run" && isLocked; }
    /// "default:ip4=ADDRESS" while it runs on the bridge; otherwise empty.
    QString networks() const;
    /// Where runc's state and the bundles are.
    nativeruntime::Layout runtimeLayout() const;
    nativeruntime::Layout networkLayout() const;
    QStringList runc() const;

    Result<void> save() const;
    /// Error code::notFound: another process has moved it.
    Result<void> moveTo(const QString &newPhase);
    /// Error code::conflict: another process holds the lock.
    Result<FileDescriptor> lock() const;
};

/// The oldest first. Appends the records that cannot be read to `warnings`.
QList<Pod> listPods(const QString &dataDirectory, QStringList *warnings = nullptr);
Result<Pod> findPod(const QString &dataDirectory, const QString &prefix);

/// Frees the cgroups, address, ports and registration of a pod whose stage1 did not.
Result<void> releaseEndedPod(Pod &pod);
/// Fails if the pod is locked.
Result<void> deletePod(Pod &pod);

} // namespace qd::appc
