// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <sys/wait.h>
#include <unistd.h>

namespace qd::monitor {

/// PID 1 of a container: runs the command, forwards signals to it, and reaps orphans. Returns the
/// command's exit status as a shell would.
inline int runAsInit(char **command)
{
    sigset_t all;
    sigset_t original;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &original);
    const pid_t child = fork();
    if (child == 0) {
        // As the foreground group, it gets a terminal's signals once. Without a terminal this
        // fails.
        setpgid(0, 0);
        tcsetpgrp(STDIN_FILENO, getpid());
        sigprocmask(SIG_SETMASK, &original, nullptr);
        execvp(command[0], command);
    }
    if (child <= 0) {
        const int status = errno == ENOENT ? 127 : 126;
        perror(command[0]);
        return status;
    }
    for (;;) {
        if (const int number = sigwaitinfo(&all, nullptr); number > 0 && number != SIGCHLD)
            kill(child, number);
        int status = 0;
        for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (ended == child)
                return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        }
    }
}

} // namespace qd::monitor
