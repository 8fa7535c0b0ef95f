// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/process_figures.h"

#include "shared/os/proc.h"
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::nodeunits {

namespace {

QString userOf(quint32 pid)
{
    struct stat about {};
    if (::stat(QByteArray("/proc/" + QByteArray::number(pid)).constData(), &about) != 0)
        return {};
    char room[1024];
    passwd entry{};
    passwd *found = nullptr;
    if (getpwuid_r(about.st_uid, &entry, room, sizeof room, &found) == 0 && found)
        return QString::fromLocal8Bit(entry.pw_name);
    return QString::number(about.st_uid);
}

} // namespace

std::optional<ProcessFigures> figuresFrom(const QByteArray &stat, qint64 tickMs, qint64 pageBytes)
{
    const auto fields = parseProcStat(stat);
    if (!fields)
        return std::nullopt;
    ProcessFigures out;
    out.name = QString::fromUtf8(fields->name);
    out.state = QChar::fromLatin1(fields->state);
    out.parent = fields->parent;
    out.threads = fields->threads;
    out.cpuMs = fields->cpuTicks * tickMs;
    out.memory = fields->residentPages * pageBytes;
    out.begun = fields->startTicks;
    return out;
}

std::optional<ProcessFigures> readFigures(quint32 pid)
{
    static const qint64 tickMs = 1000 / sysconf(_SC_CLK_TCK);
    static const qint64 pageBytes = sysconf(_SC_PAGESIZE);
    auto out = figuresFrom(procFile(pid_t(pid), "stat"), tickMs, pageBytes);
    if (!out)
        return out;
    out->user = userOf(pid);
    const QByteArray io = procFile(pid_t(pid), "io");
    out->readBytes = numberAfter(io, "read_bytes:");
    out->writtenBytes = numberAfter(io, "write_bytes:");
    return out;
}

} // namespace qd::nodeunits
