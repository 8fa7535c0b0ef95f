// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/mounts.h"

#include "shared/os/files.h"

#include <QFile>
#include <limits>
#include <sys/statvfs.h>

namespace qd::os {

QList<Mount> parseMounts(const QByteArray &mountInfo)
{
    QList<Mount> mounts;
    for (const QByteArray &line : mountInfo.split('\n')) {
        const QByteArrayList fields = line.split(' ');
        if (fields.size() < 5)
            continue;
        // Any number of tags follow the sixth field, and a dash ends them.
        qsizetype dash = 6;
        bool isShared = false;
        for (; dash < fields.size() && fields[dash] != "-"; ++dash)
            isShared |= fields[dash].startsWith("shared:");
        const auto field = [&fields](qsizetype i) { return unescapeTableField(fields.value(i)); };
        mounts.append(
            {fields[0].toULongLong(), field(2), field(3), field(4), field(5), isShared,
             field(dash + 1), field(dash + 2), field(dash + 3)});
    }
    return mounts;
}

QByteArray readMountInfo()
{
    // A truncated table would make a mounted directory look safe to delete.
    return readOrEmpty("/proc/self/mountinfo", std::numeric_limits<qsizetype>::max());
}

QList<Mount> readMounts()
{
    return parseMounts(readMountInfo());
}

QByteArray unescapeTableField(const QByteArray &field)
{
    if (!field.contains('\\'))
        return field;
    QByteArray bytes;
    for (qsizetype i = 0; i < field.size(); ++i) {
        bool isEscape = false;
        const int value = field[i] == '\\' ? field.mid(i + 1, 3).toInt(&isEscape, 8) : 0;
        bytes.append(isEscape ? char(value) : field[i]);
        if (isEscape)
            i += 3;
    }
    return bytes;
}

Result<FileSystemUsage> fileSystemUsage(const QString &path)
{
    struct statvfs info {};
    if (statvfs(QFile::encodeName(path).constData(), &info) != 0)
        return errnoFailure();
    // An unlimited file system may report the largest unsigned number.
    const auto inodes =
        qint64(std::min<quint64>(info.f_favail, std::numeric_limits<qint64>::max()));
    return FileSystemUsage{
        .totalBytes = qint64(info.f_blocks * info.f_frsize),
        .usedBytes = qint64((info.f_blocks - info.f_bfree) * info.f_frsize),
        .availableBytes = qint64(info.f_bavail * info.f_frsize),
        .usedInodes = qint64(info.f_files - info.f_ffree),
        .availableInodes = info.f_files == 0 ? std::nullopt : std::optional(inodes)};
}

} // namespace qd::os
