// SPDX-License-Identifier: GPL-3.0-or-later
// qd-probe: stays in a container and starts its exec probes, one at a time. They inherit the
// confinement that `runc exec` has given it. Without a C library, it needs only a few pages.
#include "agent/containers/native/probe_runner/messages.h"
#include "agent/containers/native/probe_runner/system_calls.h"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

namespace qd::proberunner {
namespace {

// Its descriptors.
constexpr int kRequests = 0;
constexpr int kResponses = 1;
constexpr int kNullDevice = 2;
constexpr int kOwnProgram = 3;

[[noreturn]] void quit()
{
    for (;;)
        call(SYS_exit, 1);
}

const char *nextString(const char *text)
{
    while (*text != '\0')
        ++text;
    return text + 1;
}

/// Returns only if the command cannot be started.
void execute(const char *request, const char *end, char **environment)
{
    const char *const paths = nextString(request);
    const char *separator = paths;
    while (*separator != '\0')
        separator = nextString(separator);
    const char *arguments[kMaxRequestBytes];
    int count = 0;
    for (const char *word = separator + 1; word < end; word = nextString(word))
        arguments[count++] = word;
    arguments[count] = nullptr;
    if (call(SYS_chdir, request) != 0)
        return;
    for (const char *path = paths; path != separator; path = nextString(path)) {
        // Only runc decides whether to skip a file that exists but does not start.
        const long access = call(SYS_faccessat, AT_FDCWD, path, F_OK);
        if (access != -ENOENT && access != -ENOTDIR && access != -EACCES) {
            call(SYS_execve, path, arguments, environment);
            return;
        }
    }
}

/// Not inlined, so that only the child touches the stack for the arguments.
[[noreturn, gnu::noinline]] void
becomeCommand(const char *request, const char *end, char **environment, int output)
{
    const long responses = call(SYS_fcntl, kResponses, F_DUPFD_CLOEXEC);
    call(SYS_setsid);
    call(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL); // otherwise no timeout would apply to it
    call(SYS_dup3, kNullDevice, STDIN_FILENO);
    call(SYS_dup3, output, STDOUT_FILENO);
    call(SYS_dup3, output, STDERR_FILENO);
    if (responses >= 0)
        execute(request, end, environment);
    static constexpr Response refusal{kNotStarted, 0, {}};
    call(SYS_write, responses, &refusal, sizeof refusal);
    quit();
}

/// Reads only what is in the pipe now, because a background process may keep writing.
void readOutput(int pipe, Response &response)
{
    int left = 0;
    call(SYS_ioctl, pipe, FIONREAD, &left);
    while (left > 0) {
        const uint64_t offset = response.outputBytes % kTailBytes;
        const long size = call(SYS_read, pipe, response.tail + offset, kTailBytes - offset);
        if (size <= 0)
            return;
        response.outputBytes += size;
        left -= int(size);
    }
}

/// Leaves no zombie to the container's first process, which often reaps nothing.
[[noreturn]] void killAndQuit(long child)
{
    call(SYS_prctl, PR_SET_CHILD_SUBREAPER, 1);
    call(SYS_kill, child, SIGKILL); // it may not lead its group yet
    call(SYS_kill, -child, SIGKILL);
    call(SYS_wait4, child);
    while (call(SYS_wait4, -child) > 0) {
    }
    quit();
}

void awaitCommand(long child, int output, Response &response)
{
    constexpr int kSignalBase = 128;
    const int process = int(call(SYS_pidfd_open, child));
    pollfd watched[] = {{process, POLLIN, 0}, {output, POLLIN, 0}, {kRequests, POLLIN, 0}};
    response.outputBytes = 0;
    while (watched[0].revents == 0) {
        if (process < 0 || call(SYS_ppoll, watched, 3) < 0 || watched[2].revents != 0)
            killAndQuit(child);
        readOutput(output, response);
    }
    int status = 0;
    if (call(SYS_wait4, child, &status) != child)
        quit();
    response.exitCode = WIFSIGNALED(status) ? kSignalBase + WTERMSIG(status) : WEXITSTATUS(status);
    call(SYS_close, process);
}

} // namespace

/// It exits after any failure, and the agent then uses runc. `stack` holds the number of arguments,
/// the arguments, a null pointer and the environment.
extern "C" [[noreturn]] void serveProbes(long *stack)
{
    char **const environment = reinterpret_cast<char **>(stack + stack[0] + 2);
    call(SYS_prctl, PR_SET_DUMPABLE, 0); // hides its pipes in /proc
    call(SYS_prctl, PR_SET_NAME, kName);
    call(SYS_close, kOwnProgram);
    call(SYS_chdir, "/");
    static Response response;
    static char request[kMaxRequestBytes];
    for (;;) {
        const long size = call(SYS_read, kRequests, request, sizeof request);
        int output[2] = {-1, -1};
        if (size <= 0 || call(SYS_pipe2, output, O_CLOEXEC) != 0)
            quit();
        const long child = call(SYS_clone, SIGCHLD);
        if (child < 0)
            quit();
        if (child == 0)
            becomeCommand(request, request + size, environment, output[1]);
        awaitCommand(child, output[0], response);
        call(SYS_close, output[0]);
        call(SYS_close, output[1]);
        call(SYS_write, kResponses, &response, sizeof response);
    }
}

} // namespace qd::proberunner
