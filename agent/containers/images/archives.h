// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/records.h"
#include "agent/containers/images/files.h"

/// Reads and writes tar archives, on a worker thread. Nothing here extracts an entry.
namespace qd::images {

struct ArchiveContents {
    QString transport; ///< skopeo's: "docker-archive" or "oci-archive"
    QList<ArchivedImage> images;
    qint64 sizeBytes = 0; ///< uncompressed
};

/// Checks an uploaded archive against the limits, and replaces a compressed one with its content.
Result<ArchiveContents> inspectArchive(const QString &path, const CancelFlag &cancelled);

/// An OCI layout whose digests, sizes and layers have been checked.
struct VerifiedImage {
    QString layout;
    QString manifest; ///< its digest
    QString digest;   ///< of the configuration
    qint64 sizeBytes = 0;
    qint64 diskBytes = 0; ///< needed to unpack it
    qint64 createdSeconds = 0;
    QList<LayerRecord> layers = {}; ///< empty if another node has checked them
};

/// The layers that are already checked and unpacked, by their position.
using SkippedLayers = QMap<qsizetype, LayerRecord>;

/// Checks the image that `skopeo copy` wrote to `directory`, and turns that into an OCI layout.
/// The compression ratio is relative to `sourceBytes` if the layers are larger than that.
/// A zstd layer is decompressed, because neither umoci nor Docker 20.10 reads one.
/// `streamBytes` have already been decompressed from skipped layers, and count against the limits.
Result<VerifiedImage> verifyCopiedImage(
    const QString &directory, qint64 sourceBytes, const CancelFlag &cancelled,
    const SkippedLayers &skipped = {}, qint64 streamBytes = 0);

/// Writes an uncompressed copy of a verified layer whose PAX global headers have no effect. Docker
/// ignores them, but umoci refuses them.
Result<Blob>
copyWithoutGlobalHeaders(const QString &layer, const QString &copy, const CancelFlag &cancelled);

/// Writes the image of an OCI layout in the format of `docker save`.
Result<void> writeDockerArchive(
    const QString &layout, const ImportedImage &image, const QString &path,
    const CancelFlag &cancelled);

} // namespace qd::images
