// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/monitor/kill_session.h"

#include "agent/containers/native/monitor/process.h"
#include "agent/containers/native/monitor/protocol.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <dirent.h>
#include <map>
#include <optional>
#include <poll.h>
#include <sys/ptrace.h>

namespace qd::monitor {
namespace {

using Deadline = std::chrono::steady_clock::time_point;
using Parents = std::map<pid_t, pid_t>; ///< by child

constexpr std::chrono::milliseconds kReapTimeout{1000};

pid_t parentOf(pid_t pid)
{
    const std::string stat = readSmallFile("/proc/" + std::to_string(pid) + "/stat");
    const size_t field = stat.rfind(')') + sizeof ") S" - 1;
    return field < stat.size() ? atoi(stat.c_str() + field) : 0;
}

/// Repeats until a pass finds no new process, because a process may fork meanwhile.
Parents stopSession(pid_t leader)
{
    Parents stopped;
    for (size_t known = SIZE_MAX; known != stopped.size();) {
        known = stopped.size();
        DIR *processes = opendir("/proc");
        if (!processes)
            break;
        while (const dirent *entry = readdir(processes)) {
            const pid_t pid = atoi(entry->d_name);
            if (pid > 0 && getsid(pid) == leader && stopped.emplace(pid, parentOf(pid)).second)
                kill(pid, SIGSTOP);
        }
        closedir(processes);
    }
    return stopped;
}

/// The status of a traced process that has stopped or ended.
std::optional<int> nextStatus(pid_t pid, Deadline deadline)
{
    constexpr useconds_t kPollUs = 200;
    for (int status = 0; std::chrono::steady_clock::now() < deadline; usleep(kPollUs)) {
        if (const pid_t changed = waitpid(pid, &status, __WALL | WNOHANG); changed != 0)
            return changed > 0 ? std::optional(status) : std::nullopt;
    }
    return std::nullopt;
}

/// False if the process is about to make a system call that is no part of waiting for a child.
bool isOnlyWaiting(pid_t pid)
{
    static constexpr unsigned long kWaitingCalls[] = {
        SYS_wait4,         SYS_waitid,         SYS_read,         SYS_close,
        SYS_ppoll,         SYS_rt_sigaction,   SYS_rt_sigreturn, SYS_rt_sigprocmask,
        SYS_rt_sigsuspend, SYS_restart_syscall};
    __ptrace_syscall_info call{};
    if (ptrace(PTRACE_GET_SYSCALL_INFO, pid, sizeof call, &call) <= 0)
        return false;
    if (call.op != PTRACE_SYSCALL_INFO_ENTRY)
        return true;
    // A shell prints "Killed" for each process of a pipeline.
    if (call.entry.nr == SYS_write || call.entry.nr == SYS_writev)
        return call.entry.args[0] == STDERR_FILENO;
    return std::ranges::count(kWaitingCalls, call.entry.nr) > 0;
}

/// Steps a stopped process until it has reaped its dead children, and kills it.
void killAfterReaping(pid_t pid, const std::vector<pid_t> &children)
{
    const auto deadline = [] { return std::chrono::steady_clock::now() + kReapTimeout; };
    const auto exists = [](pid_t child) { return kill(child, 0) == 0; };
    const FileDescriptor process = openProcess(pid);
    const bool isTraced =
        !children.empty() && ptrace(PTRACE_SEIZE, pid, nullptr, long(PTRACE_O_TRACESYSGOOD)) == 0;
    for (const Deadline end = deadline(); isTraced;) {
        const auto status = nextStatus(pid, end);
        if (!status || !WIFSTOPPED(*status) || std::ranges::none_of(children, exists) ||
            !isOnlyWaiting(pid))
            break;
        ptrace(PTRACE_SYSCALL, pid, nullptr, long(WSTOPSIG(*status) == SIGCHLD ? SIGCHLD : 0));
    }
    kill(pid, SIGKILL);
    pollfd ended{process.get(), POLLIN, 0};
    if (process.isValid())
        poll(&ended, 1, int(kReapTimeout.count()));
    if (isTraced) // the parent can reap it only after the tracer has
        nextStatus(pid, deadline());
}

void killTree(pid_t pid, const std::multimap<pid_t, pid_t> &byParent)
{
    std::vector<pid_t> children;
    for (auto [child, end] = byParent.equal_range(pid); child != end; ++child) {
        killTree(child->second, byParent);
        children.push_back(child->second);
    }
    killAfterReaping(pid, children);
}

} // namespace

void killSession(pid_t leader)
{
    kill(leader, SIGSTOP);
    Parents parents = stopSession(leader);
    parents[leader] = 0;
    std::multimap<pid_t, pid_t> byParent;
    for (const auto &[child, parent] : parents)
        byParent.emplace(parent, child);
    for (const auto &[child, parent] : parents) {
        if (!parents.contains(parent))
            killTree(child, byParent);
    }
    // A process that was forking when it was stopped may have a child that the last pass missed.
    for (const auto &late : stopSession(leader))
        kill(late.first, SIGKILL);
}

void killProbe(const std::string &containerId, pid_t runner)
{
    const std::string groups = readSmallFile("/proc/" + std::to_string(runner) + "/cgroup");
    if (groups.find(kCgroupPrefix + containerId) == std::string::npos)
        return; // its PID may have been reused
    DIR *processes = opendir("/proc");
    if (!processes)
        return;
    while (const dirent *entry = readdir(processes)) {
        if (const pid_t pid = atoi(entry->d_name); pid > 0 && parentOf(pid) == runner)
            killSession(pid);
    }
    closedir(processes);
    kill(runner, SIGCONT); // it has to reap the command, and to see its pipes close
}

} // namespace qd::monitor
