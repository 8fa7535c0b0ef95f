// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/process_figures.h"

#include <QFile>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::nodeunits {

namespace {

// The fields of /proc/PID/stat after the name, which may hold blanks and brackets itself.
enum Field {
    State = 0,
    Parent = 1,
    UserTime = 11,
    SystemTime = 12,
    Threads = 17,
    Begun = 19,
    Resident = 21
};

QByteArray fileOf(quint32 pid, const char *name)
{
    QFile file(QStringLiteral("/proc/%1/%2").arg(pid).arg(QLatin1String(name)));
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
}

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

/// "name: 123" of /proc/PID/io.
qint64 countOf(const QByteArray &io, const QByteArray &name)
{
    for (const QByteArray &line : io.split('\n')) {
        if (line.startsWith(name + ':'))
            return line.mid(name.size() + 1).trimmed().toLongLong();
    }
    return -1;
}

} // namespace

std::optional<ProcessFigures> figuresFrom(const QByteArray &stat, qint64 tickMs, qint64 pageBytes)
{
    const qsizetype open = stat.indexOf('(');
    const qsizetype close = stat.lastIndexOf(')');
    const QByteArrayList rest = stat.mid(close + 1).simplified().split(' ');
    if (open < 0 || close < open || rest.size() <= Resident)
        return std::nullopt;
    ProcessFigures out;
    out.name = QString::fromUtf8(stat.mid(open + 1, close - open - 1));
    out.state = QString::fromLatin1(rest.at(State));
    out.parent = rest.at(Parent).toInt();
    out.threads = rest.at(Threads).toInt();
    out.cpuMs = (rest.at(UserTime).toLongLong() + rest.at(SystemTime).toLongLong()) * tickMs;
    out.memory = rest.at(Resident).toLongLong() * pageBytes;
    out.begun = rest.at(Begun).toLongLong();
    return out;
}

std::optional<ProcessFigures> readFigures(quint32 pid)
{
    static const qint64 tickMs = 1000 / sysconf(_SC_CLK_TCK);
    static const qint64 pageBytes = sysconf(_SC_PAGESIZE);
    auto out = figuresFrom(fileOf(pid, "stat"), tickMs, pageBytes);
    if (!out)
        return out;
    out->user = userOf(pid);
    const QByteArray io = fileOf(pid, "io");
    out->readBytes = countOf(io, "read_bytes");
    out->writtenBytes = countOf(io, "write_bytes");
    return out;
}

} // namespace qd::nodeunits
