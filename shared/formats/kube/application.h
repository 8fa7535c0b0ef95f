// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

/// What clients and agents agree on about applications.
namespace qd::applications {

/// "true" on a workload whose tags the leader checks regularly.
inline constexpr const char *kWatchAnnotation = "app.quarterdeck/watch-images";
/// The last check, in JSON: the `items` of app.images, and the `template` that they apply to.
inline constexpr const char *kImagesAnnotation = "app.quarterdeck/latest-images";
/// The `file` of an automation that follows Git. Its arguments are the namespace, name and path.
/// The second line of its script is the token of its author, if that is a confined user.
inline constexpr QLatin1String kFollowerFile("(follow Git)");

/// The ConfigMap in which the follower records its last commit. Deleting it ends the following.
inline QString gitStateName(const QString &application)
{
    return "quarterdeck." + application + ".git";
}

inline std::string templatePathOf(const QJsonObject &workload)
{
    const bool isCron = kube::stringAt(workload, "kind") == u"CronJob";
    return isCron ? "spec.jobTemplate.spec.template" : "spec.template";
}

inline QJsonObject podTemplateOf(const QJsonObject &workload)
{
    return kube::objectAt(workload, templatePathOf(workload));
}

inline QString templateHashOf(const QJsonObject &workload)
{
    return sha256Hex(kube::toCompactJson(podTemplateOf(workload))).left(12);
}

inline bool isNewer(const QJsonObject &item)
{
    const QString current = item["current"].toString();
    return !current.isEmpty() && !item["latest"].toString().isEmpty() && item["latest"] != current;
}

/// Empty if the pods have changed since the last check.
inline QList<QJsonObject> checkedImagesOf(const QJsonObject &workload)
{
    const auto check =
        kube::parseJsonObject(kube::annotationOf(workload, kImagesAnnotation).toUtf8());
    const bool applies = check && kube::stringAt(*check, "template") == templateHashOf(workload);
    return applies ? kube::objectsAt(*check, "items") : QList<QJsonObject>();
}

/// The first tag that has moved; empty if none has.
inline QString newerImageOf(const QJsonObject &workload)
{
    for (const QJsonObject &item : checkedImagesOf(workload)) {
        if (isNewer(item))
            return item["image"].toString();
    }
    return {};
}

} // namespace qd::applications
