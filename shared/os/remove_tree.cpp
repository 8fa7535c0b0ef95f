// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/remove_tree.h"

#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QFile>
#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd {
namespace {

/// Keeps one directory open and does not recurse, because a workload chooses the tree's depth.
class TreeRemover {
public:
    /// Returns the errno of the first failure, or 0.
    int run(const QByteArray &path)
    {
        struct stat info {};
        if (lstat(path.constData(), &info) != 0)
            return errno == ENOENT || errno == ENOTDIR ? 0 : errno;
        if (!S_ISDIR(info.st_mode))
            return unlink(path.constData()) == 0 || errno == ENOENT ? 0 : errno;
        if (rmdir(path.constData()) != 0)
            enter(path);
        while (!m_levels.isEmpty()) {
            if (m_levels.last().subdirectories.isEmpty())
                leave();
            else
                enter(m_levels.last().subdirectories.takeLast());
        }
        return m_error;
    }

private:
    using Directory = std::unique_ptr<DIR, int (*)(DIR *)>;
    struct Level {
        QByteArray name;
        dev_t device;
        ino_t inode;
        QByteArrayList subdirectories; ///< not yet entered
    };

    int current() const { return m_levels.isEmpty() ? AT_FDCWD : dirfd(m_directory.get()); }

    void note(int error)
    {
        if (m_error == 0 && error != ENOENT)
            m_error = error;
    }

    Directory openDirectory(const char *name, struct stat &info)
    {
        FileDescriptor file(
            // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here
            openat(current(), name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
        const bool isOpen = file.isValid() && fstat(file.get(), &info) == 0;
        Directory directory(isOpen ? fdopendir(file.get()) : nullptr, closedir);
        if (directory)
            (void)file.release();
        else
            note(errno);
        return directory;
    }

    void enter(const QByteArray &name)
    {
        struct stat info {};
        Directory directory = openDirectory(name.constData(), info);
        if (!directory)
            return;
        if (!m_levels.isEmpty() && info.st_dev != m_levels.last().device)
            return note(EXDEV);
        m_directory = std::move(directory);
        m_levels.append({name, info.st_dev, info.st_ino, {}});
        while (const dirent *entry = readdir(m_directory.get())) {
            const char *const child = entry->d_name;
            if (qstrcmp(child, ".") == 0 || qstrcmp(child, "..") == 0 ||
                unlinkat(current(), child, 0) == 0 ||
                (errno == EISDIR && unlinkat(current(), child, AT_REMOVEDIR) == 0))
                continue;
            // A mount point gives EBUSY whatever it holds, so it is never entered.
            if (errno == ENOTEMPTY || errno == EEXIST)
                m_levels.last().subdirectories.append(child);
            else
                note(errno);
        }
    }

    void leave()
    {
        const QByteArray name = m_levels.takeLast().name;
        if (!m_levels.isEmpty()) {
            struct stat info {};
            m_directory = openDirectory("..", info);
            // If the directory has been moved, its new parent may be outside the tree.
            if (!m_directory || info.st_dev != m_levels.last().device ||
                info.st_ino != m_levels.last().inode) {
                m_levels.clear();
                return note(ESTALE);
            }
        }
        // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() cannot fail here
        if (unlinkat(current(), name.constData(), AT_REMOVEDIR) != 0)
            note(errno);
    }

    QList<Level> m_levels; ///< from the top to m_directory
    Directory m_directory{nullptr, closedir};
    int m_error = 0;
};

} // namespace

Result<void> removeTree(const QString &path)
{
    QByteArray name = QFile::encodeName(path);
    while (name.endsWith('/')) // the kernel would follow a link
        name.chop(1);
    const QByteArray last = name.mid(name.lastIndexOf('/') + 1);
    const bool isRoot = name.isEmpty() && !path.isEmpty();
    const int error = isRoot || last == "." || last == ".." ? EINVAL : TreeRemover().run(name);
    if (error != 0)
        return fail(errnoError("Cannot remove " + path, error));
    return {};
}

Task<> eraseTree(QString path)
{
    const os::Command command{{"rm", "-rf", "--one-file-system", "--", std::move(path)}};
    QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
    if (ran->exitCode != 0)
        co_return fail(code::io, QString::fromUtf8(ran->errors).section(u'\n', 0, 0));
    co_return {};
}

} // namespace qd
