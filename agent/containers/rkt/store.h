// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/aci_archive.h"
#include "agent/containers/rkt/common.h"
#include "agent/containers/rkt/engine/openpgp.h"

namespace qd::appc {

inline constexpr int kImageRecordVersion = 1;
inline constexpr qsizetype kMaxImagesInTree = 128;

struct ImageRecord {
    int version = kImageRecordVersion;
    QString id; ///< "sha512-" and 128 digits
    QString manifest;
    QDateTime imported;
    bool latest = false; ///< it was fetched without a version
    qint64 sizeBytes = 0;
    qint64 fetchedBytes = 0;
    QString signer;      ///< empty: no signature was verified
    QString fingerprint; ///< of the signer's primary key
    QString signingKey;  ///< the fingerprint of that key or of a subkey
    QDateTime signatureExpires;
    QStringList urls;
    QD_FIELDS(
        version, id, manifest, imported, latest, sizeBytes, fetchedBytes, signer, fingerprint,
        signingKey, signatureExpires, urls)
};

struct StoredImage {
    ImageRecord record;
    ImageManifest manifest;

    QString key(qsizetype digits = 64) const { return record.id.left(7 + digits); }
    QString name() const { return versionedName(manifest.name, manifest.labels); }
    /// Compares everything but the name.
    Result<void> satisfies(const Dependency &wanted) const;
};

struct TreeNode {
    StoredImage image;
    QList<QStringList> whitelists; ///< one for each image from the top down to this one
};

/// An image and its dependencies, in the order in which they are unpacked.
using ImageTree = QList<TreeNode>;
using DependencyFinder = std::function<Result<StoredImage>(const Dependency &)>;

Result<ImageTree> resolveTree(const StoredImage &top, const DependencyFinder &find);
/// The first of `images` that matches. Error: code::notFound.
Result<StoredImage> findByName(const QList<StoredImage> &images, const Dependency &wanted);
Result<StoredImage> findById(const QList<StoredImage> &images, const QString &prefix);

/// The content-addressed store below a data directory.
class Store {
public:
    explicit Store(const QString &dataDirectory);

    /// Creates the data directory if needed. Adding images takes LOCK_SH, and removing LOCK_EX.
    Result<FileDescriptor> lock(int operation) const;
    /// The last imported first. Appends the records that cannot be read to `warnings`.
    QList<StoredImage> list(QStringList *warnings = nullptr) const;
    /// Moves an uncompressed archive into the store. An earlier verification is kept.
    Result<StoredImage> add(const QString &archive, StoredImage image) const;
    Result<void> remove(const StoredImage &image) const;
    /// Merges the images into an empty directory.
    Result<void> render(const ImageTree &tree, const QString &directory) const;
    /// Renders the images into trees(), unless they are already there. Returns the name.
    Result<QString> renderShared(const ImageTree &tree) const;

    QString blobPath(const StoredImage &image) const;
    QString trees() const { return m_root + "/cas/tree"; }
    QString scratch() const { return m_root + "/tmp"; }

private:
    QString recordPath(const StoredImage &image) const;

    QString m_root;
};

} // namespace qd::appc
