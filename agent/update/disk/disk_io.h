// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

namespace qd::update {

/// "ACTION DISK: REASON", with code::noSpace, code::notFound, code::denied or code::io.
tl::unexpected<Error> diskError(const char *action, const QString &disk, int errorNumber);

Result<FileDescriptor> openDisk(const QString &disk, int flags);
Result<void> writeDisk(const QString &disk, qint64 offset, QByteArrayView bytes);
/// Error code::corrupt if the disk ends first.
Result<QByteArray> readDisk(const QString &disk, qint64 offset, qint64 size);
Result<void> syncDisk(const QString &disk);
/// The SHA-256 of a range in hexadecimal, read from the medium rather than from the page cache.
Result<QByteArray> hashDisk(const QString &disk, qint64 offset, qint64 size);

} // namespace qd::update
