// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/read_file.h"

#include "shared/formats/unitfile/text_limits.h"

#include <QFile>
#include <QFileInfo>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

using unitfile::kMaxFileBytes;
constexpr size_t kPieceBytes = 16 * 1024;

} // namespace

QByteArray readOn(int file, qsizetype enough)
{
    QByteArray text;
    char piece[kPieceBytes];
    for (ssize_t size = 1; size > 0 && text.size() < enough;) {
        size = ::read(file, piece, sizeof piece);
        text.append(piece, std::max<ssize_t>(size, 0));
    }
    return text;
}

Result<QByteArray> readFile(const QString &path)
{
    const int file =
        ::open(QFile::encodeName(path).constData(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file < 0) {
        const QString why = QString::fromLocal8Bit(strerror(errno));
        if (!QFileInfo::exists(path))
            return fail(code::notFound, QStringLiteral("%1 does not exist").arg(path));
        return fail(code::io, QStringLiteral("cannot read %1: %2").arg(path, why));
    }
    struct stat about {};
    const bool isFile =
        fstat(file, &about) == 0 && (S_ISREG(about.st_mode) || S_ISCHR(about.st_mode));
    const bool isTooLarge = about.st_size > kMaxFileBytes;
    QByteArray text = isFile && !isTooLarge ? readOn(file, kMaxFileBytes + 1) : QByteArray();
    ::close(file);
    if (!isFile)
        return fail(code::io, QStringLiteral("%1 is not a regular file").arg(path));
    if (isTooLarge || text.size() > kMaxFileBytes)
        return fail(code::io, QStringLiteral("%1 is too large; the limit is 4 MiB").arg(path));
    text.squeeze();
    return text;
}

} // namespace qd::units
