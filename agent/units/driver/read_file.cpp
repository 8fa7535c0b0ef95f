// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/read_file.h"

#include "shared/formats/unitfile/text_limits.h"

#include "shared/os/files.h"
#include <QFileInfo>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>

namespace qd::units {

using unitfile::kMaxFileBytes;

Result<QByteArray> readFile(const QString &path)
{
    const FileDescriptor file = openFile(path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
    if (!file.isValid()) {
        const int number = errno;
        if (!QFileInfo::exists(path))
            return fail(code::notFound, QStringLiteral("%1 does not exist").arg(path));
        return fail(errnoError("cannot read " + path, number));
    }
    struct stat about {};
    const bool isFile =
        fstat(file.get(), &about) == 0 && (S_ISREG(about.st_mode) || S_ISCHR(about.st_mode));
    const bool isTooLarge = about.st_size > kMaxFileBytes;
    QByteArray text =
        isFile && !isTooLarge ? readUpTo(file.get(), kMaxFileBytes + 1) : QByteArray();
    if (!isFile)
        return fail(code::io, QStringLiteral("%1 is not a regular file").arg(path));
    if (isTooLarge || text.size() > kMaxFileBytes)
        return fail(code::io, QStringLiteral("%1 is too large; the limit is 4 MiB").arg(path));
    text.squeeze();
    return text;
}

} // namespace qd::units
