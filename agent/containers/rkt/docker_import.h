// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/reference.h"
#include "agent/containers/rkt/aci_archive.h"
#include "agent/containers/rkt/common.h"

/// Converts Docker images to ACIs. skopeo reads registries and archives.
namespace qd::appc {

struct DockerImage {
    images::Reference reference;
    QJsonObject configuration;
    QList<Layer> layers; ///< their files are in `scratch`
    Scratch scratch;
};

/// `source` is docker://NAME or a file from `docker save`, in which `selected` may name an image.
Result<DockerImage> loadDockerImage(
    const Settings &settings, const QString &source, const QString &selected,
    const QString &scratchParent);
/// The manifest of the whole image.
ImageManifest convertManifest(const DockerImage &image);

} // namespace qd::appc
