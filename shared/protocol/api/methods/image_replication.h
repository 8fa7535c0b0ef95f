// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/cluster_listing.h"

/// The calls by which agents distribute and remove images.
namespace qd::api {

/// An entry of the catalog of imported images.
struct ImportedImage {
    QString name;     ///< as Docker shows it, such as "busybox:latest"
    QString digest;   ///< of the configuration
    QString manifest; ///< its digest
    qint64 sizeBytes = 0;
    qint64 createdSeconds = 0; ///< since 1970; 0: unknown
    QD_FIELDS(name, digest, manifest, sizeBytes, createdSeconds)
    bool operator==(const ImportedImage &) const = default;
};

struct ImageFetch {
    QList<ImportedImage> images;
    QString source; ///< the machine ID of a node that has them
    QD_FIELDS(images, source)
};

struct ImageBlobRange {
    QString manifest;
    QString blob;
    qint64 offset = 0;
    QD_FIELDS(manifest, blob, offset)
};

struct ImageBlobChunk {
    QByteArray bytes; ///< empty at the end of the blob
    QD_FIELDS(bytes)
};

struct ImageNames {
    QStringList names;
    QD_FIELDS(names)
};

struct ImageDelete {
    QString name;
    QString runtime; ///< empty: both
    QString digest;  ///< of the native image that the name stood for, if any
    QD_FIELDS(name, runtime, digest)
};

struct ImageDeleted {
    QStringList keptRuntimes; ///< that still have the name
    QStringList warnings;
    QD_FIELDS(keptRuntimes, warnings)
};

inline constexpr Method<ImageFetch, void> kImageFetch{
    "image.fetch", Access::Node, "Copy images from the node that is importing them."};
inline constexpr Method<ImageBlobRange, ImageBlobChunk> kImageReadBlob{
    "image.readBlob", Access::Agent, "Read a part of an imported image.", Effect::Read};
inline constexpr Method<ImageNames, void> kImageSync{
    "image.sync", Access::Node, "Wait until imported images are available on this node."};
inline constexpr Method<ImageDelete, ImageDeleted> kImageDelete{
    "image.delete", Access::Node, "Remove an image from this node."};
inline constexpr Method<NoParameters, ImageNames> kImageCollect{
    "image.collect", Access::Node, "Remove this node's unused pulled images."};

} // namespace qd::api
