// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/ipc.h"

#include "shared/os/files.h"
#include <QDir>
#include <QFile>
#include <functional>
#include <mqueue.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

struct Owner {
    uid_t user;
    gid_t group;

    bool has(uid_t itsUser, gid_t itsGroup) const
    {
        return (user != 0 && itsUser == user) || (group != 0 && itsGroup == group);
    }
};

/// The ids in a table of /proc/sysvipc that are the owner's. Its first line names the columns.
QList<int> idsIn(const QString &table, const char *id, const Owner &owner)
{
    const QByteArrayList lines = readOrEmpty("/proc/sysvipc/" + table).split('\n');
    const auto fields = [](const QByteArray &line) { return line.simplified().split(' '); };
    const QByteArrayList names = fields(lines.first());
    QList<int> out;
    for (const QByteArray &line : lines.mid(1)) {
        const QByteArrayList row = fields(line);
        const auto number = [&](const char *name) {
            return row.value(names.indexOf(name)).toUInt();
        };
        const bool isInUse = names.contains("nattch") && number("nattch") > 0;
        if (row.size() == names.size() && !isInUse && owner.has(number("uid"), number("gid")))
            out.append(int(number(id)));
    }
    return out;
}

void removeSystemV(const Owner &owner)
{
    for (const int id : idsIn(QStringLiteral("shm"), "shmid", owner))
        (void)shmctl(id, IPC_RMID, nullptr);
    for (const int id : idsIn(QStringLiteral("sem"), "semid", owner))
        (void)semctl(id, 0, IPC_RMID);
    for (const int id : idsIn(QStringLiteral("msg"), "msqid", owner))
        (void)msgctl(id, IPC_RMID, nullptr);
}

/// What is in a folder; folders in it are emptied first.
void removeIn(const QString &folder, const Owner &owner, const std::function<void(QString)> &remove)
{
    const QStringList names = QDir(folder).entryList(
        QDir::AllEntries | QDir::System | QDir::Hidden | QDir::NoDotAndDotDot);
    for (const QString &name : names) {
        const QString path = folder + QLatin1Char('/') + name;
        struct stat about {};
        if (lstat(QFile::encodeName(path).constData(), &about) != 0)
            continue;
        if (S_ISDIR(about.st_mode))
            removeIn(path, owner, remove);
        if (owner.has(about.st_uid, about.st_gid))
            remove(path);
    }
}

} // namespace

void removeIpcOf(uid_t user, gid_t group)
{
    const Owner owner{user, group};
    removeSystemV(owner);
    removeIn(QStringLiteral("/dev/shm"), owner, [](const QString &path) {
        (void)::remove(QFile::encodeName(path).constData());
    });
    removeIn(QStringLiteral("/dev/mqueue"), owner, [](const QString &path) {
        (void)mq_unlink(QFile::encodeName(path.mid(path.lastIndexOf(u'/'))).constData());
    });
}

} // namespace qd::units
