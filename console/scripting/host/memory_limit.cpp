// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/memory_limit.h"

#include "console/scripting/script_supervisor.h"

#include <fstream>
#include <sys/resource.h>
#include <thread>
#include <unistd.h>

namespace qd::scripting {
namespace {

/// About the fastest that a script fills new memory.
constexpr qint64 kMaxBytesPerMs = 4 << 20;

qint64 privateBytes()
{
    qint64 size = 0;
    qint64 resident = 0;
    qint64 shared = 0;
    std::ifstream("/proc/self/statm") >> size >> resident >> shared;
    return (resident - shared) * sysconf(_SC_PAGESIZE);
}

} // namespace

Result<void> limitMemory(int memoryMiB)
{
    const qint64 atStart = privateBytes();
    const rlimit noCore{0, 0};
    if (atStart == 0 || setrlimit(RLIMIT_CORE, &noCore) != 0)
        return fail(code::io, "Cannot limit the script's memory; is /proc mounted?");
    std::signal(kMemorySignal, SIG_DFL);
    // In its own thread, because the others can block.
    std::thread([limit = atStart + (qint64(memoryMiB) << 20)] {
        for (qint64 used = privateBytes(); used <= limit; used = privateBytes())
            std::this_thread::sleep_for(
                std::chrono::milliseconds(5 + (limit - used) / kMaxBytesPerMs));
        std::raise(kMemorySignal);
        std::raise(SIGKILL); // if that signal is blocked
    }).detach();
    return {};
}

} // namespace qd::scripting
