// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <sys/mount.h>
#include <sys/stat.h>

/// The mounts of a container in a user namespace. They translate the owners of files, so images and
/// volumes keep the IDs that the container sees. runc 1.1 cannot make such mounts itself.
namespace qd::monitor {

/// In the bundle of such a container: a link to the namespace. The link's owner is its root.
inline constexpr const char *kUsersLink = "/users";
/// In the bundle: links to the sources of its mounts. The name of a read-only one starts with "r".
inline constexpr const char *kSourceLinks = "/sources/";
/// Has `rootfs` and those sources, but only in the monitor's mount namespace. The container's root
/// could not reach them through the agent's private directories.
inline constexpr const char *kMappedDirectory = "/run/quarterdeck-mapped/";

/// Lets the container reopen a pipe, as /dev/stdout. Does nothing without a user namespace.
inline bool givePipesToContainer(const std::string &bundle, const std::vector<int> &files)
{
    struct stat link {};
    return lstat((bundle + kUsersLink).c_str(), &link) != 0 ||
           std::ranges::all_of(files, [&link](int file) {
               return file < 0 || fchown(file, link.st_uid, link.st_gid) == 0;
           });
}

/// Creates `target` if it is missing. Returns an error message, or nothing.
inline std::string
mountMapped(int users, const std::string &link, const std::string &target, bool readOnly)
{
    std::error_code unresolved; // then open_tree() fails too
    const std::string source = std::filesystem::canonical(link, unresolved);
    const FileDescriptor tree(
        open_tree(AT_FDCWD, source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
    const auto set = [&tree](mount_attr change) {
        return mount_setattr(
                   tree.get(), "", AT_EMPTY_PATH | AT_RECURSIVE, &change, sizeof change) == 0;
    };
    struct stat about {};
    if (!tree.isValid() || fstat(tree.get(), &about) != 0)
        return "Cannot open " + link + ": " + strerror(errno);
    // Such a file, like this program as a pod's init, is as usable with any owner.
    const bool isPublic = readOnly && S_ISREG(about.st_mode) && (about.st_mode & S_IROTH) != 0;
    if (!set({.attr_set = MOUNT_ATTR_IDMAP, .userns_fd = uint64_t(users)}) && !isPublic)
        return "hostUsers: false needs Linux 6.3 and file systems with ID-mapped mounts. Cannot "
               "map " +
               source + ": " + strerror(errno);
    const int made =
        S_ISDIR(about.st_mode) ? mkdir(target.c_str(), 0) : mknod(target.c_str(), S_IFREG, 0);
    constexpr int kFlags = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS;
    if ((made != 0 && errno != EEXIST) || (readOnly && !set({.attr_set = MOUNT_ATTR_RDONLY})) ||
        move_mount(tree.get(), "", AT_FDCWD, target.c_str(), kFlags) != 0)
        return "Cannot mount " + source + ": " + strerror(errno);
    return {};
}

/// Fills kMappedDirectory, and covers each layer of the image with a mapped mount of itself. Needs
/// a private mount namespace. Returns an error message, or nothing.
inline std::string mapMounts(int users, const std::string &bundle, const std::string &data)
{
    const std::string directory = kMappedDirectory;
    // A user namespace may mount proc and sysfs only beside instances without covered files, which
    // a local cluster's node lacks. The container does not get these two.
    if (mount("tmpfs", kMappedDirectory, "tmpfs", 0, "mode=0755") != 0 ||
        chdir(kMappedDirectory) != 0 || mkdir("rootfs", 0) != 0 || mkdir("proc", 0) != 0 ||
        mkdir("sys", 0) != 0 || mount("proc", "proc", "proc", 0, nullptr) != 0 ||
        mount("sysfs", "sys", "sysfs", 0, nullptr) != 0)
        return "Cannot mount " + directory + ": " + strerror(errno);
    std::error_code missing;
    for (const auto &link : std::filesystem::directory_iterator(bundle + kSourceLinks, missing)) {
        const std::string name = link.path().filename();
        if (auto error = mountMapped(users, link.path(), directory + name, name[0] == 'r');
            !error.empty())
            return error;
    }
    for (const auto &layer : std::filesystem::directory_iterator(data + "/layers", missing)) {
        if (auto error = mountMapped(users, layer.path(), layer.path(), true); !error.empty())
            return error;
    }
    return missing ? mountMapped(users, data + "/lower", data + "/lower", true) : "";
}

} // namespace qd::monitor
