// SPDX-License-Identifier: GPL-3.0-or-later
// What the processes of a unit get that is theirs alone: a user, secrets, something to read.
#include "agent/units/driver/exec/credentials.h"
#include "agent/units/driver/exec/ipc.h"
#include "agent/units/driver/exec/plan.h"
#include "agent/units/driver/exec/terminal.h"
#include "agent/units/driver/exec/users.h"
#include "agent/units/driver/exit_status.h"
#include "agent/units/driver/linux_driver.h"
#include "agent/units/driver/notify_socket.h"
#include "agent/units/engine/own_folders.h"
#include "shared/os/remove_tree.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace qd::units {

namespace {

const QString kCredentials = QStringLiteral("/run/credentials/"); ///< where systemd has them

/// A file that is nowhere, with this in it, to be read once. -1: there is none.
int fileWith(const QByteArray &data)
{
    const int file = memfd_create("standard-input", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    const bool isWritten =
        file >= 0 && write(file, data.constData(), size_t(data.size())) == ssize_t(data.size()) &&
        lseek(file, 0, SEEK_SET) == 0 &&
        fcntl(file, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK) == 0;
    if (isWritten || file < 0)
        return file;
    close(file);
    return -1;
}

} // namespace

void LinuxDriver::keepOwn(const QString &folder)
{
    m_users.keep(folder + QStringLiteral("/users"));
    m_spaces.keep(folder + QStringLiteral("/shared"));
    const auto notes = m_credentialNotes.open(folder + QStringLiteral("/credentials"));
    m_oldWithCredentials = QSet<QString>(notes.keyBegin(), notes.keyEnd());
    if (m_resources)
        m_resources->keep(folder + QStringLiteral("/memory"));
}

void LinuxDriver::takeOverOwn(const QString &unit)
{
    m_places.takeOver(m_spaces.takeOver(unit));
    m_users.takeOver(unit);
    m_stored.takeOver(unit);
    if (m_oldWithCredentials.remove(unit))
        m_withCredentials.insert(unit);
}

void LinuxDriver::forgetOldOwn()
{
    m_places.forgetOld();
    m_spaces.forgetOld();
    m_users.forgetOld();
    m_stored.forgetOld();
    if (m_resources)
        m_resources->forgetOld();
    for (const QString &unit : std::exchange(m_oldWithCredentials, {}))
        endCredentials(unit);
}

void LinuxDriver::addOwn(const SpawnRequest &request, OpenFiles &files)
{
    const ExecSettings &exec = request.exec;
    if (exec.dynamicUser) {
        QStringList places;
        for (int kind = 0; kind < kFolderKinds; ++kind)
            places += ownFolders(exec, FolderKind(kind));
        files.dynamicUser = m_users.take(request.unit, exec, places);
    }
    if (!exec.credentials.isEmpty()) {
        const auto user = files.dynamicUser ? files.dynamicUser : findUser(exec.user);
        files.credentials = kCredentials + request.unit;
        m_oldWithCredentials.remove(request.unit);
        if (!m_withCredentials.contains(request.unit))
            m_credentialNotes.write(request.unit, {});
        m_withCredentials.insert(request.unit);
        const bool isWritten = writeCredentials(
            files.credentials, exec.credentials, user ? user->uid : geteuid(),
            user ? user->gid : getegid());
        files.refusal = isWritten ? 0 : exit_status::kCredentials;
    }
    if (exec.standardInput == u"data" && !exec.inputData.isEmpty())
        files.input = fileWith(exec.inputData);
}

bool LinuxDriver::storeFiles(const QString &unit, const QString &name, quint32 most, bool isWatched)
{
    bool hadRoom = true;
    for (const int file : m_notifications ? m_notifications->takeFiles() : std::vector<int>()) {
        const bool hasRoom = storedFiles(unit) < most;
        if (hasRoom)
            m_stored.add({unit, name, isWatched, file});
        else
            ::close(file);
        hadRoom = hadRoom && hasRoom;
    }
    return hadRoom;
}

void LinuxDriver::dropFiles(const QString &unit, const QString &name)
{
    m_stored.drop(unit, name);
}

void LinuxDriver::dropAllFiles(const QString &unit)
{
    m_stored.drop(unit);
}

quint32 LinuxDriver::storedFiles(const QString &unit) const
{
    return quint32(m_stored.of(unit).size());
}

/// What was made for a run of the unit goes with it.
void LinuxDriver::endOwn(const QString &unit)
{
    if (const QString beginner = m_spaces.leave(unit); !beginner.isEmpty())
        m_places.ended(beginner);
    if (m_withCredentials.remove(unit))
        endCredentials(unit);
    m_users.release(unit);
}

void LinuxDriver::endCredentials(const QString &unit)
{
    (void)removeTree(kCredentials + unit);
    m_credentialNotes.remove(unit);
}

void LinuxDriver::removeIpc(const ExecSettings &exec)
{
    if (exec.dynamicUser) { // its group has the same number
        const uid_t number = m_users.all().value(exec.user);
        return removeIpcOf(number, number);
    }
    const auto user = findUser(exec.user);
    const auto group = findGroup(exec.group);
    removeIpcOf(user ? user->uid : 0, group.value_or(user ? user->gid : 0));
}

void LinuxDriver::careForTerminal(const ExecSettings &exec)
{
    units::careForTerminal(exec.ttyPath, exec.terminal);
}

QMap<QString, quint32> LinuxDriver::dynamicUsers() const
{
    QMap<QString, quint32> out;
    const QHash<QString, uid_t> &all = m_users.all();
    for (auto it = all.cbegin(); it != all.cend(); ++it)
        out.insert(it.key(), *it);
    return out;
}

} // namespace qd::units
