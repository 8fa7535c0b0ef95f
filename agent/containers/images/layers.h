// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/archives.h"
#include "agent/containers/images/loose_layer.h"

/// Unpacks layers into the lower directories of an overlay.
namespace qd::images {

/// A digest for each layer that also covers the layers below it, because the result of unpacking
/// depends on them.
QStringList layerIds(const QStringList &diffIds);

struct ImageParts {
    QList<Blob> layers;
    QStringList diffIds;
    QByteArray configuration;
};

Result<ImageParts> readImageParts(const QString &layout, const QString &manifest);

struct LayerJob {
    QString scratch;    ///< its `layers` lists the layers below this one (see layer_stack.h)
    qsizetype position; ///< the number of those
    QString blobFile;
    Blob blob;
    QString diffId;
    QString name; ///< the result is `scratch`/`name`/fs
    bool isZstd = false;
};

/// umoci applies the layer to an overlay of those below it, so paths and whiteouts resolve as in a
/// complete root, and the overlay's upper directory receives the difference.
Task<> unpackLayer(const LayerJob *job);
/// The same result from a loose layer, or from its blob if it does not fit.
Task<> adoptLayer(LayerJob job, LooseLayer layer);
/// Deletes its files, and logs why the layer takes longer.
Task<> discardLooseLayer(const LooseLayer *layer, QString cause);
/// Gives a directory the owner and mode of another.
Result<void> copyOwnerAndMode(const QString &from, const QString &to);

} // namespace qd::images
