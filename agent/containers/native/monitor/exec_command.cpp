// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/monitor/cgroups.h"
#include "agent/containers/native/monitor/commands.h"
#include "agent/containers/native/monitor/descriptor_passing.h"
#include "agent/containers/native/monitor/kill_session.h"
#include "agent/containers/native/monitor/process.h"
#include "agent/containers/native/monitor/protocol.h"
#include "agent/containers/native/probe_runner/messages.h"

#include <cstdio>
#include <cstdlib>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>

namespace qd::monitor {

extern const std::string_view kProbeRunnerProgram; // see embed_runner.cmake

namespace {

/// Returns the child's exit code. Kills its session if the agent disconnects first.
int waitOrKill(pid_t pid)
{
    const FileDescriptor process = openProcess(pid);
    pollfd watched[] = {{process.get(), POLLIN, 0}, {kExecChannel, POLLIN, 0}};
    while (poll(watched, 2, -1) < 0 && errno == EINTR) {
    }
    if (watched[0].revents == 0)
        killSession(pid);
    return waitForExit(pid);
}

bool seal(const FileDescriptor &file)
{
    return fcntl(
               file.get(), F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) ==
           0;
}

FileDescriptor sealedProbeRunner()
{
    FileDescriptor copy(memfd_create(proberunner::kName, MFD_CLOEXEC | MFD_ALLOW_SEALING));
    if (!writeFully(copy.get(), kProbeRunnerProgram) || !seal(copy))
        return {};
    return copy;
}

/// A container could overwrite the node's own file through /proc.
FileDescriptor sealedCopyOfProgram()
{
    const FileDescriptor program(open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
    FileDescriptor copy(memfd_create("quarterdeck-files", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    ssize_t size = 1;
    while (size > 0)
        size = sendfile(copy.get(), program.get(), nullptr, 1 << 30);
    if (size < 0 || !seal(copy))
        return {};
    return copy;
}

/// The agent recognizes a container's connections by their cgroup v2. On a hybrid hierarchy, the
/// command would keep the agent's, so runc is started in the container's.
pid_t spawnInContainerCgroup(Spawn runc)
{
    const auto own = ownCgroup("\n0::");
    const auto target = cgroupOf(readSmallFile("../pid"), "\n0::");
    if (access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) != 0 || !own || own == target)
        return spawnProcess(std::move(runc));
    if (!target || !joinUnifiedCgroup(*target))
        return -1;
    const pid_t pid = spawnProcess(std::move(runc));
    joinUnifiedCgroup(*own); // otherwise the unit's end kills this process before its report
    return pid;
}

/// Returns the command's PID, or 0 after printing an error.
pid_t startCommand(const RuncContainer &container, const std::string &mode)
{
    const bool hasTerminal = mode == "terminal";
    Spawn runc;
    runc.arguments = {container.program, "--root", container.stateDirectory, "--log", "/dev/null"};
    runc.arguments.insert(runc.arguments.end(), {"exec", "--detach"});
    runc.arguments.insert(runc.arguments.end(), {"--process", "process.json", "--pid-file", "pid"});
    FileDescriptor listener;
    if (hasTerminal) {
        listener = listenForTerminal();
        runc.arguments.insert(runc.arguments.end(), {"--console-socket", kConsoleSocket});
    }
    const bool isRunner = mode == proberunner::kMode;
    runc.descriptors = {STDIN_FILENO, STDOUT_FILENO, isRunner ? -1 : STDERR_FILENO};
    runc.environment.emplace_back("GOGC=400"); // runc then ends before its first collection
    FileDescriptor tool;
    if (isRunner)
        tool = sealedProbeRunner();
    else if (mode == "tool")
        tool = sealedCopyOfProgram();
    if (tool.isValid()) {
        runc.arguments.insert(runc.arguments.end(), {"--preserve-fds", "1"});
        runc.descriptors.push_back(tool.get());
    } else if (mode != "pipes" && !hasTerminal) {
        perror("Cannot copy the file tool");
        return 0;
    }
    runc.arguments.push_back(container.id);
    const pid_t runcPid = spawnInContainerCgroup(std::move(runc));
    if (runcPid < 0)
        perror(container.program.c_str());
    // Not interrupted by a disconnect: only runc's PID file says which process to kill.
    if (waitForExit(runcPid) != 0)
        return 0;
    const pid_t pid = atoi(readSmallFile("pid").c_str());
    SocketMessage started{isRunner ? std::to_string(pid) : kExecStarted, {}};
    if (hasTerminal)
        started.descriptor = acceptTerminal(listener);
    if (pid > 0)
        sendMessage(kExecChannel, std::move(started));
    return pid;
}

} // namespace

int execute(const RuncContainer &container, const std::string &directory, const std::string &mode)
{
    const pid_t background = chdir(directory.c_str()) == 0 ? fork() : -1;
    if (background < 0)
        perror(directory.c_str());
    if (background != 0)
        return background < 0 ? 1 : 0;
    setsid();
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const pid_t pid = startCommand(container, mode);
    for (const char *name : {"process.json", "pid", kConsoleSocket})
        unlink(name);
    rmdir(directory.c_str());
    if (pid <= 0)
        return 1;
    if (mode == proberunner::kMode)
        return 0;
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        close(stream);
    sendMessage(kExecChannel, {std::to_string(waitOrKill(pid)), {}});
    return 0;
}

} // namespace qd::monitor
