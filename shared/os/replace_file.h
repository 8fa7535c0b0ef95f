// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

#include <QByteArray>
#include <optional>
#include <sys/types.h>

/// Atomic, durable replacement of a file: write, sync, rename, sync the directory. Use it instead
/// of QSaveFile, whose commit() in Qt 6.4 ignores a failed flush and so empties the file on a full
/// disk.
namespace qd {

/// The new content of a file, written in pieces. The old file stays until commit() succeeds.
/// An error (code::noSpace or code::io) names the file; its cause says why.
class FileReplacement {
public:
    /// Follows symbolic links. Without `mode`, an existing file keeps its mode, and a new one gets
    /// 0666 less the umask. A device or pipe is written directly.
    static Result<FileReplacement> begin(const QString &path, std::optional<mode_t> mode = {});
    FileReplacement(FileReplacement &&other) noexcept;
    ~FileReplacement();

    /// After a failure, commit() fails too.
    Result<void> write(QByteArrayView bytes);
    Result<void> commit();

private:
    FileReplacement() = default;
    tl::unexpected<Error> failure();

    QString m_path;
    QByteArray m_target;
    QByteArray m_temporary; ///< empty once renamed, and for a device
    FileDescriptor m_file;
    int m_errno = 0;
};

Result<void>
replaceFile(const QString &path, const QByteArray &bytes, std::optional<mode_t> mode = {});

/// Replaces `to` with a copy of `from`. QFile::copy() ignores a failed flush, too.
Result<void> copyFile(const QString &from, const QString &to, std::optional<mode_t> mode = {});

} // namespace qd
