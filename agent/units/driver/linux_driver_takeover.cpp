// SPDX-License-Identifier: GPL-3.0-or-later
// What outlives the engine, and taking over what an engine before this one has left.
#include "agent/units/driver/activation/autofs.h"
#include "agent/units/driver/activation/listen_sockets.h"
#include "agent/units/driver/exec/child.h"
#include "agent/units/driver/linux_driver.h"
#include "agent/units/driver/notify_socket.h"
#include "agent/units/driver/output_stream.h"
#include "agent/units/driver/process_end.h"

#include "shared/os/proc.h"
#include <QCborArray>
#include <QCborValue>
#include <QSocketNotifier>
#include <QTimer>
#include <algorithm>
#include <cerrno>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::units {

namespace {

// Names of what is kept, with what follows them.
const QString kProcess = QStringLiteral("process/");       ///< ten digits
const QString kStream = QStringLiteral("stream/");         ///< its id
const QString kSocket = QStringLiteral("socket/");         ///< the unit, a slash, a number
const QString kConnection = QStringLiteral("connection/"); ///< its number
const QString kGiven = QStringLiteral("given/");           ///< the unit, a slash, 0 to 2
const QString kAutomount = QStringLiteral("automount/");   ///< the unit
const QString kNotify = QStringLiteral("notify");

constexpr int kPidDigits = 10;
constexpr int kReapPatienceMs = 500; ///< with the parent of a process that has ended
constexpr int kReapLookMs = 5;
constexpr int kRetryMs = 1000; ///< when there are no descriptors left

QString nameOfProcess(pid_t pid)
{
    return kProcess + QStringLiteral("%1").arg(pid, kPidDigits, 10, QLatin1Char('0'));
}

QByteArray textOf(const OldSpawn &spawn)
{
    return QCborValue(QCborArray{
                          spawn.unit, spawn.step, spawn.index, spawn.isMain, qint64(spawn.number),
                          spawn.invocationId})
        .toCbor();
}

OldSpawn spawnOf(const DescriptorStore::Kept &kept)
{
    const QCborArray all = QCborValue::fromCbor(kept.about).toArray();
    OldSpawn out;
    out.pid = kept.name.mid(kProcess.size()).toInt();
    out.unit = all.at(0).toString();
    out.step = all.at(1).toString();
    out.index = int(all.at(2).toInteger());
    out.isMain = all.at(3).toBool();
    out.number = quint32(all.at(4).toInteger());
    out.invocationId = all.at(5).toString();
    return out;
}

QString socketName(const QString &unit, size_t index)
{
    return kSocket + unit + QLatin1Char('/') + QString::number(index);
}

QString connectionName(quint64 id)
{
    return kConnection + QString::number(id);
}

} // namespace

Result<void> LinuxDriver::keepDescriptors(const QString &path, const QString &program)
{
    auto old = m_store.open(path, program);
    if (!old)
        return fail(old.error());
    for (DescriptorStore::Kept &kept : *old) {
        if (kept.name.startsWith(kStream)) {
            m_store.keepOn(kept);
            addStream(new OutputStream(kept.about, kept.file, m_parts.journal, this));
        } else if (SharedSpaces::isOne(kept))
            m_spaces.takeOver(kept);
        else if (StoredFiles::isOne(kept))
            m_stored.takeOver(kept);
        else
            m_old.insert_or_assign(kept.name, std::move(kept));
    }
    return {};
}

int LinuxDriver::takeOld(const QString &name)
{
    const auto found = m_old.find(name);
    if (found == m_old.end())
        return -1;
    const int file = found->second.file;
    m_old.erase(found);
    return file;
}

void LinuxDriver::addStream(OutputStream *stream)
{
    m_streams.append(stream);
    connect(stream, &OutputStream::ended, this, [this, stream] {
        m_streams.removeOne(stream);
        m_store.drop(kStream + stream->id());
        stream->deleteLater();
    });
}

void LinuxDriver::keepStream(const OutputStream &stream)
{
    m_store.keep(kStream + stream.id(), stream.about(), stream.file());
}

