// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/tree_copy.h"

#include <QFileInfo>
#include <sys/xattr.h>

namespace qd::backup {
namespace {

constexpr qint64 kMaxIndexBytes = 256 << 20;
constexpr qint64 kIndexBytesPerName = 400;
constexpr qint64 kDataBytesPerIndexByte = 4'096;
constexpr qint64 kDiskBytesPerName = 4'096;
constexpr qint64 kRoomCheckBytes = 1 << 20;

Result<QMap<QByteArray, QByteArray>> extendedAttributes(int file)
{
    const QByteArray path = pathOfDescriptor(file);
    QMap<QByteArray, QByteArray> attributes;
    char buffer[XATTR_SIZE_MAX];
    const ssize_t listed = listxattr(path.constData(), buffer, sizeof buffer);
    if (listed < 0 && errno != ENOTSUP)
        return errnoFailure("cannot read a file's attributes");
    if (listed <= 0)
        return attributes;
    for (const QByteArray &name : QByteArray(buffer, listed - 1).split('\0')) {
        const ssize_t size = getxattr(path.constData(), name.constData(), buffer, sizeof buffer);
        if (size >= 0)
            attributes.insert(name, QByteArray(buffer, size));
        else if (errno != ENODATA)
            return errnoFailure("cannot read a file's attributes");
    }
    return attributes;
}

Result<void> checkIndexSize(qint64 bytes)
{
    if (bytes > kMaxIndexBytes)
        return fail(code::limit, "it has too many files, or too much data, for a copy");
    return {};
}

} // namespace

Result<void> TreeCopy::pass(const CancelFlag &cancelled)
{
    m_deadline = QDeadlineTimer(QDeadlineTimer::Forever);
    m_pausedAtNs = 0;
    QD_TRY(walk(cancelled));
    std::erase_if(m_inodes, [this](const auto &each) {
        const Inode &inode = each.second;
        return inode.pass != m_pass &&
               (!S_ISREG(inode.status.st_mode) || QFile::remove(dataPath(inode)));
    });
    return {};
}

Result<void> TreeCopy::lastPass(QDeadlineTimer deadline, const CancelFlag &cancelled)
{
    m_deadline = deadline;
    m_pausedAtNs = fileClockNs();
    return walk(cancelled);
}

Result<void> TreeCopy::walk(const CancelFlag &cancelled)
{
    ++m_pass;
    m_cancelled = &cancelled;
    m_indexBytes = 0;
    m_names.clear();
    QD_TRY(makeDirectory(m_setup.directory));
    for (qsizetype root = 0; root < m_setup.roots.size(); ++root) {
        const QByteArray prefix = QFile::encodeName(copyOf(root));
        QD_TRY(walkTree(
            m_setup.roots[root], [&](const TreeEntry &entry) { return visit(entry, prefix); }));
    }
    return {};
}

Result<void> TreeCopy::visit(const TreeEntry &entry, const QByteArray &prefix)
{
    const struct stat &status = entry.status;
    QD_TRY(admit(0));
    Inode &inode = m_inodes[{status.st_dev, status.st_ino, status.st_mode & S_IFMT}];
    if (inode.pass != m_pass) {
        if (!inode.isTracked || changeTimeNs(inode.status) != changeTimeNs(status))
            QD_TRY(refresh(inode, entry));
        inode.pass = m_pass;
        m_indexBytes += inode.indexBytes;
    }
    m_names.push_back({prefix + entry.path.mid(1), &inode});
    m_indexBytes += kIndexBytesPerName + m_names.back().path.size();
    return checkIndexSize(m_indexBytes);
}

Result<void> TreeCopy::refresh(Inode &inode, const TreeEntry &entry)
{
    const bool isRegular = S_ISREG(entry.status.st_mode);
    QD_TRY_ASSIGN(file, entry.open(isRegular ? O_RDONLY : O_PATH));
    inode.isTracked = false;
    inode.status = entry.status;
    const bool isTracked =
        m_pausedAtNs == 0 &&
        std::abs(fileClockNs() - changeTimeNs(entry.status)) > kTimestampSlackNs &&
        (!isRegular || trackWrites(file->get()));
    if (S_ISLNK(entry.status.st_mode)) {
        QD_TRY_ASSIGN(target, entry.linkTarget());
        inode.linkTarget = *target;
    }
    QD_TRY_ASSIGN(attributes, extendedAttributes(file->get()));
    inode.attributes = *attributes;
    inode.indexBytes = inode.linkTarget.size();
    for (const QByteArray &value : *attributes)
        inode.indexBytes += kIndexBytesPerName + value.size();
    if (isRegular)
        QD_TRY(copyData(inode, file->get()));
    inode.isTracked = isTracked;
    return checkStill(file->get());
}

Result<void> TreeCopy::copyData(Inode &inode, int source)
{
    QD_TRY(admit(kDiskBytesPerName));
    const FileDescriptor copy = openFile(dataPath(inode), O_WRONLY | O_CREAT);
    if (!copy.isValid())
        return errnoFailure("cannot write the copy");
    const bool isFirstFile = !std::exchange(m_hasCopiedData, true);
    if (inode.data.reflink(source, copy.get()))
        return {};
    if (isFirstFile)
        QD_TRY(m_setup.checkRoom(m_setup.allocatedBytes));
    inode.indexBytes += inode.status.st_size / kDataBytesPerIndexByte;
    QD_TRY(checkIndexSize(m_indexBytes + inode.indexBytes));
    return inode.data.copyChanges(
        source, copy.get(), inode.status.st_size, m_pausedAtNs != 0,
        [this](qint64 bytes) { return admit(bytes); });
}

Result<void> TreeCopy::admit(qint64 bytes)
{
    if (*m_cancelled)
        return fail(code::cancelled, "Cancelled");
    if (m_deadline.hasExpired())
        return fail(code::deadline, "Timed out");
    if ((m_uncheckedBytes += bytes) < kRoomCheckBytes)
        return {};
    m_uncheckedBytes = 0;
    return m_setup.checkRoom(kRoomCheckBytes);
}

/// A ctime in the future is an old one, from before the clock was set back.
Result<void> TreeCopy::checkStill(int file) const
{
    struct stat status {};
    if (m_pausedAtNs == 0)
        return {};
    if (fstat(file, &status) != 0)
        return errnoFailure("cannot read a file");
    if (changeTimeNs(status) > m_pausedAtNs && changeTimeNs(status) <= fileClockNs())
        return fail(code::conflict, "something other than its pods writes to it");
    return {};
}

QString TreeCopy::copyOf(qsizetype root) const
{
    return m_setup.directory + u'/' + QString::number(root) + u'/' +
           QFileInfo(m_setup.roots[root]).fileName();
}

QString TreeCopy::dataPath(const Inode &inode) const
{
    return m_setup.directory +
           QStringLiteral("/%1-%2").arg(inode.status.st_dev).arg(inode.status.st_ino);
}

/// It fails if the name exists, so no later name can lead through a symbolic link.
bool TreeCopy::create(const Name &name) const
{
    const Inode &inode = *name.inode;
    const char *const path = name.path.constData();
    switch (const mode_t type = inode.status.st_mode & S_IFMT) {
    case S_IFDIR:
        return mkdir(path, 0700) == 0;
    case S_IFREG:
        return link(QFile::encodeName(dataPath(inode)).constData(), path) == 0;
    case S_IFLNK:
        return symlink(inode.linkTarget.constData(), path) == 0;
    default:
        return mknod(path, type, inode.status.st_rdev) == 0;
    }
}

/// The owner comes first, because a change of it clears set-user-ID bits and capabilities.
bool TreeCopy::applyAttributes(const Name &name)
{
    const struct stat &status = name.inode->status;
    const char *const path = name.path.constData();
    if (lchown(path, status.st_uid, status.st_gid) != 0 ||
        (!S_ISLNK(status.st_mode) && chmod(path, status.st_mode & ALLPERMS) != 0))
        return false;
    for (const auto &[key, value] : name.inode->attributes.asKeyValueRange()) {
        if (lsetxattr(path, key.constData(), value.constData(), value.size(), 0) != 0)
            return false;
    }
    const timespec times[] = {status.st_atim, status.st_mtim};
    return utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW) == 0;
}

Result<QStringList> TreeCopy::assemble(const CancelFlag &cancelled)
{
    m_cancelled = &cancelled;
    m_deadline = QDeadlineTimer(QDeadlineTimer::Forever);
    QStringList copies;
    for (qsizetype root = 0; root < m_setup.roots.size(); ++root) {
        copies.append(copyOf(root));
        QD_TRY(makeDirectory(QFileInfo(copies.last()).path()));
    }
    for (auto name = m_names.rbegin(); name != m_names.rend(); ++name) {
        QD_TRY(admit(kDiskBytesPerName));
        if (!create(*name))
            return errnoFailure("cannot write the copy");
    }
    for (const auto &[key, inode] : m_inodes) {
        if (S_ISREG(inode.status.st_mode) &&
            unlink(QFile::encodeName(dataPath(inode)).constData()) != 0 && errno != ENOENT)
            return errnoFailure("cannot write the copy");
    }
    if (!std::ranges::all_of(m_names, applyAttributes))
        return errnoFailure("cannot copy a file's attributes");
    return copies;
}

} // namespace qd::backup
