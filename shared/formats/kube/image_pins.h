// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// A pin says which image a tag means for a pod. It is the digest of the image's configuration,
/// followed by a space and that of its manifest if the registry has told it. A pod with a pin runs
/// that image or waits, so only a deployment changes an image.
namespace qd::kube {

inline constexpr const char *kImagePinsAnnotation = "quarterdeck/images";

/// Of a pod or its template, by the image's name.
inline QJsonObject imagePinsOf(const QJsonObject &pod)
{
    const QString text = annotationOf(pod, kImagePinsAnnotation);
    return text.isEmpty() ? QJsonObject() : parseJsonObject(text.toUtf8()).value_or(QJsonObject());
}

/// Set by a rollback, to restartStampOf() at that time. Without it, a node of release 0.5 prefers
/// the policy Always and imports to the pins.
inline constexpr const char *kImageHoldAnnotation = "quarterdeck/images-held";

inline QString restartStampOf(const QJsonObject &pod)
{
    const QString stamp = annotationOf(pod, "kubectl.kubernetes.io/restartedAt");
    return stamp.isEmpty() ? "never" : stamp;
}

/// The configurations differ between architectures.
inline bool isSameImage(const QString &pin, const QString &other)
{
    return pin.section(u' ', 0, 0) == other.section(u' ', 0, 0) ||
           pin.section(u' ', -1) == other.section(u' ', -1);
}

} // namespace qd::kube
