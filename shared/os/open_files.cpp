// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/open_files.h"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

namespace qd {

namespace {

constexpr rlim_t kTableSize = 16'384; ///< 128 KiB of the kernel's

/// The table doubles when it is full, and never shrinks. In a process with threads whoever opens
/// that file waits until each processor has looked up from its work, 10 to 20 ms.
void growTable(rlim_t size)
{
    const int last = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, int(size - 1));
    if (last >= 0)
        close(last);
}

Error limitStays()
{
    const QString why = qt_error_string(errno);
    return {code::io, QStringLiteral("cannot raise the open file limit: ") + why, {}, nullptr};
}

} // namespace

Result<void> makeRoomForOpenFiles()
{
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return fail(limitStays());
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
        return fail(limitStays());
    growTable(std::min(kTableSize, limit.rlim_cur));
    return {};
}

} // namespace qd
