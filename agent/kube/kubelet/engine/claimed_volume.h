// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kubelet {

struct NfsExport {
    QString server;
    QString path;
    bool readOnly = false;
    QStringList options;
};

/// The arguments of mount.nfs. It refuses text that the program could take for something else.
Result<QStringList> nfsMountArguments(const NfsExport &source, const QString &target);

/// What is behind a pod's claim or its `nfs` volume: a directory on this node, or an export.
struct ClaimedVolume {
    QString path;
    QString type;                      ///< as that of a hostPath
    bool isNew = false;                ///< it may be created, with the permissions of an emptyDir
    std::optional<NfsExport> nfs = {}; ///< replaces the other fields
    bool isCsi = false;                ///< likewise; CsiVolumes mounts it
    bool takesFsGroup = false;
};
/// By the name of the pod's volume.
using ClaimedVolumes = QMap<QString, ClaimedVolume>;

inline QString managedVolumePath(const QString &stateDirectory, const QString &volumeName)
{
    return stateDirectory + "/kube/volumes/" + volumeName;
}

/// Where an image is mounted. It exists as long as DRBD uses the image, also on the peer.
inline QString mountPointOf(const QString &stateDirectory, const QString &directoryName)
{
    return managedVolumePath(stateDirectory, ".mounted/" + directoryName);
}

/// The directory with the files of a copy. That of an image exists only while it is mounted.
QString dataPathOf(const QString &stateDirectory, const QString &volume, const QString &copyId);
/// The same for a managed volume's current copy.
QString currentVolumePath(const QString &stateDirectory, const Object &volume);
/// Whether this machine may create that directory. An empty one must not stand in for data that is
/// lost, or on another machine.
bool isNewVolume(const Object &volume, const QString &machineId);

/// Fails with code::notFound while a claim is not bound.
Result<ClaimedVolumes>
resolveClaims(const State &state, const QJsonObject &pod, const QString &stateDirectory);

} // namespace qd::kube::kubelet
