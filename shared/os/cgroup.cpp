// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/cgroup.h"

#include "shared/os/files.h"

#include <QDir>
#include <sys/stat.h>

namespace qd {

QList<CgroupMembership> parseProcCgroups(const QByteArray &text)
{
    QList<CgroupMembership> memberships;
    for (const QString &line : QFile::decodeName(text).split(u'\n')) {
        if (line.count(u':') >= 2)
            memberships.append({line.section(u':', 1, 1), line.section(u':', 2)});
    }
    return memberships;
}

QStringList childCgroups(const QString &directory)
{
    // A directory without subdirectories has two links, so most need not be listed.
    struct stat status {};
    if (::stat(QFile::encodeName(directory).constData(), &status) != 0 || status.st_nlink == 2)
        return {};
    return QDir(directory).entryList(QDir::Dirs | QDir::Hidden | QDir::NoDotAndDotDot);
}

QList<pid_t> cgroupProcesses(const QString &directory)
{
    QList<pid_t> pids;
    for (const QByteArray &line : readOrEmpty(directory + "/cgroup.procs").split('\n')) {
        if (const pid_t pid = line.toInt(); pid > 0)
            pids.append(pid);
    }
    return pids;
}

bool enterCgroup(const QString &directory)
{
    return writeKernelFile(directory + "/cgroup.procs", "0\n");
}

void moveCgroupProcesses(const QString &from, const QString &to)
{
    constexpr int kMaxRounds = 10; // a process that forks meanwhile leaves a child behind
    for (int round = 0; round < kMaxRounds; ++round) {
        const QList<pid_t> pids = cgroupProcesses(from);
        if (pids.isEmpty())
            return;
        for (const pid_t pid : pids)
            writeKernelFile(to + "/cgroup.procs", QByteArray::number(pid));
    }
}

void removeCgroupTree(const QString &directory)
{
    for (const QString &child : childCgroups(directory))
        removeCgroupTree(directory + u'/' + child);
    ::rmdir(QFile::encodeName(directory).constData());
}

} // namespace qd
