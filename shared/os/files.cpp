// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/files.h"

#include <QFile>
#include <QFileInfo>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <sys/stat.h>

namespace qd {

Error errnoError(const QString &what, int number)
{
    const QString reason = qt_error_string(number);
    return {
        number == ENOSPC || number == EDQUOT ? code::noSpace : code::io,
        what.isEmpty() ? reason : what + QStringLiteral(": ") + reason,
        {},
        nullptr};
}

tl::unexpected<Error> errnoFailure(const QString &what)
{
    return fail(errnoError(what, errno));
}

tl::unexpected<Error> systemError(QStringView action, const QString &subject)
{
    const int number = errno;
    Error error = errnoError(QStringLiteral("%1 %2").arg(action, subject), number);
    if (number == ENOENT || number == ENOTDIR)
        error.code = code::notFound;
    return fail(std::move(error));
}

FileDescriptor openFile(const QString &path, int flags, mode_t mode)
{
    return FileDescriptor(::open(QFile::encodeName(path).constData(), flags | O_CLOEXEC, mode));
}

QByteArray readUpTo(int file, qsizetype maxBytes)
{
    QByteArray bytes;
    char buffer[16 * 1024];
    while (bytes.size() < maxBytes) {
        const ssize_t count =
            ::read(file, buffer, std::min(sizeof buffer, size_t(maxBytes - bytes.size())));
        if (count > 0)
            bytes.append(buffer, count);
        else if (count == 0 || errno != EINTR)
            break;
    }
    return bytes;
}

QByteArray readOrEmpty(const QString &path, qsizetype maxBytes)
{
    const FileDescriptor file = openFile(path, O_RDONLY | O_NOCTTY);
    return file.isValid() ? readUpTo(file.get(), maxBytes) : QByteArray();
}

Result<QByteArray> readRange(const QString &path, qint64 offset, qint64 size)
{
    const FileDescriptor file = openFile(path);
    struct stat info {};
    if (!file.isValid() || ::fstat(file.get(), &info) != 0)
        return errnoFailure("cannot read " + path);
    QByteArray bytes(std::clamp<qint64>(info.st_size - offset, 0, size), Qt::Uninitialized);
    const ssize_t count = ::pread(file.get(), bytes.data(), size_t(bytes.size()), offset);
    if (count < 0)
        return errnoFailure("cannot read " + path);
    bytes.truncate(count);
    return bytes;
}

bool writeAll(int file, QByteArrayView bytes)
{
    while (!bytes.isEmpty()) {
        const ssize_t count = ::write(file, bytes.data(), size_t(bytes.size()));
        if (count < 0 && errno != EINTR)
            return false;
        bytes = bytes.sliced(std::max<ssize_t>(count, 0));
    }
    return true;
}

bool writeKernelFile(const QString &path, QByteArrayView value)
{
    // One write() is one value, so the rest of a short write must not follow as another.
    const FileDescriptor file = openFile(path, O_WRONLY | O_TRUNC);
    return file.isValid() && ::write(file.get(), value.data(), size_t(value.size())) >= 0;
}

Result<void> overwriteFile(const QString &path, QByteArrayView bytes)
{
    const FileDescriptor file = openFile(path, O_WRONLY | O_CREAT | O_TRUNC, 0666);
    if (!file.isValid() || !writeAll(file.get(), bytes))
        return errnoFailure("cannot write " + path);
    return {};
}

Result<void> appendToFile(const QString &path, QByteArrayView bytes)
{
    const FileDescriptor file = openFile(path, O_WRONLY | O_CREAT | O_APPEND);
    if (!file.isValid() || !writeAll(file.get(), bytes))
        return errnoFailure("cannot write " + path);
    return {};
}

Result<void> syncPath(const QString &path)
{
    const FileDescriptor file = openFile(path);
    if (!file.isValid() || ::fsync(file.get()) != 0)
        return errnoFailure("cannot sync " + path);
    return {};
}

Result<void> renamePath(const QString &from, const QString &to)
{
    if (std::rename(QFile::encodeName(from).constData(), QFile::encodeName(to).constData()) != 0)
        return errnoFailure("cannot move " + from);
    return {};
}

Result<void> removeFile(const QString &path)
{
    if (::remove(QFile::encodeName(path).constData()) != 0 && errno != ENOENT)
        return systemError(u"Cannot remove", path);
    return {};
}

Result<void> makeDirectory(const QString &path, mode_t mode)
{
    const QByteArray name = QFile::encodeName(path);
    int result = ::mkdir(name.constData(), mode);
    if (result != 0 && errno == ENOENT) {
        QD_TRY(makeDirectory(QFileInfo(path).path()));
        result = ::mkdir(name.constData(), mode);
    }
    if (result == 0 ? ::chmod(name.constData(), mode) != 0 : errno != EEXIST)
        return systemError(u"Cannot create", path);
    return {};
}

Result<void> makeSubdirectory(const QString &path)
{
    if (::mkdir(QFile::encodeName(path).constData(), 0700) != 0 && errno != EEXIST)
        return errnoFailure("cannot create " + path);
    return {};
}

} // namespace qd
