// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/compose_options.h"

/// The settings of a Compose service that the kubelet applies when it starts or stops a container.
namespace qd::kube::composepod {

/// A ConfigMap that does not exist. A pod with anything from this file refers to it, so that it
/// does not start on a node that would ignore the setting.
inline constexpr const char *kSettingsGuard = "setting-needs-a-newer-quarterdeck-node";

// Keys of kOptions.

/// A list of paths that are kept like a VOLUME of the image.
inline constexpr const char *kAnonymousVolumes = "anonymousVolumes";
/// True if another service mounts those volumes and the image's.
inline constexpr const char *kLendsVolumes = "lendsVolumes";
/// A list of objects with `service` and `readOnly`. The first prevails.
inline constexpr const char *kVolumesFrom = "volumesFrom";
/// A list of hostPath volumes whose path is never created.
inline constexpr const char *kExistingPaths = "existingPaths";
/// A list of hostPath volumes whose mounts propagate to the node. Kubernetes allows that only for a
/// privileged container. Pod security allows a hostPath volume only where it also allows that.
inline constexpr const char *kSharedMounts = "sharedMounts";
/// A list of names from the image's /etc/group.
inline constexpr const char *kGroupNames = "groupNames";
/// True for a privileged container, in which Kubernetes has no field for it.
inline constexpr const char *kNoNewPrivileges = "noNewPrivileges";
/// The time between the stop signal and SIGKILL, if the pod's grace period also covers hooks.
inline constexpr const char *kStopSeconds = "stopSeconds";
inline constexpr const char *kRuntimeOptions[] = {kAnonymousVolumes, kLendsVolumes, kVolumesFrom,
                                                  kExistingPaths,    kSharedMounts, kGroupNames,
                                                  kNoNewPrivileges,  kStopSeconds};

/// Followed by a service's name: the pod's volume for that service's own claim.
inline constexpr const char *kLenderVolumePrefix = "0-from-";

/// On a pod: a seccomp profile in Docker's format. It applies only to a container that would have
/// no filter, so pod security judges it as Unconfined.
inline constexpr const char *kSeccompProfile = "quarterdeck/seccomp-profile";

/// A variable with a JSON object: `postStart` and `preStop` are lists of objects with `command`,
/// `user`, `directory` and `environment`. The kubelet removes it from the container's environment.
inline constexpr const char *kHooksVariable = "QUARTERDECK_HOOKS";
/// The command of a lifecycle handler that stands for those hooks.
inline constexpr const char *kHooksCommand = "/.quarterdeck-hooks";

/// The own claims of the services in its `volumes_from`.
inline QStringList borrowedClaimsOf(const QJsonObject &pod)
{
    QStringList names;
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (stringAt(volume, "name").startsWith(QLatin1String(kLenderVolumePrefix)))
            names += stringAt(volume, "persistentVolumeClaim.claimName");
    }
    return names;
}

/// The own claims of services that the pod or template writes, although no mount shows that. Only a
/// pod shows the claim for an image's VOLUME.
inline QStringList writtenOwnClaimsOf(const QJsonObject &pod)
{
    const QJsonObject options = optionsOf(pod);
    QStringList names;
    if (const QJsonObject own = ownVolumeOf(pod); !own.isEmpty())
        names += stringAt(own, "persistentVolumeClaim.claimName");
    else if (options.contains(kAnonymousVolumes))
        names += ownClaimPrefix(pod) + u'0';
    for (const QJsonObject &lender : objectsAt(options, kVolumesFrom)) {
        if (!boolAt(lender, "readOnly"))
            names += stringAt(lender, "service") + ".volumes-0";
    }
    return names;
}

/// How long the container may take after its stop signal.
inline qint64 stopSecondsOf(const QJsonObject &pod, qint64 graceSeconds)
{
    return std::clamp<qint64>(
        integerAt(optionsOf(pod), kStopSeconds, graceSeconds), 0,
        std::max<qint64>(graceSeconds, 0));
}

} // namespace qd::kube::composepod
