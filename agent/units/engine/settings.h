// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/process_traits.h"
#include "agent/units/engine/resources.h"
#include "agent/units/engine/sandbox.h"
#include "agent/units/engine/types.h"
#include "shared/formats/unitfile/calendar.h"
#include "shared/formats/unitfile/command_line.h"
#include "shared/formats/unitfile/socket_address.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/values.h"

#include <QMap>
#include <array>
#include <csignal>
#include <optional>

/// What a unit's options say, read. Times are microseconds (ch3-systemd.md 3.6, 5).
namespace qd::units {

/// A moment on both clocks, in microseconds; zero = never.
struct Moment {
    quint64 realtimeUs = 0;
    quint64 monotonicUs = 0;

    bool isSet() const { return realtimeUs != 0; }
};

/// How the last run of a command went. `code` is waitid's: 1 exited, 2 killed, 3 dumped.
struct ExecRun {
    Moment start;
    Moment stop;
    qint32 pid = 0;
    qint32 code = 0;
    qint32 status = 0;
};

struct ExecCommand {
    unitfile::Command command;
    ExecRun run;
};

/// Condition...= or Assert...=.
struct Condition {
    QString type; ///< "ConditionPathExists"
    QString parameter;
    bool trigger = false; ///< `|`
    bool negate = false;  ///< `!`
    int result = 0;       ///< 0 not tried, 1 held, -1 did not
};

struct UnitSettings {
    QString description;
    QStringList documentation;
    bool defaultDependencies = true;
    bool refuseManualStart = false;
    bool refuseManualStop = false;
    bool allowIsolate = false;
    bool ignoreOnIsolate = false;
    bool stopWhenUnneeded = false;
    bool collectsFailed = false; ///< CollectMode=inactive-or-failed
    QList<Condition> conditions;
    QList<Condition> asserts;
    quint64 startLimitIntervalUs = 10 * unitfile::kSecond;
    int startLimitBurst = 5;
    JobMode onFailureJobMode = JobMode::Replace;
    JobMode onSuccessJobMode = JobMode::Fail;
    // What becomes of the machine: "reboot", "poweroff-force" ...; empty: nothing.
    QString failureAction, successAction, startLimitAction, jobTimeoutAction;
    QString rebootArgument, jobTimeoutRebootArgument; ///< what it is told when it reboots
    // With what the machine ends for an action "exit"; nothing: with that of the main process.
    std::optional<int> failureExitStatus, successExitStatus;
    QStringList requiresMountsFor; ///< paths
    quint64 jobTimeoutUs = unitfile::kInfinity;
    quint64 jobRunningTimeoutUs = unitfile::kInfinity;
    bool jobRunningTimeoutGiven = false; ///< else JobTimeoutSec= is this one, too
};

struct EnvironmentFile {
    QString path;
    bool optional = false;
};

struct Limit {
    quint64 soft = 0;
    quint64 hard = 0;
};

/// StateDirectory=name:link, both below the place that the kind has.
struct FolderLink {
    QString name, link;

    bool operator==(const FolderLink &) const = default;
};

/// What is done to the terminal of a unit before and after its processes (TTYReset= ...).
struct TerminalCare {
    bool resets = false;
    bool hangsUp = false;
    bool deallocates = false;      ///< one of the machine's own screens
    quint16 rows = 0, columns = 0; ///< 0 = as they are

    bool operator==(const TerminalCare &) const = default;
};

/// RuntimeDirectory= or one of its kin.
struct OwnFolders {
    QStringList names; ///< below the place that the kind has
    uint mode = 0755;
    QList<FolderLink> links = {};
};

/// LoadCredential= and SetCredential=: a secret that the processes find in a folder of their own.
struct Credential {
    QString name;
    QString path; ///< where it is; relative: one of the machine's; empty: `data` is it
    QByteArray data;

