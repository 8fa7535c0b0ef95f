// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/machine.h"

#include <QDir>
#include <QFile>
#include <unistd.h>

namespace qd::host {

namespace {

/// This process's place in the hierarchy that `line` of /proc/self/cgroup tells of.
QString ownFolder(const QString &line)
{
    const QString controllers = line.section(QLatin1Char(':'), 1, 1);
    const QString path = line.section(QLatin1Char(':'), 2);
    if (controllers == QLatin1String("name=systemd"))
        return QStringLiteral("/sys/fs/cgroup/systemd") + path;
    const QString legacy = QStringLiteral("/sys/fs/cgroup/") + controllers;
    const bool isUsed = !controllers.startsWith(QLatin1String("name="));
    if (!controllers.isEmpty())
        return isUsed && QFile::exists(legacy + QStringLiteral("/cgroup.procs")) ? legacy + path
                                                                                 : QString();
    const bool hybrid = QFile::exists(QStringLiteral("/sys/fs/cgroup/unified/cgroup.procs"));
    return hybrid ? QStringLiteral("/sys/fs/cgroup/unified") + path : QString();
}

/// A group of cpuset lets nobody in before it has processors and memory: it gets those of the group
/// above it. Version 2 does that by itself.
void inheritSets(const QString &folder)
{
    if (!QFile::exists(folder + QStringLiteral("/tasks")))
        return;
    for (const char *name : {"/cpuset.cpus", "/cpuset.mems"}) {
        QFile above(QDir::cleanPath(folder + QStringLiteral("/..")) + QLatin1String(name));
        QFile own(folder + QLatin1String(name));
        if (above.open(QIODevice::ReadOnly) &&
            own.open(QIODevice::WriteOnly | QIODevice::Unbuffered | QIODevice::ExistingOnly))
            own.write(above.readAll());
    }
}

bool enter(const QString &folder)
{
    QFile procs(folder + QStringLiteral("/cgroup.procs"));
    return procs.open(QIODevice::WriteOnly | QIODevice::Unbuffered) &&
           procs.write(QByteArray::number(getpid())) > 0;
}

} // namespace

void removeCgroupTree(const QString &folder)
{
    const QStringList children =
        QDir(folder).entryList(QDir::Dirs | QDir::Hidden | QDir::NoDotAndDotDot);
    for (const QString &child : children)
        removeCgroupTree(folder + QLatin1Char('/') + child);
    ::rmdir(QFile::encodeName(folder).constData());
}

void thawCgroupTree(const QString &directory)
{
    QFile state(directory + QStringLiteral("/freezer.state"));
    if (!state.open(QIODevice::WriteOnly | QIODevice::Unbuffered | QIODevice::ExistingOnly))
        return;
    state.write("THAWED");
    const QStringList children =
        QDir(directory).entryList(QDir::Dirs | QDir::Hidden | QDir::NoDotAndDotDot);
    for (const QString &child : children)
        thawCgroupTree(directory + u'/' + child);
}

void joinControlGroupsOf(pid_t pid)
{
    QFile table(QStringLiteral("/proc/%1/cgroup").arg(pid));
    if (!table.open(QIODevice::ReadOnly))
        return;
    for (const QString &line :
         QString::fromUtf8(table.readAll()).split(u'\n', Qt::SkipEmptyParts)) {
        if (const QString directory = ownFolder(line); !directory.isEmpty())
            enter(directory);
    }
}

QStringList enterControlGroups(const QString &name)
{
    QFile own(QStringLiteral("/proc/self/cgroup"));
    if (!own.open(QIODevice::ReadOnly))
        return {};
    QStringList entered;
    const QStringList lines = QString::fromUtf8(own.readAll()).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &line : lines) {
        const QString parent = ownFolder(line);
        if (parent.isEmpty())
            continue;
        const QString folder = QDir::cleanPath(parent + QStringLiteral("/quarterdeck-") + name);
        QDir().mkpath(folder);
        inheritSets(folder);
        if (enter(folder))
            entered.append(folder);
    }
    return entered;
}

void leaveControlGroups(const QStringList &groups)
{
    for (const QString &group : groups) {
        enter(QDir::cleanPath(group + QStringLiteral("/..")));
        removeCgroupTree(group);
    }
}

} // namespace qd::host
