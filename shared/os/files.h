// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

#include <QByteArray>
#include <fcntl.h>

/// Checked file operations. They block, so those that write or sync data belong on a worker thread.
namespace qd {

/// "WHAT: REASON", or only the reason if `what` is empty, with code::noSpace or code::io.
Error errnoError(const QString &what, int number);
/// The same for the current errno, ready to return.
tl::unexpected<Error> errnoFailure(const QString &what = {});
/// "ACTION SUBJECT: REASON" for the current errno, with code::noSpace, code::notFound or code::io.
tl::unexpected<Error> systemError(QStringView action, const QString &subject);

/// open() with O_CLOEXEC. On failure, the descriptor is invalid and errno is set.
FileDescriptor openFile(const QString &path, int flags = O_RDONLY, mode_t mode = 0600);

/// Reads until the end, an error or `maxBytes`. Does not wait on a non-blocking descriptor.
QByteArray readUpTo(int file, qsizetype maxBytes);
/// The first `maxBytes` of a file; empty if it cannot be read. It makes fewer system calls than
/// QFile. For files that users supply, see readFileBytes().
QByteArray readOrEmpty(const QString &path, qsizetype maxBytes = 16 << 20);
/// At most `size` bytes of a regular file.
Result<QByteArray> readRange(const QString &path, qint64 offset, qint64 size);

/// On failure, sets errno.
[[nodiscard]] bool writeAll(int file, QByteArrayView bytes);
/// Writes to an existing file in /proc, /sys or a cgroup. On failure, sets errno.
bool writeKernelFile(const QString &path, QByteArrayView value);
/// Creates or truncates a file and writes it in place: not atomically, and without fsync.
Result<void> overwriteFile(const QString &path, QByteArrayView bytes);
/// Creates the file if needed, with mode 0600.
Result<void> appendToFile(const QString &path, QByteArrayView bytes);
Result<void> syncPath(const QString &path);
Result<void> renamePath(const QString &from, const QString &to);
/// Removes a file or an empty directory, if it exists.
Result<void> removeFile(const QString &path);

/// Creates a directory with exactly this mode, unless it exists. Missing parents get mode 0700.
Result<void> makeDirectory(const QString &path, mode_t mode = 0700);
/// Creates a private directory, unless it exists. The parent must exist.
Result<void> makeSubdirectory(const QString &path);

} // namespace qd