    bool operator==(const Credential &) const = default;
};

/// The surroundings of a service's processes (5.3).
struct ExecSettings {
    QString user;
    QString group;
    QStringList supplementaryGroups;
    QString workingDirectory;
    bool workingDirectoryMayBeMissing = false;
    bool workingDirectoryIsHome = false;
    bool dynamicUser = false; ///< `user` is nobody while nothing of the unit runs
    bool removesIpc = false;  ///< shared memory and queues of the user go with the unit
    QString rootDirectory;
    QStringList environment; ///< NAME=value, a later one wins
    QList<EnvironmentFile> environmentFiles;
    QStringList passEnvironment;
    QStringList unsetEnvironment;
    QStringList searchPath; ///< of programs without a folder; empty: the usual one
    uint umask = 0022;
    FolderKeeping runtimeKeeping = FolderKeeping::No;
    std::array<OwnFolders, kFolderKinds> folders; ///< by FolderKind
    std::optional<int> nice;
    std::optional<int> oomScoreAdjust;
    QMap<QString, Limit> limits; ///< "NOFILE" -> ...
    bool ignoreSigpipe = true;
    bool sameProcessGroup = false; ///< as the engine, which the automounter lets through
    bool nonBlocking = false;      ///< of the descriptors that are passed
    QString standardInput = QStringLiteral("null");
    QByteArray inputData; ///< of StandardInput=data
    QString ttyPath;      ///< empty: /dev/console
    TerminalCare terminal;
    QString standardOutput = QStringLiteral("journal");
    QString standardError = QStringLiteral("inherit");
    QString syslogIdentifier;
    int syslogLevel = 6;
    int syslogFacility = 3;           ///< daemon
    int logLevelMax = -1;             ///< lines of a larger number are not written; -1: all are
    QList<QByteArray> logExtraFields; ///< NAME=value
    bool syslogLevelPrefix = true;
    QList<Credential> credentials;
    ProcessTraits traits;
    Sandbox sandbox;
};

struct KillSettings {
    KillMode mode = KillMode::ControlGroup;
    int signalNumber = SIGTERM;
    std::optional<int> restartSignal; ///< instead of it when the unit is to start again
    int finalSignal = SIGKILL;
    bool sendSigkill = true;
    bool sendSighup = false;
    int watchdogSignal = SIGABRT;
};

struct ServiceSettings {
    ServiceType type = ServiceType::Simple;
    RestartPolicy restart = RestartPolicy::No;
    bool remainAfterExit = false;
    bool exitsWithGroup = false;       ///< ExitType=cgroup: its main process is one like the others
    bool guessMain = true;             ///< of a daemon without PIDFile=
    bool permissionsStartOnly = false; ///< User= is for ExecStart= alone (before systemd 231)
    bool rootStartOnly = false;        ///< RootDirectory= is for ExecStart= alone
    quint64 restartUs = 100'000;
    quint64 timeoutStartUs = 90 * unitfile::kSecond;
    bool timeoutStartGiven = false; ///< else a oneshot has none
    quint64 timeoutStopUs = 90 * unitfile::kSecond;
    TimeoutMode startFailure = TimeoutMode::Terminate;
    TimeoutMode stopFailure = TimeoutMode::Terminate;
    std::optional<quint64> timeoutAbortUs; ///< after an abort; else as for a stop
    quint64 runtimeMaxUs = unitfile::kInfinity;
    quint64 runtimeExtraUs = 0; ///< up to so much is added to it
    quint64 watchdogUs = 0;     ///< 0 = no watchdog
    NotifyAccess notifyAccess = NotifyAccess::None;
    quint32 mostStoredFiles = 0; ///< that it may leave with the engine for its next start
    QString pidFile;             ///< of a forking service, absolute; empty = guessed
    QString busName;             ///< which it has on the message bus when it is up
    unitfile::ExitSet success;
    unitfile::ExitSet restartPrevent;
    unitfile::ExitSet restartForce;
    std::array<QList<ExecCommand>, kExecKinds> commands;

    QList<ExecCommand> &of(ExecKind kind) { return commands[size_t(kind)]; }
    const QList<ExecCommand> &of(ExecKind kind) const { return commands[size_t(kind)]; }
};

/// One line of [Timer] that says when.
struct TimerValue {
    TimerBase base = TimerBase::Active;
    quint64 us = 0; ///< after its base; not of a calendar
    unitfile::Calendar calendar;
    quint64 nextUs = 0; ///< on its clock; 0 = not known
    bool spent = false; ///< it was due, and its base comes only once
};

/// One line of [Path].
struct PathLine {
    PathKind kind = PathKind::Exists;
    QString path;
    bool existed = false; ///< at the last look

    bool isSame(const PathLine &other) const { return kind == other.kind && path == other.path; }
};

struct PathSettings {
    QList<PathLine> lines;
    bool makeDirectory = false;
    uint directoryMode = 0755;
    quint64 triggerLimitIntervalUs = 2 * unitfile::kSecond;
    int triggerLimitBurst = 200;
    QString unit; ///< what it starts
};

/// One line of [Socket] that says what to listen on.
struct ListenLine {
    ListenKind kind = ListenKind::Stream;
    QString text; ///< as it is shown; the path, or the name, of what has no address
    unitfile::SocketAddress address; ///< of the first three kinds
    unitfile::NetlinkAddress netlink;

