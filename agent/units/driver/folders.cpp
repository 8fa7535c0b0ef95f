// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/folders.h"

#include <QFile>
#include <cerrno>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <memory>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

struct CloseDir {
    void operator()(DIR *dir) const { closedir(dir); }
};

bool giveAt(int parent, const char *name, uid_t uid, gid_t gid)
{
    struct stat found {};
    if (fstatat(parent, name, &found, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT;
    bool all = fchownat(parent, name, uid, gid, AT_SYMLINK_NOFOLLOW) == 0; // drops set-uid
    const int folder = S_ISDIR(found.st_mode)
                           ? openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                           : -1;
    if (folder < 0)
        return all && !S_ISDIR(found.st_mode);
    const std::unique_ptr<DIR, CloseDir> dir(fdopendir(folder));
    while (const dirent *entry = dir ? readdir(dir.get()) : nullptr) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            all = giveAt(dirfd(dir.get()), entry->d_name, uid, gid) && all;
    }
    return all && dir;
}

} // namespace

ExactMode::ExactMode(uint mode)
    : m_before(umask(mode_t(~mode & 0777)))
{
}

ExactMode::~ExactMode()
{
    umask(mode_t(m_before));
}

bool makeFolders(const QString &path, uint mode)
{
    const ExactMode exact(mode);
    for (qsizetype slash = path.indexOf(u'/', 1); slash != -2;
         slash = slash < 0 ? -2 : path.indexOf(u'/', slash + 1)) {
        const QByteArray folder = QFile::encodeName(slash < 0 ? path : path.left(slash));
        if (mkdir(folder.constData(), mode) != 0 && errno != EEXIST)
            return false;
    }
    return true;
}

bool makeFoldersAbove(const QString &path, uint mode)
{
    const qsizetype slash = path.lastIndexOf(u'/');
    return slash <= 0 || makeFolders(path.left(slash), mode);
}

bool giveTree(int folder, uint uid, uint gid)
{
    return giveAt(folder, ".", uid, gid);
}

} // namespace qd::units
