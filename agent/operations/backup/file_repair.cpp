// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/file_repair.h"

#include "agent/operations/backup/tree_walk.h"

#include <sys/xattr.h>

namespace qd::backup {
namespace {

constexpr qsizetype kMaxLinkTagBytes = 64 << 10;
constexpr qsizetype kHoleBytes = 4'096;
constexpr qsizetype kScanBytes = 256 * kHoleBytes;

/// The target follows, also in Base64.
QString linkTagPrefix(const TreeEntry &link)
{
    return QString::fromLatin1("link:" + link.path.toBase64() + ':');
}

bool restoreTimes(int directory, const char *name, const struct stat &status)
{
    const timespec times[] = {status.st_atim, status.st_mtim};
    return utimensat(directory, name, times, AT_SYMLINK_NOFOLLOW) == 0;
}

Result<void> repairLink(const TreeEntry &link, const QStringList &tags)
{
    const QStringList found = tags.filter(linkTagPrefix(link));
    if (found.isEmpty())
        return {};
    const QByteArray target = QByteArray::fromBase64(found.first().section(u':', 2).toLatin1());
    const char *const name = link.name.constData();
    struct stat parent {};
    if (fstat(link.parent, &parent) != 0 || unlinkat(link.parent, name, 0) != 0 ||
        symlinkat(target.constData(), link.parent, name) != 0 ||
        fchownat(link.parent, name, link.status.st_uid, link.status.st_gid, AT_SYMLINK_NOFOLLOW) !=
            0 ||
        !restoreTimes(link.parent, name, link.status) || !restoreTimes(link.parent, ".", parent))
        return errnoFailure("cannot restore a symbolic link");
    return {};
}

Result<void> punchHoles(const TreeEntry &entry, const CancelFlag &cancelled)
{
    QD_TRY_ASSIGN(file, entry.open(O_RDWR));
    if (fgetxattr(file->get(), "security.capability", nullptr, 0) > 0) // a write would drop it
        return {};
    qint64 holeStart = 0;
    qint64 offset = 0;
    const auto punch = [&] {
        return offset == holeStart ||
               fallocate(
                   file->get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, holeStart,
                   offset - holeStart) == 0 ||
               errno == EOPNOTSUPP;
    };
    for (qsizetype size = kScanBytes; size == kScanBytes && !cancelled;) {
        const QByteArray bytes = readUpTo(file->get(), kScanBytes);
        size = bytes.size();
        for (qsizetype at = 0; at + kHoleBytes <= size; at += kHoleBytes, offset += kHoleBytes) {
            if (isAllZero({bytes.constData() + at, kHoleBytes}))
                continue;
            if (!punch())
                return errnoFailure("cannot restore a sparse file");
            holeStart = offset + kHoleBytes;
        }
    }
    if (!punch() || !restoreTimes(entry.parent, entry.name.constData(), entry.status))
        return errnoFailure("cannot restore a sparse file");
    return {};
}

} // namespace

Result<QStringList> rawLinkTags(const QString &root, const CancelFlag &cancelled)
{
    QStringList tags;
    qsizetype bytes = 0;
    const auto visit = [&](const TreeEntry &entry) -> Result<void> {
        if (cancelled)
            return fail(code::cancelled, "Cancelled");
        if (!S_ISLNK(entry.status.st_mode))
            return {};
        QD_TRY_ASSIGN(target, entry.linkTarget());
        if (QString::fromUtf8(*target).toUtf8() == *target)
            return {};
        tags.append(linkTagPrefix(entry) + QString::fromLatin1(target->toBase64()));
        bytes += tags.last().size();
        if (bytes > kMaxLinkTagBytes)
            return fail(code::limit, "too many have targets that are not UTF-8");
        return {};
    };
    QD_TRY(walkTree(root, visit));
    return tags;
}

Result<void> repairTree(const QString &root, const QStringList &tags, const CancelFlag &cancelled)
{
    const auto repaired = walkTree(root, [&](const TreeEntry &entry) -> Result<void> {
        if (cancelled)
            return fail(code::cancelled, "Cancelled");
        if (S_ISLNK(entry.status.st_mode))
            return repairLink(entry, tags);
        if (S_ISREG(entry.status.st_mode) && entry.status.st_size >= kHoleBytes)
            return punchHoles(entry, cancelled);
        return {};
    });
    // A tree that is too deep has no tags, as its backup has reported. Its data is restored.
    return !repaired && repaired.error().code == code::limit ? Result<void>() : repaired;
}

} // namespace qd::backup
