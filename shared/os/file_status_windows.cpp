// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/file_status.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/os/native_windows.h"
#include "shared/os/paths.h"

#include <QDir>

namespace qd::os {

Result<FileStatus> statusOf(int file)
{
    using enum FileStatus::Kind;
    const HANDLE handle = handleOf(file);
    if (GetFileType(handle) != FILE_TYPE_DISK)
        return FileStatus();
    BY_HANDLE_FILE_INFORMATION about{};
    FILE_ATTRIBUTE_TAG_INFO tag{};
    if (!succeeded(GetFileInformationByHandle(handle, &about)) ||
        ((about.dwFileAttributes & FILE_ATTRIBUTE_REPARSE_POINT) &&
         !succeeded(GetFileInformationByHandleEx(handle, FileAttributeTagInfo, &tag, sizeof tag))))
        return errnoFailure();
    constexpr qint64 ticksUntil1970 = 116'444'736'000'000'000; // of 100 ns
    const auto [low, high] = about.ftLastWriteTime;
    FileStatus status{
        about.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY ? Directory : File,
        qint64(about.nFileSizeHigh) << 32 | about.nFileSizeLow,
        std::clamp<qint64>((qint64(high) << 32 | low) - ticksUntil1970, 0, INT64_MAX / 100) * 100};
    if (IsReparseTagNameSurrogate(tag.ReparseTag)) // unlike, for example, OneDrive's files
        status.kind = Link;
    return status;
}

Result<FileStatus> statusOf(const QString &path)
{
    const FileDescriptor file =
        openNative(path, {.flags = FILE_FLAG_BACKUP_SEMANTICS | FILE_FLAG_OPEN_REPARSE_POINT});
    return file.isValid() ? statusOf(file.get()) : systemError(u"Cannot inspect", path);
}

Result<void> makePrivate(int)
{
    return {};
}

bool isMissing(const QString &path)
{
    return !openNative(path).isValid() && errno == ENOENT;
}

Result<QStringList> namesInDirectory(const QString &path)
{
    QStringList names;
    WIN32_FIND_DATAW found{};
    const HANDLE search = FindFirstFileW(nativePath(path + "/*").c_str(), &found);
    if (!succeeded(search != INVALID_HANDLE_VALUE))
        return systemError(u"Cannot list", path);
    const auto closing = qScopeGuard([search] { FindClose(search); });
    do {
        if (const QString name = QString::fromWCharArray(found.cFileName);
            name != u"." && name != u"..")
            names += name;
    } while (FindNextFileW(search, &found));
    if (!succeeded(GetLastError() == ERROR_NO_MORE_FILES))
        return systemError(u"Cannot list", path);
    std::ranges::sort(names, {}, &QString::toStdString);
    return names;
}

int modeForNode(const QString &path)
{
    return QFileInfo(path).isDir() || looksExecutable(path, readOrEmpty(path, 4)) ? 0755 : 0644;
}

Result<QString> resolveLinks(const QString &path)
{
    // Windows itself removes ".." before it follows a link.
    QString existing = joinPath(QDir::currentPath(), path);
    if (QDir::fromNativeSeparators(path).startsWith(u'/'))
        existing = QDir::cleanPath(QFileInfo(path).absoluteFilePath());
    QD_TRY(require(
        isPlainWindowsPath(existing),
        "Invalid path " + path + "; expected a drive, and no device or alternate stream"));
    const QString drive = existing.left(3);
    QString missing;
    FileDescriptor file;
    while (!(file = openNative(existing)).isValid() && errno == ENOENT && existing != drive) {
        const qsizetype slash = existing.lastIndexOf(u'/');
        missing.prepend(existing.mid(slash));
        existing.truncate(std::max(slash, drive.size()));
    }
    QString resolved = file.isValid() ? finalPathOf(file) : QString();
    if (resolved.isEmpty())
        return errnoFailure("Cannot resolve " + path);
    if (resolved.startsWith(u"//")) { // a network drive keeps its letter
        const QString share = QDir::cleanPath(finalPathOf(openNative(drive)));
        if (!share.isEmpty() && isPathWithin(resolved, share))
            resolved.replace(0, share.size(), drive);
    }
    return QDir::cleanPath(resolved + missing);
}

} // namespace qd::os
