// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/fetcher.h"
#include "agent/containers/rkt/pods.h"

namespace qd::appc {

inline const QString kStage1Name = QStringLiteral("quarterdeck/stage1-runc");

/// An image on the command line, with the options that follow it.
struct AppRequest {
    QString image;
    QString signature;
    QString name;
    QString exec;
    QStringList arguments;
    QList<AppMount> mounts;
};

struct PodRequest {
    /// Its apps, if it has any, come from --pod-manifest; `apps` is then empty.
    PodManifest manifest{"PodManifest", kSpecVersion};
    QList<AppRequest> apps;
    NameValues inheritedEnvironment;
    NameValues environment;
    StorePolicy policy = StorePolicy::StoreFirst;
    bool usesOverlay = true;
};

struct LockedPod {
    Pod pod;
    FileDescriptor lock;
};

/// Creates a pod, fetches its images and renders them. The pod is left in the phase "prepare".
Result<LockedPod> preparePod(const Settings &settings, PodRequest request);

} // namespace qd::appc
