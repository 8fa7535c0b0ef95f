// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/async.h"
#include "agent/containers/images/engine/documents.h"
#include "agent/containers/images/engine/eviction.h"

#include <memory>

struct evp_md_ctx_st;

/// File operations. Those that take a CancelFlag or write data belong on a worker thread.
namespace qd::images {

class Sha256 {
public:
    Sha256();
    void add(QByteArrayView bytes);
    /// "sha256:..."; call it once.
    QString finish();
    static QString of(QByteArrayView bytes);

private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st *)> m_context;
};

/// The error for the current errno.
Error fileError(const char *verb, const QString &path);
Error cancelledError();

DiskSpace diskSpace(const QString &path);
/// code::noSpace unless images may take `bytes` more of the file system of `path`.
Result<void> checkFreeSpace(const QString &path, qint64 bytes);

Result<void> makeDirectory(const QString &path);
Result<void> makeSymbolicLink(const QString &target, const QString &path);
Result<void> renamePath(const QString &from, const QString &to);
Result<void> writeAll(int file, QByteArrayView bytes, const QString &path);
/// Creates the file if needed, with mode 0600.
Result<void> appendToFile(const QString &path, QByteArrayView bytes);
/// At most `size` bytes.
Result<QByteArray> readRange(const QString &path, qint64 offset, qint64 size);
Result<void> syncPath(const QString &path);
/// Checks a file's size and digest.
Result<void> verifyBlob(const QString &path, const Blob &blob, const CancelFlag &cancelled);

/// Where an OCI layout keeps a blob.
QString blobPath(const QString &layout, const QString &digest);
/// Makes `path` a hard link to an intact copy of the blob in one of the layouts, if there is one.
bool linkKnownBlob(
    const QStringList &layouts, const Blob &blob, const QString &path, const CancelFlag &cancelled);
/// Writes the files that make a directory with blobs an OCI layout.
Result<void> writeLayoutIndex(const QString &layout, const Blob &manifest);
Result<Manifest> readManifest(const QString &layout, const QString &digest);

} // namespace qd::images