    /// Whether there is a queue of connections to take from.
    bool takesConnections() const
    {
        return kind == ListenKind::Stream || kind == ListenKind::SequentialPacket;
    }
    /// Whether it is a file that Symlinks= may lead to.
    bool isFile() const
    {
        const bool hasAddress = kind == ListenKind::Stream || kind == ListenKind::Datagram ||
                                kind == ListenKind::SequentialPacket;
        return kind == ListenKind::Fifo || (hasAddress && address.isFile());
    }
};

struct SocketSettings {
    QList<ListenLine> lines;
    QString bindIPv6Only = QStringLiteral("default");
    quint32 backlog = ~0U;
    QString bindToDevice;
    QString user, group; ///< of the files
    uint mode = 0666;
    uint directoryMode = 0755;
    bool accept = false;
    bool writable = false;
    bool flushPending = false;
    bool removeOnStop = false;
    AddressFilter addresses; ///< with those of its slices; set when it opens
    QString controlGroup;    ///< to which the filter is attached
    QStringList symlinks;
    quint32 maxConnections = 64;
    quint32 maxConnectionsPerSource = 0; ///< 0 = any number
    bool keepAlive = false;
    quint64 keepAliveTimeUs = 0; ///< of this and the next ones 0 = as the kernel has it
    quint64 keepAliveIntervalUs = 0;
    quint32 keepAliveProbes = 0;
    quint64 deferAcceptUs = 0;
    bool noDelay = false;
    qint32 priority = -1; ///< of this and the next ones -1 = as the kernel has it
    qint32 ipTos = -1;
    qint32 ipTtl = -1;
    qint32 mark = -1;
    quint64 receiveBuffer = 0;
    quint64 sendBuffer = 0;
    quint64 pipeSize = 0;
    bool freeBind = false;
    bool transparent = false;
    bool broadcast = false;
    bool passCredentials = false;
    bool passSecurity = false;
    bool passPacketInfo = false;
    bool reusePort = false;
    QString timestamping = QStringLiteral("off");
    QString tcpCongestion;
    int protocol = 0; ///< SocketProtocol=; 0 = the usual one
    qint64 queueMessages = 0;
    qint64 queueMessageSize = 0;
    QString descriptorName;
    quint64 triggerLimitIntervalUs = 2 * unitfile::kSecond;
    qint32 triggerLimitBurst = -1; ///< -1 until the file is read
    quint64 timeoutUs = 90 * unitfile::kSecond;
    QString service; ///< what it starts; empty with Accept=
};

/// A connection that a socket with Accept=yes has taken and that a service is to get.
struct Connection {
    quint64 id = 0;     ///< the driver's; 0 = none
    QString instance;   ///< the part of the service's name after the number
    QString peer;       ///< who is at the other end, for people; empty = unknown
    QString source;     ///< the other end's address alone; empty for what has none
    QString remotePort; ///< REMOTE_PORT; REMOTE_ADDR is the source
};

/// A line of the kernel's table of mounts.
struct MountPoint {
    QString what, where, type, options;

    bool operator==(const MountPoint &) const = default;
};

struct MountSettings {
    QString what, where, type, options;
    bool sloppyOptions = false; ///< options that the file system does not know are no failure
    bool lazyUnmount = false;
    bool forceUnmount = false;
    bool readWriteOnly = false;
    uint directoryMode = 0755;
    quint64 timeoutUs = 90 * unitfile::kSecond;
};

/// A line of the kernel's table of swaps.
struct SwapArea {
    QString what;
    int priority = -1;

    bool operator==(const SwapArea &) const = default;
};

struct SwapSettings {
    QString what, options;
    std::optional<int> priority;
    quint64 timeoutUs = 90 * unitfile::kSecond;
};

/// What the kernel's automounter asks; it waits for the answer.
struct AutomountRequest {
    quint32 token = 0;
    qint32 pid = 0;            ///< who looks at the place
    bool isExpiration = false; ///< nobody does: it may be unmounted
};

struct AutomountSettings {
    QString where, extraOptions;
    QString mount; ///< what it starts
    uint directoryMode = 0755;
    quint64 timeoutIdleUs = 0; ///< 0 = it stays mounted
};

struct ScopeSettings {
    quint64 timeoutStopUs = 90 * unitfile::kSecond;
    quint64 runtimeMaxUs = unitfile::kInfinity;
    quint64 runtimeExtraUs = 0; ///< up to so much is added to it
};

struct TimerSettings {
    QList<TimerValue> values;
    quint64 accuracyUs = 60 * unitfile::kSecond;
    quint64 randomizedDelayUs = 0;
    bool fixedRandomDelay = false;
    bool persistent = false;
    bool wakeSystem = false;
    bool remainAfterElapse = true;
    bool onClockChange = false;
    bool onTimezoneChange = false;
    QString unit; ///< what it starts
};

} // namespace qd::units
