// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <spawn.h>
#include <string>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <vector>

/// Process helpers without Qt, for the monitor and the agent's worker threads.
namespace qd::monitor {

struct Spawn {
    std::vector<std::string> arguments; ///< the first is the program, searched in PATH
    /// The child's descriptors from 0 on; all others are closed. A negative one is /dev/null.
    /// None may be lower than its position.
    std::vector<int> descriptors = {-1, -1, -1};
    std::vector<std::string> environment = {"PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"};
    int directory = -1; ///< a descriptor of the working directory; negative: the caller's
};

/// Starts a process with default signal handling. On failure, returns -1 and sets errno.
inline pid_t spawnProcess(Spawn spawn)
{
    const auto pointers = [](std::vector<std::string> &strings) {
        std::vector<char *> out;
        out.reserve(strings.size() + 1);
        for (std::string &string : strings)
            out.push_back(string.data());
        out.push_back(nullptr);
        return out;
    };
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    if (spawn.directory >= 0)
        posix_spawn_file_actions_addfchdir_np(&actions, spawn.directory);
    int target = 0;
    for (const int source : spawn.descriptors) {
        if (source < 0)
            posix_spawn_file_actions_addopen(&actions, target++, "/dev/null", O_RDWR, 0);
        else
            posix_spawn_file_actions_adddup2(&actions, source, target++);
    }
    posix_spawn_file_actions_addclosefrom_np(&actions, target);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t signalSet;
    sigemptyset(&signalSet);
    posix_spawnattr_setsigmask(&attributes, &signalSet);
    sigfillset(&signalSet);
    posix_spawnattr_setsigdefault(&attributes, &signalSet);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    pid_t pid = -1;
    const int error = posix_spawnp(
        &pid, spawn.arguments.front().c_str(), &actions, &attributes,
        pointers(spawn.arguments).data(), pointers(spawn.environment).data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    errno = error;
    return error == 0 ? pid : -1;
}

/// Waits for a child. Returns its exit code as a shell reports it, or 255 if there is no such
/// child.
inline int waitForExit(pid_t pid)
{
    constexpr int kUnknown = 255;
    constexpr int kSignalBase = 128;
    int status = 0;
    while (pid > 0 && waitpid(pid, &status, 0) < 0) {
        if (errno != EINTR)
            return kUnknown;
    }
    if (pid <= 0)
        return kUnknown;
    return WIFSIGNALED(status) ? kSignalBase + WTERMSIG(status) : WEXITSTATUS(status);
}

/// A descriptor that becomes readable when the process exits.
inline FileDescriptor openProcess(pid_t pid)
{
    return FileDescriptor(int(syscall(SYS_pidfd_open, pid, 0)));
}

struct Pipe {
    FileDescriptor reader;
    FileDescriptor writer;
};

/// Both ends are invalid on failure.
inline Pipe makePipe()
{
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) != 0)
        return {};
    return {FileDescriptor(ends[0]), FileDescriptor(ends[1])};
}

inline void setNonBlocking(const FileDescriptor &file)
{
    fcntl(file.get(), F_SETFL, fcntl(file.get(), F_GETFL) | O_NONBLOCK);
}

/// Reads until the end, an error or `maxBytes`. Does not wait on a non-blocking descriptor.
inline std::string readAvailable(int file, size_t maxBytes)
{
    std::string out;
    char buffer[16 * 1024];
    while (out.size() < maxBytes) {
        const ssize_t size = read(file, buffer, std::min(sizeof buffer, maxBytes - out.size()));
        if (size > 0)
            out.append(buffer, size_t(size));
        else if (size == 0 || errno != EINTR)
            break;
    }
    return out;
}

inline bool writeFully(int file, std::string_view bytes)
{
    while (!bytes.empty()) {
        const ssize_t size = write(file, bytes.data(), bytes.size());
        if (size >= 0)
            bytes.remove_prefix(size_t(size));
        else if (errno != EINTR)
            return false;
    }
    return true;
}

/// The first 64 KiB of a file; empty if it cannot be read.
inline std::string readSmallFile(const std::string &path)
{
    constexpr size_t kMaxBytes = 64 * 1024;
    const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    return readAvailable(file.get(), kMaxBytes);
}

/// Replaces a file atomically, without fsync. On failure, sets errno.
inline bool replaceFile(const std::string &path, std::string_view bytes)
{
    const std::string temporary = path + ".tmp";
    const FileDescriptor file(
        open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (file.isValid() && writeFully(file.get(), bytes) &&
        rename(temporary.c_str(), path.c_str()) == 0)
        return true;
    const int error = errno;
    unlink(temporary.c_str());
    errno = error;
    return false;
}

} // namespace qd::monitor
