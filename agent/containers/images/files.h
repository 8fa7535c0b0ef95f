// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/file_digest.h"
#include "agent/containers/images/engine/documents.h"
#include "shared/os/files.h"

#include <memory>

/// File operations. Those that take a CancelFlag or write data belong on a worker thread.
namespace qd::images {

using control::checkFreeSpace;

inline Task<control::Reservation> reserveForImage(const QString &path, qint64 bytes)
{
    return control::reserveRoom(path, bytes, control::RoomUse::Replaceable);
}

/// "sha256:..."
QString digestOf(const QByteArray &bytes);
/// The size of the files that are directly in the directory.
qint64 bytesIn(const QString &directory);
Result<void> makeSymbolicLink(const QString &target, const QString &path);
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
