// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

/// What the Compose converter, the controllers and the kubelet agree on about a service's pods.
namespace qd::kube::composepod {

/// "on-failure" or "always". On a Deployment, and not in its template, so that setting it replaces
/// no pod. The controllers copy it to the pods.
inline constexpr const char *kRestart = "quarterdeck/restart";
/// On a ReplicaSet and its Deployment: how many replicas have ended and are not replaced.
inline constexpr const char *kSucceeded = "quarterdeck/succeeded";
/// A pod's condition: it has data on its node that is not yet in a claim, or tied to one.
inline constexpr const char *kNeedsClaim = "quarterdeck/NeedsClaim";
/// The pod's volume for the claim that the controllers then add.
inline constexpr const char *kOwnVolume = "0-own";

/// Of a pod or its template; empty if it is not from Compose.
inline QString serviceOf(const QJsonObject &pod)
{
    if (annotationOf(pod, "quarterdeck/keep-image-volumes") != u"true")
        return {};
    return objectAt(pod, "metadata.labels").value(u"app.kubernetes.io/component").toString();
}

/// Followed by a number for each replica. The converter's claims have no dot in their names.
inline QString ownClaimPrefix(const QJsonObject &pod)
{
    return serviceOf(pod) + ".volumes-";
}

inline bool endsOnSuccess(const QJsonObject &object)
{
    return annotationOf(object, kRestart) == u"on-failure";
}

/// Empty if the pod has none.
inline QJsonObject ownVolumeOf(const QJsonObject &pod)
{
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (stringAt(volume, "name") == QLatin1String(kOwnVolume) &&
            volume.contains(u"persistentVolumeClaim"))
            return volume;
    }
    return {};
}

/// Whether every node has this path, as part of its system.
inline bool isSystemPath(const QString &path)
{
    return matchesWhole(
        path, "/|/(dev|proc|sys|run|var/run|lib/modules|usr/share/zoneinfo|etc/ssl/certs)(/.*)?|"
              "/etc/(localtime|timezone|passwd|group|hosts|hostname|machine-id|os-release)");
}

/// The paths on the node that hold the pod's data.
inline QStringList nodeDataOf(const QJsonObject &pod)
{
    QStringList paths;
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (const QString path = stringAt(volume, "hostPath.path");
            !path.isEmpty() && !isSystemPath(path))
            paths += path;
    }
    return paths;
}

} // namespace qd::kube::composepod
