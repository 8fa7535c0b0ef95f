// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// A pin says which image a tag means for a pod. It is the digest of the image's configuration,
/// followed by a space and that of its manifest if the registry has told it.
namespace qd::kube {

inline constexpr const char *kImagePinsAnnotation = "quarterdeck/images";

/// Of a pod or its template, by the image's name.
inline QJsonObject imagePinsOf(const QJsonObject &pod)
{
    const QString text = annotationOf(pod, kImagePinsAnnotation);
    return text.isEmpty() ? QJsonObject() : parseJsonObject(text.toUtf8()).value_or(QJsonObject());
}

/// Set by a rollback, to restartStampOf() at that time. It makes the pins prevail over the policy
/// Always and over imports, until the next `rollout restart`.
inline constexpr const char *kImageHoldAnnotation = "quarterdeck/images-held";

inline QString restartStampOf(const QJsonObject &pod)
{
    const QString stamp = annotationOf(pod, "kubectl.kubernetes.io/restartedAt");
    return stamp.isEmpty() ? "never" : stamp;
}

inline bool holdsImages(const QJsonObject &pod)
{
    const QString held = annotationOf(pod, kImageHoldAnnotation);
    return !held.isEmpty() && (restartStampOf(pod) == held || restartStampOf(pod) == u"never");
}

/// The configurations differ between architectures.
inline bool isSameImage(const QString &pin, const QString &other)
{
    return pin.section(u' ', 0, 0) == other.section(u' ', 0, 0) ||
           pin.section(u' ', -1) == other.section(u' ', -1);
}

} // namespace qd::kube
