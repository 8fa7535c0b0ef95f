// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/tree_walk.h"

#include <QFile>
#include <dirent.h>
#include <linux/magic.h>
#include <sys/vfs.h>

namespace qd::backup {
namespace {

constexpr int kMaxTreeDepth = 256;
constexpr qint64 kSecondNs = 1'000'000'000;

using Visit = std::function<Result<void>(const TreeEntry &)>;

/// Viewers can read the error, so it omits the file's name.
tl::unexpected<Error> unreadableEntry()
{
    return systemError(u"cannot read", "a file");
}

Result<void> walkEntry(TreeEntry entry, const Visit &visit, int depth)
{
    if (fstatat(entry.parent, entry.name.constData(), &entry.status, AT_SYMLINK_NOFOLLOW) != 0)
        return unreadableEntry();
    if (!S_ISDIR(entry.status.st_mode))
        return visit(entry);
    if (depth > kMaxTreeDepth)
        return fail(code::limit, "directories are nested more than 256 deep");
    auto file = entry.open(O_RDONLY);
    QD_TRY(file);
    const std::unique_ptr<DIR, int (*)(DIR *)> listing(fdopendir(file->get()), closedir);
    if (!listing)
        return unreadableEntry();
    const int directory = file->release();
    for (errno = 0; const dirent *child = readdir(listing.get()); errno = 0) {
        const QByteArray name(child->d_name);
        if (name == "." || name == "..")
            continue;
        const auto walked = walkEntry({directory, name, entry.path + '/' + name}, visit, depth + 1);
        if (!walked && walked.error().code != code::notFound)
            return walked;
    }
    if (errno != 0 || fstat(directory, &entry.status) != 0)
        return unreadableEntry();
    return visit(entry);
}

} // namespace

Result<FileDescriptor> TreeEntry::open(int flags) const
{
    FileDescriptor inode(openat(parent, name.constData(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat found {};
    if (!inode.isValid() || fstat(inode.get(), &found) != 0)
        return unreadableEntry();
    if (found.st_ino != status.st_ino || (found.st_mode & S_IFMT) != (status.st_mode & S_IFMT))
        return fail(code::notFound, "a file was replaced");
    if (flags == O_PATH)
        return inode;
    // O_NONBLOCK: a paused process cannot give up its lease.
    FileDescriptor file(
        ::open(pathOfDescriptor(inode.get()).constData(), flags | O_NONBLOCK | O_CLOEXEC));
    if (!file.isValid())
        return errnoFailure("cannot open a file");
    return file;
}

Result<QByteArray> TreeEntry::linkTarget() const
{
    QD_TRY_ASSIGN(link, open(O_PATH));
    std::array<char, PATH_MAX> target{};
    const ssize_t size = readlinkat(link->get(), "", target.data(), target.size());
    if (size < 0)
        return unreadableEntry();
    return QByteArray(target.data(), size);
}

Result<void> walkTree(const QString &root, const Visit &visit)
{
    return walkEntry({AT_FDCWD, QFile::encodeName(root), "."}, visit, 0);
}

QByteArray pathOfDescriptor(int file)
{
    return "/proc/self/fd/" + QByteArray::number(file);
}

qint64 changeTimeNs(const struct stat &status)
{
    return status.st_ctim.tv_sec * kSecondNs + status.st_ctim.tv_nsec;
}

qint64 fileClockNs()
{
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * kSecondNs + now.tv_nsec;
}

/// A mapping changes the ctime only when it writes to a clean page, so all are written back.
bool trackWrites(int file)
{
    struct statfs system {};
    if (fstatfs(file, &system) != 0)
        return false;
    lseek(file, 0, SEEK_DATA); // waits for a long write(), which has set the ctime at its start
    switch (quint32(system.f_type)) {
    case TMPFS_MAGIC:
    case RAMFS_MAGIC:
        return false;
    case EXT4_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC: // these need no flush of the disk's cache for each file
        return sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) == 0;
    default:
        return fdatasync(file) == 0;
    }
}

bool isAllZero(QByteArrayView bytes)
{
    return bytes.isEmpty() ||
           (bytes[0] == 0 && memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

} // namespace qd::backup