/// The process says so itself, before its program runs: there is no moment at which it does and
/// nobody knows.
void LinuxDriver::announce(const SpawnRequest &request, ChildPlan &plan) const
{
    plan.keeper = m_store.connection();
    if (plan.keeper < 0)
        return;
    const OldSpawn spawn{0,
                         request.unit,
                         request.step,
                         request.index,
                         request.isMain,
                         request.number,
                         request.invocationId};
    plan.announcement = DescriptorStore::packetOf(nameOfProcess(0).toLatin1(), textOf(spawn));
    plan.announcedPid = plan.announcement.data() + 1 + kProcess.size();
    plan.announcedDigits = kPidDigits;
}

/// Once the engine has kept what followed from its end.
void LinuxDriver::dropEnded()
{
    const QList<pid_t> ended = std::exchange(m_ended, {});
    for (const pid_t pid : ended)
        m_store.drop(nameOfProcess(pid));
    if (m_resources)
        m_resources->note();
}

int LinuxDriver::oldNotifySocket()
{
    return takeOld(kNotify);
}

void LinuxDriver::keepNotifySocket(int file)
{
    m_store.keep(kNotify, {}, file);
}

QList<OldSpawn> LinuxDriver::oldSpawns() const
{
    QList<OldSpawn> out;
    for (const auto &[name, kept] : m_old) {
        if (name.startsWith(kProcess))
            out.append(spawnOf(kept));
    }
    std::sort(out.begin(), out.end(), [](const OldSpawn &a, const OldSpawn &b) {
        return a.number < b.number;
    });
    return out;
}

QStringList LinuxDriver::oldGroups() const
{
    return m_groups->oldGroups();
}

void LinuxDriver::takeOver(const OldUnit &unit)
{
    takeOverOwn(unit.unit);
    if (unit.controlGroup.isEmpty())
        return; // it is up without processes
    m_busy.insert(unit.controlGroup);
    m_invocations.insert(unit.controlGroup, unit.invocationId);
    m_groups->takeOver(unit.controlGroup, unit.invocationId);
    for (const qint32 pid : unit.pids)
        takeOverProcess(unit, pid);
    // Later: nothing is told from inside a call.
    QMetaObject::invokeMethod(
        this, [this, group = unit.controlGroup] { watchAdopted(group); }, Qt::QueuedConnection);
}

void LinuxDriver::takeOverProcess(const OldUnit &unit, pid_t pid)
{
    const int kept = takeOld(nameOfProcess(pid));
    const auto stat = procStat(pid);
    if (stat && stat->parent == getpid()) { // the engine has only become another program
        m_groups->started(unit.controlGroup, pid, unit.invocationId);
        m_children.insert_or_assign(pid, Child{unit.unit, unit.controlGroup, {}, -1, nullptr});
        if (kept >= 0)
            ::close(kept);
    } else {
        m_strangers.insert_or_assign(pid, Stranger{unit.controlGroup, kept, nullptr});
    }
    QMetaObject::invokeMethod(
        this,
        [this, pid, isAlive = stat && stat->state != 'Z'] {
            if (isAlive)
                m_events->processExecuted(pid);
            watchStranger(pid);
            reapAll(); // what has ended while nobody listened
        },
        Qt::QueuedConnection);
}

void LinuxDriver::watchStranger(pid_t pid)
{
    const auto found = m_strangers.find(pid);
    if (found == m_strangers.end())
        return;
    Stranger &stranger = found->second;
    if (stranger.file < 0) {
        // Its number may be another one's by now.
        const bool isThere = (m_groups->groupOf(pid) + u'/').startsWith(stranger.group + u'/');
        stranger.file = isThere ? int(syscall(SYS_pidfd_open, pid, 0)) : -1;
        if (!isThere || (stranger.file < 0 && errno == ESRCH))
            return strangerEnded(pid, {});
        if (stranger.file < 0) { // there are no descriptors left
            QTimer::singleShot(kRetryMs, this, [this, pid] { watchStranger(pid); });
            return;
        }
    }
    stranger.notifier = std::make_unique<QSocketNotifier>(stranger.file, QSocketNotifier::Read);
    connect(stranger.notifier.get(), &QSocketNotifier::activated, this, [this, pid] {
        m_strangers[pid].notifier->setEnabled(false);
        askForEnd(pid, kReapPatienceMs);
    });
}

