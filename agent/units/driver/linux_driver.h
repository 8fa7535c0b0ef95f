// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/cgroups/process_groups.h"
#include "agent/units/driver/cgroups/resource_groups.h"
#include "agent/units/driver/descriptor_store.h"
#include "agent/units/driver/exec/dynamic_users.h"
#include "agent/units/driver/exec/shared_spaces.h"
#include "agent/units/driver/exec/syscall_programs.h"
#include "agent/units/driver/exec/unit_places.h"
#include "agent/units/driver/kept_streams.h"
#include "agent/units/driver/stored_files.h"
#include "agent/units/engine/driver.h"
#include "agent/units/engine/journal_sink.h"
#include "shared/base/clock.h"
#include "shared/os/file_descriptor.h"

#include <QHash>
#include <QObject>
#include <QSet>
#include <functional>
#include <map>
#include <memory>

class QSocketNotifier;
class QTimer;

namespace qd::units {

class Autofs;
struct ChildPlan;
class ClockWatch;
class ListenSockets;
class MountTable;
class NotifySocket;
struct OpenFiles;
class SwapTable;
class OutputStream;
class PathWatch;

/// The engine's hands on this machine. One a process: it becomes the subreaper of all that it
/// starts, handles SIGCHLD and reaps every child.
class LinuxDriver : public QObject, public Driver {
    Q_OBJECT

public:
    struct Parts {
        JournalSink *journal; ///< where output goes; must outlive this
        const Clock *clock;   ///< the engine's
    };

    LinuxDriver(Parts parts, std::unique_ptr<ProcessGroups> groups, QObject *parent = nullptr);
    ~LinuxDriver() override;

    /// Keeps descriptors for an engine after this one, and takes what one before it has left:
    /// output of services is read from here on. `path`: where the keeper listens; `program` is the
    /// keeper. Error: code::io, all ends with this engine.
    Result<void> keepDescriptors(const QString &path, const QString &program);
    /// Called with the end of each process before the kernel forgets it.
    void keepEnds(std::function<void(qint32 pid, const ProcessEnd &end)> keep)
    {
        m_keepEnd = std::move(keep);
    }
    /// `save` is called after each notification, before the message is removed from the socket.
    void setStateSaver(std::function<void()> save) { m_saveState = std::move(save); }
    /// This process is about to execute the engine anew: nothing more is read.
    void becomeAnother();
    /// The engine has stopped all units: there is nothing to keep.
    void endInOrder();
    /// Whom to tell, and what wake() asks for. Before the first other call.
    void setEngine(DriverEvents *events, std::function<void()> run);
    /// Gives services a socket at `path` to tell of themselves; without it Type=notify is refused.
    /// Error: code::io.
    Result<void> listenForNotifications(const QString &path);
    /// Where what the processes of a unit may not see is replaced from.
    void keepHiding(const QString &folder) { m_places.setHiding(folder); }
    /// Where it is noted, for an engine after this one, what was made for the runs of units: users
    /// of DynamicUser=, credentials, and what several of them share; and who has run out of memory.
    /// After limitResources().
    void keepOwn(const QString &folder);
    /// Where the last times of timers with Persistent= are kept, a file each (9.4).
    void keepStamps(const QString &folder) { m_stamps = folder; }
    /// Limits what units use, and counts it, by control groups that this process may reach.
    void limitResources(const QString &runFolder);
    /// By which controllers; for the log.
    QString limits() const;
    /// Called before the end of a process is told: what it has said at last is there by then.
    void beforeEnds(std::function<void()> drain) { m_beforeEnds = std::move(drain); }
    /// Takes what the processes of all units have written and nobody has read yet.
    void takeOutput();
    /// What the journal is told of a process that speaks to it: whose it is.
    QList<JournalField> journalFields(qint32 pid) const;
    /// How processes are tracked, for the log.
    QString tracking() const { return m_groups->description(); }

