// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/crash_report.h"
#include "shared/base/sanitizers.h"

#include <csignal>
#include <cstdio>
#include <execinfo.h>
#include <unistd.h>

namespace qd {
namespace {

constexpr int kMostCalls = 64;

/// Not all of this may be called in a handler; it is the last thing that the process does, and
/// SIGALRM ends it should it hang.
[[maybe_unused]] void tellAndFall(int number)
{
    signal(SIGALRM, SIG_DFL);
    alarm(5);
    char line[64];
    const int size = snprintf(line, sizeof line, "crashed by signal %d, backtrace:\n", number);
    (void)!write(STDERR_FILENO, line, size_t(size));
    void *calls[kMostCalls];
    backtrace_symbols_fd(calls, backtrace(calls, kMostCalls), STDERR_FILENO);
    raise(number); // SA_RESETHAND has given it its own meaning again
}

} // namespace

void reportCrashes()
{
#ifndef QD_ADDRESS_SANITIZER
    void *first[1];
    backtrace(first, 1); // loads what it needs, which a handler must not
    struct sigaction action = {};
    action.sa_handler = tellAndFall;
    action.sa_flags = int(SA_RESETHAND | SA_NODEFER);
    for (const int number : {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL})
        sigaction(number, &action, nullptr);
#endif
}

} // namespace qd
