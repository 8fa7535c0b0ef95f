// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/file_status.h"

#include "shared/os/files.h"
#include "shared/os/libc/file_flags.h"

#include <QDir>
#include <filesystem>
#include <sys/stat.h>

namespace qd::os {
namespace {

FileStatus fromStat(const struct stat &about)
{
    using enum FileStatus::Kind;
    static const QHash<mode_t, FileStatus::Kind> kinds{
        {S_IFREG, File}, {S_IFDIR, Directory}, {S_IFLNK, Link}};
    const auto seconds =
        std::clamp<qint64>(about.st_mtim.tv_sec, 0, INT64_MAX / std::nano::den - 1);
    return {
        kinds.value(about.st_mode & S_IFMT, Special), about.st_size,
        seconds * std::nano::den + about.st_mtim.tv_nsec};
}

} // namespace

Result<FileStatus> statusOf(int file)
{
    struct stat about {};
    if (::fstat(file, &about) != 0)
        return errnoFailure();
    return fromStat(about);
}

Result<FileStatus> statusOf(const QString &path)
{
    struct stat about {};
    if (::lstat(QFile::encodeName(path).constData(), &about) != 0)
        return systemError(u"Cannot inspect", path);
    return fromStat(about);
}

Result<void> makePrivate(int file)
{
    struct stat about {};
    if (::fstat(file, &about) != 0)
        return errnoFailure();
    const bool isShared = S_ISREG(about.st_mode) && (about.st_mode & (S_IRWXG | S_IRWXO)) != 0;
    if (isShared && ::fchmod(file, about.st_mode & S_IRWXU) != 0)
        return errnoFailure();
    return {};
}

bool isMissing(const QString &path)
{
    return ::access(QFile::encodeName(path).constData(), F_OK) != 0 && errno == ENOENT;
}

Result<QStringList> namesInDirectory(const QString &path)
{
    QStringList names;
    std::error_code error;
    for (std::filesystem::directory_iterator each(path.toStdString(), error), end; each != end;
         each.increment(error))
        names += QFile::decodeName(each->path().filename().c_str());
    errno = error.value();
    if (error)
        return systemError(u"Cannot list", path);
    std::ranges::sort(names, {}, &QString::toStdString);
    return names;
}

int modeForNode(const QString &path)
{
    const int bits =
        QFile::permissions(path).toInt(); // a hexadecimal digit for each class of users
    return (bits >> 12 & 7) << 6 | (bits >> 4 & 7) << 3 | (bits & 7);
}

Result<QString> resolveLinks(const QString &path)
{
    const QString absolute = path.startsWith(u'/') ? path : QDir::currentPath() + u'/' + path;
    std::error_code error;
    const auto resolved = std::filesystem::weakly_canonical(absolute.toStdString(), error);
    if (error)
        return fail(errnoError(QStringLiteral("Cannot resolve ") + path, error.value()));
    return QDir::cleanPath(QString::fromStdString(resolved.string()));
}

} // namespace qd::os