    Result<qint32> spawn(const SpawnRequest &request) override;
    void keepStreams(const QString &unit, const QMap<int, int> &streams) override;
    void dropStreams(const QString &unit) override;
    bool signalProcess(qint32 pid, int signalNumber) override;
    bool signalGroup(
        const QString &controlGroup, int signalNumber, const QList<qint32> &except) override;
    QList<qint32> processes(const QString &controlGroup) const override;
    QList<qint32> daemons(const QString &controlGroup) const override;
    QString processName(qint32 pid) const override;
    bool canNotify() const override { return m_notifications != nullptr; }
    bool canFreeze() const override { return !m_groups->unifiedFolder().isEmpty(); }
    Result<void> freezeGroup(const QString &controlGroup, bool frozen) override;
    void releaseGroup(const QString &controlGroup) override;
    MachineSizes sizes() const override { return machineSizes(); }
    void limitGroup(
        const QString &unit, const QString &controlGroup,
        const ResourceSettings &resources) override;
    QStringList unenforcedLimits(const QString &controlGroup) const override;
    void setStarting(bool starting) override;
    ResourceUse use(const QString &controlGroup) const override;
    void unitEnded(const QString &unit) override { endOwn(unit); }
    void removeIpc(const ExecSettings &exec) override;
    void careForTerminal(const ExecSettings &exec) override;
    bool
    storeFiles(const QString &unit, const QString &name, quint32 most, bool isWatched) override;
    void dropFiles(const QString &unit, const QString &name) override;
    void dropAllFiles(const QString &unit) override;
    quint32 storedFiles(const QString &unit) const override;
    void armTimer(const QString &unit, qint64 atMs) override;
    void cancelTimer(const QString &unit) override;
    std::optional<qint64> timerAt(const QString &timer) const override;
    void wake() override;
    bool test(const Condition &condition) const override;
    std::optional<UserInfo> user(const QString &nameOrId) const override;
    QMap<QString, quint32> dynamicUsers() const override;
    void watchPaths(const QString &unit, const QList<PathLine> &paths) override;
    void unwatchPaths(const QString &unit) override;
    Result<void> openSockets(const QString &unit, const SocketSettings &socket) override;
    Result<void> ownSockets(const QString &unit, const SocketSettings &socket) override;
    void watchSockets(const QString &unit) override;
    void unwatchSockets(const QString &unit) override;
    void flushSockets(const QString &unit) override;
    void closeSockets(const QString &unit, const SocketSettings &socket) override;
    void dropConnection(quint64 connection) override;
    QList<MountPoint> mounts() override;
    QList<SwapArea> swaps() const override;
    Result<void> openAutomount(const QString &unit, const AutomountSettings &automount) override;
    void answerAutomount(const QString &unit, quint32 token, bool done) override;
    void closeAutomount(const QString &unit) override;
    bool hasDevice(const QString &path) const override;
    Result<void> adoptProcesses(
        const QString &controlGroup, const QList<qint32> &pids,
        const QString &invocationId) override;
    void makeFolder(const QString &path, uint mode) override;
    void removeFolder(const QString &path) override;
    std::optional<quint64> timerStamp(const QString &unit) const override;
    void setTimerStamp(const QString &unit, quint64 us) override;
    QList<OldSpawn> oldSpawns() const override;
    QStringList oldGroups() const override;
    void takeOver(const OldUnit &unit) override;
    Result<void> takeOverSockets(const QString &unit, const SocketSettings &socket) override;
    void takeOverConnection(quint64 connection) override;
    Result<bool>
    takeOverAutomount(const QString &unit, const AutomountSettings &automount) override;
    void endOldGroup(const QString &controlGroup) override;
    void forgetOld() override;

private:
    struct Child {
        QString unit;
        QString group;
        QString program;
        int reportFile = -1;
        std::unique_ptr<QSocketNotifier> report;
    };

    Result<int> openStream(const SpawnRequest &request);
    void addOwn(const SpawnRequest &request, OpenFiles &files);
    void takeOverOwn(const QString &unit);
    void forgetOldOwn();
    void endOwn(const QString &unit);
    void endCredentials(const QString &unit);
    Result<void> addSockets(const SpawnRequest &request, OpenFiles &files) const;
    void sayComplaints(const QString &unit, ListenSockets &sockets);
    void
    complain(const QString &unit, const QStringList &complaints, Skipped kind = Skipped::Setting);
    Result<FileDescriptor> filterSockets(const QString &unit, const SocketSettings &socket);
    void delegate(const SpawnRequest &request);
    int birthplaceIn(const QString &group) const;
    void keepConnection(const QString &unit, int file, Connection connection);
    void installSockets(const QString &unit, std::unique_ptr<ListenSockets> sockets);
    void adopt(const SpawnRequest &request, pid_t pid, int reportFile);
    void readReport(pid_t pid);
    void sayFailure(const Child &child, int status, int error);
    void reapAll();
    void drainAll(const QString &group);
    void endOne(pid_t pid, const ProcessEnd &end);
    void noteEmptied(const QString &group);
    void tellShortOfMemory(const QString &group);
    void onTimer(const QString &unit);
    void startTimer(const QString &unit);

