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

/// The configurations differ between architectures.
inline bool isSameImage(const QString &pin, const QString &other)
{
    return pin.section(u' ', 0, 0) == other.section(u' ', 0, 0) ||
           pin.section(u' ', -1) == other.section(u' ', -1);
}

} // namespace qd::kube