/// Its parent reaps it any moment; only then the kernel tells how it has ended.
void LinuxDriver::askForEnd(pid_t pid, int patienceMs)
{
    const auto found = m_strangers.find(pid);
    if (found == m_strangers.end())
        return;
    const auto end = endOfStranger(found->second.file);
    if (end || patienceMs <= 0)
        return strangerEnded(pid, end.value_or(ProcessEnd()));
    QTimer::singleShot(
        kReapLookMs, this, [this, pid, patienceMs] { askForEnd(pid, patienceMs - kReapLookMs); });
}

void LinuxDriver::strangerEnded(pid_t pid, const ProcessEnd &end)
{
    if (m_notifications)
        m_notifications->drain(); // a process's notifications precede its exit
    const auto found = m_strangers.find(pid);
    const QString group = found->second.group;
    if (found->second.notifier)
        found->second.notifier.release()->deleteLater(); // it may be what calls us
    if (found->second.file >= 0)
        ::close(found->second.file);
    m_strangers.erase(found);
    drainAll(group);
    m_groups->ended(pid);
    m_ended.append(pid);
    if (end.code == CLD_KILLED && end.status == SIGKILL && !group.isEmpty())
        tellShortOfMemory(group);
    m_events->processEnded(pid, end);
    noteEmptied(group);
    wake();
}

bool LinuxDriver::hasStranger(const QString &group) const
{
    return std::any_of(m_strangers.begin(), m_strangers.end(), [&](const auto &entry) {
        return entry.second.group == group;
    });
}

/// Processes that are no children of the engine: the end of one is waited for, then the next one.
void LinuxDriver::watchAdopted(const QString &group)
{
    if (m_adopted.contains(group))
        return;
    const QList<qint32> pids = m_groups->processes(group);
    for (const qint32 pid : pids) {
        const int file = int(syscall(SYS_pidfd_open, pid, 0));
        if (file < 0 && errno == ESRCH)
            continue;   // it has just ended
        if (file < 0) { // there are no descriptors left: it lives, as far as anybody knows
            QTimer::singleShot(kRetryMs, this, [this, group] { watchAdopted(group); });
            return;
        }
        auto notifier = std::make_unique<QSocketNotifier>(file, QSocketNotifier::Read);
        connect(notifier.get(), &QSocketNotifier::activated, this, [this, group, file] {
            const auto it = m_adopted.find(group);
            it->second->setEnabled(false);
            it->second.release()->deleteLater(); // it is what calls us
            m_adopted.erase(it);
            ::close(file);
            watchAdopted(group);
        });
        m_adopted[group] = std::move(notifier);
        return;
    }
    noteEmptied(group);
}

void LinuxDriver::keepSockets(const QString &unit, const ListenSockets &sockets)
{
    const std::vector<int> files = sockets.files();
    for (size_t i = 0; i < files.size(); ++i)
        m_store.keep(socketName(unit, i), sockets.nameOf(i).toUtf8(), files[i]);
}

void LinuxDriver::dropSockets(const QString &unit, size_t count)
{
    for (size_t i = 0; i < count; ++i)
        m_store.drop(socketName(unit, i));
}

/// All of what its file says, or none: sockets that are not asked for any more are closed.
Result<void> LinuxDriver::takeOverSockets(const QString &unit, const SocketSettings &socket)
{
    std::vector<int> files;
    auto sockets = std::make_unique<ListenSockets>(socket);
    bool isSame = true;
    for (size_t i = 0;; ++i) {
        const auto found = m_old.find(socketName(unit, i));
        if (found == m_old.end())
            break;
        isSame = isSame && i < size_t(socket.lines.size()) &&
                 sockets->nameOf(i).toUtf8() == found->second.about;
        files.push_back(takeOld(socketName(unit, i)));
    }
    if (!isSame || files.size() != size_t(socket.lines.size())) {
        for (const int file : files)
            ::close(file);
        dropSockets(unit, files.size());
        return openSockets(unit, socket);
    }
    sockets->takeOver(files);
    keepSockets(unit, *sockets);
    installSockets(unit, std::move(sockets));
    return {};
}

