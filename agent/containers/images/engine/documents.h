// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QStringList>

/// The JSON documents of Docker and OCI images.
namespace qd::images {

inline constexpr const char *kOciManifestType = "application/vnd.oci.image.manifest.v1+json";
/// The name of the only image in the OCI layouts that the store writes.
inline constexpr const char *kLayoutTag = "image";

/// Checks the size and the depth first. `what` names the document in errors.
Result<QJsonDocument> parseDocument(const QByteArray &bytes, const QString &what);

struct Blob {
    QString digest;
    qint64 size = 0;
    bool isCompressed = false; ///< with gzip

    bool operator==(const Blob &) const = default;
};

struct Manifest {
    Blob config;
    QList<Blob> layers;

    /// The configuration and the layers, each once.
    QList<Blob> blobs() const;
    qint64 totalBytes() const;
    bool operator==(const Manifest &) const = default;
};

/// Reads a Docker schema 2 or OCI manifest.
Result<Manifest> parseManifest(const QByteArray &bytes);
QByteArray ociManifest(const Manifest &manifest);
QByteArray ociIndex(const Blob &manifest);
/// The digest of the manifest for Linux on `architecture` in a manifest list. Empty if the document
/// is no list or has no such entry.
QString manifestForPlatform(const QJsonObject &list, const QString &architecture);

struct Configuration {
    QJsonObject config;
    QStringList diffIds; ///< the digests of the uncompressed layers
    qint64 createdSeconds = 0;
    QString architecture = {};
};

Result<Configuration> parseConfiguration(const QByteArray &bytes);

/// One image in an archive.
struct ArchivedImage {
    QString selector;  ///< what follows the file's name in skopeo's source argument
    QStringList names; ///< normalized; may be empty
    Blob manifest;     ///< only in an OCI archive
};

/// Reads manifest.json of `docker save`.
Result<QList<ArchivedImage>> parseDockerArchiveIndex(const QByteArray &bytes);
/// Reads index.json of an OCI archive.
Result<QList<ArchivedImage>> parseOciArchiveIndex(const QByteArray &bytes);
/// Gives the only image the name `requested`, unless that is empty. Fails if an image is left
/// without a name, or if two have the same.
Result<QList<ArchivedImage>> assignNames(QList<ArchivedImage> images, const QString &requested);
/// The name under which an image can be imported: it has a tag and no digest.
Result<QString> importName(const QString &text);

} // namespace qd::images
