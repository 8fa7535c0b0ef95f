// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/manifest.h"
#include "agent/containers/rkt/engine/merge.h"

/// Reads and writes image archives, within the limits of agent/containers/images/engine/limits.h.
namespace qd::appc {

struct Aci {
    Layer layer;
    QByteArray manifestText;
    ImageManifest manifest;
    QStringList warnings;
};

/// Validates an ACI, which may be compressed, or a directory with the same layout.
Result<Aci> readAci(const QString &path);
Result<Layer> readDockerLayer(const QString &path);
/// Copies an archive without its compression. Returns the image ID.
Result<QString> decompressAci(const QString &source, const QString &target);

enum class ImageFormat { Directory, Tar, Gzip };

/// Merges the layers into one image. A directory must exist and be empty, and is the process's
/// working directory during the call. It receives no device nodes.
Result<void> writeImage(
    const QList<Layer> &layers, const QByteArray &manifest, const QString &path,
    ImageFormat format);

} // namespace qd::appc
