// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/json_text.h"
#include "shared/protocol/api/methods/image_replication.h"

#include <QSet>

/// The stored formats. Each is JSON with a `version`; an empty input is the empty record.
namespace qd::images {

using api::ImportedImage;

inline constexpr int kRecordVersion = 1;

/// The imported images of the cluster.
struct CatalogRecord {
    int version = kRecordVersion;
    QList<ImportedImage> images;
    /// Earlier images of those names, which workloads were deployed with. Every node keeps them
    /// too.
    QList<ImportedImage> replaced = {};
    QD_FIELDS(version, images, replaced)

    std::optional<ImportedImage> find(const QString &name) const;
    /// The entry with the same name moves to `replaced`.
    void put(const ImportedImage &image);
    /// Drops the replaced images whose digests are not among these.
    void keepReplaced(const QSet<QString> &deployed);
    bool remove(const QString &name);
};

struct CredentialsRecord {
    int version = kRecordVersion;
    QMap<QString, QString> auths; ///< by registry: "USER:PASSWORD" in base64, as in auth.json
    QD_FIELDS(version, auths)
};

struct PulledImage {
    QString name;
    QString digest;
    qint64 sizeBytes = 0;
    qint64 createdSeconds = 0;
    qint64 usedSeconds = 0;   ///< when it was last pulled or in use, since 1970
    QString manifest = {};    ///< the digest that the registry gave for the name; may be empty
    bool isRequested = false; ///< a user has pulled it, rather than a pod or a deployment
    /// Digests of the images and manifests that were here before a user pulled this name.
    QStringList replaces = {};
    QD_FIELDS(name, digest, sizeBytes, createdSeconds, usedSeconds, manifest, isRequested, replaces)
};

/// An unpacked layer. The counts are valid if there is a blob.
struct LayerRecord {
    int version = kRecordVersion;
    qint64 entries = 0;
    qint64 fileBytes = 0;
    QMap<QString, QString> blobs = {}; ///< the sizes, by digest, of blobs known to hold this layer
    QD_FIELDS(version, entries, fileBytes, blobs)
};

/// What one node knows beyond the catalog.
struct NodeRecord {
    int version = kRecordVersion;
    QList<PulledImage> pulled;
    QMap<QString, QString> inDocker; ///< the digests of the imported names that Docker has received
    /// For those names, the IDs that Docker may give the image, separated by spaces. With its
    /// containerd image store, an ID is not the digest of the configuration.
    QMap<QString, QString> idsInDocker = {};
    /// By digest, the repositories that have had a name for an unpacked image, separated by spaces.
    QMap<QString, QString> origins = {};
    QD_FIELDS(version, pulled, inDocker, idsInDocker, origins)

    /// Whether Docker's image `id` is the one that it received as `name` with `digest`.
    bool isImportInDocker(const QString &name, const QString &digest, const QString &id) const;
};

Result<void> checkImportedImage(const ImportedImage &image);

Result<CatalogRecord> decodeCatalog(const QByteArray &bytes);
Result<CredentialsRecord> decodeCredentials(const QByteArray &bytes);
Result<NodeRecord> decodeNodeRecord(const QByteArray &bytes);
Result<LayerRecord> decodeLayerRecord(const QByteArray &bytes);

template <class Record>
QByteArray encodeRecord(const Record &record)
{
    return compactJson(api::toMap(record).toJsonObject());
}

} // namespace qd::images
