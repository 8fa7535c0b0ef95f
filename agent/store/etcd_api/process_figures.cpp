// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/process_figures.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"

#include <QDir>
#include <ctime>
#include <sys/resource.h>
#include <unistd.h>

namespace qd::etcd {

namespace {

double secondsOf(clockid_t clock)
{
    timespec now = {};
    clock_gettime(clock, &now);
    return double(now.tv_sec) + double(now.tv_nsec) / 1e9;
}

} // namespace

ProcessFigures ProcessFigures::now()
{
    ProcessFigures out;
    out.cpuSeconds = secondsOf(CLOCK_PROCESS_CPUTIME_ID);
    out.openFiles = QDir(QStringLiteral("/proc/self/fd"))
                        .entryList(QDir::NoDotAndDotDot | QDir::AllEntries | QDir::System)
                        .size();
    rlimit limit = {};
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        out.maxFiles = limit.rlim_cur;
    const QByteArrayList pages = readOrEmpty(QStringLiteral("/proc/self/statm")).split(' ');
    const auto pageSize = quint64(sysconf(_SC_PAGESIZE));
    out.virtualBytes = pages.value(0).toULongLong() * pageSize;
    out.residentBytes = pages.value(1).toULongLong() * pageSize;
    const auto stat = parseProcStat(readOrEmpty(QStringLiteral("/proc/self/stat")));
    const double sinceBoot =
        double(stat.value_or(ProcStat()).startTicks) / double(sysconf(_SC_CLK_TCK));
    out.startedSeconds = secondsOf(CLOCK_REALTIME) - secondsOf(CLOCK_BOOTTIME) + sinceBoot;
    return out;
}

} // namespace qd::etcd
