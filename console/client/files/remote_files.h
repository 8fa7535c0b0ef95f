// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/files/command_runner.h"

/// Lists and copies a container's files with the programs of its image. All paths are absolute.
namespace qd::files {

inline constexpr qsizetype kMaxListingBytes = 2 << 20;

struct Entry {
    QString name;
    QString mode; ///< as `ls -l` prints it
    qint64 size = 0;
    qint64 modified = 0;      ///< seconds since 1970
    bool isDirectory = false; ///< or a link to one
};

struct Copy {
    QString source;
    QString directory; ///< the destination
    std::function<void(qint64 bytes)> progress = [](qint64) {};
};

/// Directories come first.
Result<QList<Entry>> parseListing(const QByteArray &text);
Task<QList<Entry>> list(Runner run, QString directory);
/// Gives the new path. If the name is taken, a number is added to it. A failure leaves nothing.
Task<QString> download(Runner run, Copy copy, bool isDirectory);
/// Passes all bytes of a download to its argument.
using Sender = std::function<Task<>(std::function<Result<void>(const QByteArray &)>)>;
/// As download(), from any source. If the bytes are a tar archive, `stripComponents` gives the
/// number of leading components to remove from its names; it is called after the last byte.
Task<QString> receive(Sender send, Copy copy, std::function<std::optional<int>()> stripComponents);
/// Gives the new path. Without `replace`, a name that is taken is a code::conflict.
Task<QString> upload(Runner run, Copy copy, bool replace);

} // namespace qd::files