void LinuxDriver::keepConnection(const QString &unit, int file, Connection connection)
{
    connection.id = ++m_lastConnection;
    m_connections.emplace(connection.id, file);
    m_store.keep(connectionName(connection.id), {}, file);
    m_events->connectionCame(unit, connection);
}

void LinuxDriver::dropConnection(quint64 connection)
{
    const auto it = m_connections.find(connection);
    if (it == m_connections.end())
        return;
    m_store.drop(connectionName(connection));
    ::close(it->second);
    m_connections.erase(it);
}

void LinuxDriver::takeOverConnection(quint64 connection)
{
    m_lastConnection = std::max(m_lastConnection, connection);
    const int file = takeOld(connectionName(connection));
    if (file < 0)
        return;
    m_connections.insert_or_assign(connection, file);
    m_store.keep(connectionName(connection), {}, file);
}

void LinuxDriver::keepStreams(const QString &unit, const QMap<int, int> &streams)
{
    m_kept.keep(unit, streams);
    const QMap<int, int> copies = m_kept.of(unit);
    for (auto it = copies.cbegin(); it != copies.cend(); ++it)
        m_store.keep(kGiven + unit + QLatin1Char('/') + QString::number(it.key()), {}, it.value());
}

void LinuxDriver::dropStreams(const QString &unit)
{
    const QList<int> numbers = m_kept.of(unit).keys();
    for (const int number : numbers)
        m_store.drop(kGiven + unit + QLatin1Char('/') + QString::number(number));
    m_kept.drop(unit);
}

Result<void> LinuxDriver::openAutomount(const QString &unit, const AutomountSettings &automount)
{
    auto autofs = std::make_unique<Autofs>(automount);
    if (auto open = autofs->open(); !open)
        return open;
    addAutomount(unit, std::move(autofs));
    return {};
}

Result<bool> LinuxDriver::takeOverAutomount(const QString &unit, const AutomountSettings &automount)
{
    const auto found = m_old.find(kAutomount + unit);
    const bool isSame =
        found != m_old.end() && found->second.about == QByteArray::number(getpgrp());
    const int pipe = takeOld(kAutomount + unit);
    auto autofs = std::make_unique<Autofs>(automount);
    const auto taken = autofs->takeOver(isSame ? pipe : -1);
    if (!isSame && pipe >= 0)
        ::close(pipe);
    if (!taken)
        return fail(taken.error());
    addAutomount(unit, std::move(autofs));
    return isSame;
}

void LinuxDriver::addAutomount(const QString &unit, std::unique_ptr<Autofs> autofs)
{
    connect(autofs.get(), &Autofs::asked, this, [this, unit](const AutomountRequest &request) {
        m_events->automountAsked(unit, request);
    });
    connect(autofs.get(), &Autofs::broke, this, [this, unit] { m_events->automountBroke(unit); });
    // The kernel's automounter lets a process group through: who has another one must start anew.
    m_store.keep(kAutomount + unit, QByteArray::number(getpgrp()), autofs->pipe());
    m_automounts[unit] = std::move(autofs);
}

void LinuxDriver::dropAutomount(const QString &unit)
{
    m_store.drop(kAutomount + unit);
}

void LinuxDriver::endOldGroup(const QString &controlGroup)
{
    m_groups->endOldGroup(controlGroup);
}

void LinuxDriver::forgetOld()
{
    for (const auto &[name, kept] : m_old) {
        if (name.startsWith(kGiven)) { // until the unit is forgotten
            const QString unit = name.section(QLatin1Char('/'), 1, 1);
            m_kept.takeOver(unit, name.section(QLatin1Char('/'), 2).toInt(), kept.file);
            continue;
        }
        m_store.drop(name);
        ::close(kept.file);
    }
    m_old.clear();
    forgetOldOwn();
}

void LinuxDriver::becomeAnother()
{
    for (OutputStream *stream : std::as_const(m_streams)) {
        stream->pause();
        keepStream(*stream);
    }
    if (m_resources)
        m_resources->note();
}

void LinuxDriver::endInOrder()
{
    m_store.end();
}

} // namespace qd::units
