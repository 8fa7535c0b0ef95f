// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <sched.h>
#include <string>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/// An image of several layers is a directory `layers` with the symbolic links 0, 1, ... to the
/// lower directories of an overlay, lowest first. No Qt: the container monitor uses this too.
namespace qd {

/// The overlay option for `parent`/layers, relative to `parent`. Empty if there are no layers.
inline std::string lowerLayersOption(const std::string &parent)
{
    std::string paths;
    for (int i = 0;; ++i) {
        const std::string name = "/layers/" + std::to_string(i);
        struct stat about {};
        if (lstat((parent + name).c_str(), &about) != 0)
            return i == 0 ? paths : "lowerdir=" + paths;
        paths.insert(0, name.substr(1) + (i == 0 ? "" : ":"));
    }
}

/// Moves the calling thread into `directory` and into a private mount namespace, and mounts an
/// overlay there, which ends with the thread. Sets errno. It is async-signal-safe.
inline bool mountPrivateOverlay(const char *directory, const char *target, const char *options)
{
    return unshare(CLONE_NEWNS) == 0 &&
           mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
           chdir(directory) == 0 && mount("overlay", target, "overlay", 0, options) == 0;
}

} // namespace qd