    // What outlives the engine (linux_driver_takeover.cpp).
    /// A process of a unit that is not the engine's child.
    struct Stranger {
        QString group;
        int file = -1; ///< of the process
        std::unique_ptr<QSocketNotifier> notifier;
    };
    int takeOld(const QString &name);
    int oldNotifySocket();
    void keepNotifySocket(int file);
    void addStream(OutputStream *stream);
    void keepStream(const OutputStream &stream);
    void announce(const SpawnRequest &request, ChildPlan &plan) const;
    void dropEnded();
    void takeOverProcess(const OldUnit &unit, pid_t pid);
    void watchStranger(pid_t pid);
    void askForEnd(pid_t pid, int patienceMs);
    void strangerEnded(pid_t pid, const ProcessEnd &end);
    bool hasStranger(const QString &group) const;
    void watchAdopted(const QString &group);
    void keepSockets(const QString &unit, const ListenSockets &sockets);
    void dropSockets(const QString &unit, size_t count);
    void addAutomount(const QString &unit, std::unique_ptr<Autofs> autofs);
    void dropAutomount(const QString &unit);

    struct Timer {
        qint64 atMs = 0;
        std::unique_ptr<QTimer> timer;
    };

    Parts m_parts;
    std::unique_ptr<ProcessGroups> m_groups;
    std::unique_ptr<ResourceGroups> m_resources; ///< null: nothing is limited
    DriverEvents *m_events = nullptr;
    std::function<void()> m_run;
    std::map<pid_t, Child> m_children;
    std::map<QString, Timer> m_timers;
    QList<OutputStream *> m_streams;       ///< children of this object
    QHash<QString, QString> m_invocations; ///< by the unit's group
    std::function<void()> m_beforeEnds;
    QSet<QString> m_busy; ///< groups that had a process when last looked at
    int m_signalFile = -1;
    std::unique_ptr<QSocketNotifier> m_signals;
    std::unique_ptr<NotifySocket> m_notifications;
    std::unique_ptr<ClockWatch> m_clockWatch;
    std::unique_ptr<MountTable> m_mounts;
    std::unique_ptr<SwapTable> m_swaps;
    std::map<QString, std::unique_ptr<Autofs>> m_automounts;
    std::map<QString, std::unique_ptr<QSocketNotifier>> m_adopted; ///< one process of each group
    std::map<QString, std::unique_ptr<PathWatch>> m_pathWatches;
    std::vector<std::unique_ptr<PathWatch>> m_doneWatches; ///< until none of them is telling
    std::map<QString, std::unique_ptr<ListenSockets>> m_sockets;
    KeptStreams m_kept;
    std::map<quint64, int> m_connections; ///< descriptors by the connection's id
    quint64 m_lastConnection = 0;
    QString m_stamps;
    DescriptorStore m_store;
    UnitPlaces m_places;
    SharedSpaces m_spaces{m_store};
    StoredFiles m_stored{m_store};
    DynamicUsers m_users;
    QSet<QString> m_withCredentials;    ///< units,
    QSet<QString> m_oldWithCredentials; ///< and those that are not taken over yet
    Notes m_credentialNotes;
    SyscallCompiler m_syscalls;
    bool m_woken = false;
    std::map<QString, DescriptorStore::Kept> m_old; ///< not taken over yet
    std::map<pid_t, Stranger> m_strangers;
    QList<pid_t> m_ended; ///< until the engine has kept what followed
    std::function<void(qint32, const ProcessEnd &)> m_keepEnd;
    std::function<void()> m_saveState;
};

} // namespace qd::units
