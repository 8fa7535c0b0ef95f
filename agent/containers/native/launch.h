// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/hardware.h"
#include "shared/protocol/api/methods/containers.h"

#include <QJsonObject>
#include <csignal>

/// What to run, independent of the request that led to it. Pure. These records are stored.
namespace qd::nativeruntime {

struct Mount {
    /// An absolute path on the node, the name of a volume, or empty for a volume that is removed
    /// with the container.
    QString source;
    QString target;
    bool readOnly = false;
    bool receivesMounts = false; ///< those that the node makes below the source later
    bool sharesMounts = false;   ///< in both directions
    QD_FIELDS(source, target, readOnly, receivesMounts, sharesMounts)
};

struct Ulimit {
    QString type;    ///< such as RLIMIT_NOFILE
    qint64 soft = 0; ///< negative: unlimited
    qint64 hard = 0;
    QD_FIELDS(type, soft, hard)
};

struct Process {
    QStringList arguments;
    QStringList environment; ///< NAME=VALUE, each name once
    QString workingDirectory;
    QString user; ///< USER[:GROUP]; empty: root
    QStringList capabilities;
    QList<qint64> groups; ///< in addition to those of `user`
    bool noNewPrivileges = false;
    int oomScoreAdjust = 0;
    QList<Ulimit> ulimits = {};
    QD_FIELDS(
        arguments, environment, workingDirectory, user, capabilities, groups, noNewPrivileges,
        oomScoreAdjust, ulimits)
};

/// Zero means no limit.
struct Limits {
    qint64 memoryBytes = 0;
    qint64 cpuMillicores = 0;
    qint64 maxProcesses = 0;
    QD_FIELDS(memoryBytes, cpuMillicores, maxProcesses)
};

struct Launch {
    Process process;
    QList<Mount> mounts;
    Limits limits;
    bool readOnlyRoot = false;
    QString restartPolicy; ///< "no", "on-failure" or "always"
    int stopSignal = SIGTERM;
    QString slice;
    bool privileged = false; ///< the node's devices, and full access to /proc and /sys
    bool unconfined = false; ///< no seccomp filter
    bool input = false;      ///< standard input stays open for attachments
    bool inputOnce = false;  ///< it ends with the first attachment's input
    bool terminal = false;
    int cpuWeight = 0;   ///< of the unit, as CPUWeight=; 0: the default
    QStringList sysctls; ///< NAME=VALUE
    Hardware hardware;
    /// Empty: kDefaultAppArmor unless it is privileged. Ignored without AppArmor.
    QString appArmorProfile = {};
    QString seccompFilter = {}; ///< OCI's JSON, which replaces the default and `unconfined`
    QD_FIELDS(
        process, mounts, limits, readOnlyRoot, restartPolicy, stopSignal, slice, privileged,
        unconfined, input, inputOnce, terminal, cpuWeight, sysctls, hardware, appArmorProfile,
        seccompFilter)
};

/// The network namespace and host name that containers join.
struct SandboxSpec {
    QString network; ///< "bridge", "host" or "none"; "pod" for a container that joins another
    QString hostname;
    QStringList ports;                 ///< in the syntax of containers::parsePort()
    QString fullName;                  ///< precedes `hostname` in /etc/hosts; may be empty
    QString extraHosts;                ///< more lines for /etc/hosts
    std::optional<QString> resolvConf; ///< instead of the node's
    QString hostsHeader;               ///< the first lines of /etc/hosts
    QD_FIELDS(network, hostname, ports, fullName, extraHosts, resolvConf, hostsHeader)
};

/// Maps kMappedIds user and group IDs, from 0 on, to the node's from `firstId` on.
struct UserNamespace {
    QString path;
    qint64 firstId = 0;
    QD_FIELDS(path, firstId)
};

/// What a container joins of its network sandbox.
struct SandboxAccess {
    QString hostname;
    bool usesHostNetwork = false;
    QString namespacePath;    ///< empty: a new namespace with only a loopback interface
    QStringList readyHook;    ///< a command that returns once the network works; may be empty
    QList<Mount> files;       ///< /etc/hosts and the like
    QString ipcNamespacePath; ///< empty: a new namespace
    bool usesHostIpc = false;
    bool usesHostPids = false;
    QString pidNamespacePath;                ///< empty: a new namespace
    std::optional<UserNamespace> users = {}; ///< it owns the other namespaces
    QD_FIELDS(
        hostname, usesHostNetwork, namespacePath, readyHook, files, ipcNamespacePath, usesHostIpc,
        usesHostPids, pidNamespacePath, users)
};

inline constexpr qint64 kMinMemoryBytes = 6 << 20;
inline constexpr qint64 kMinCpuMillicores = 10;
inline constexpr qsizetype kMaxImageVolumes = 64;
inline constexpr qint64 kMappedIds = 65536;
inline constexpr const char *kDefaultAppArmor = "quarterdeck-default";
inline constexpr const char *kNoAppArmor = "unconfined";

/// Docker's default set.
QStringList defaultCapabilities();

/// Combines a request with the "config" object of its image, by Docker's rules.
Result<Launch>
planLaunch(const api::ContainerRun &request, const QJsonObject &image, const QString &hostname);

/// `nodeHostname` is the default with the host's network, and the start of `id` otherwise.
Result<SandboxSpec>
planSandbox(const api::ContainerRun &request, const QString &id, const QString &nodeHostname);

/// The process for an exec request in a container whose main process is `main`.
Process planExec(const Process &main, const api::ContainerExec &request);

/// `base` with the variables of `overrides` replaced or added.
QStringList mergeEnvironment(const QStringList &base, const QStringList &overrides);

/// "SIGQUIT", "quit", "3" or "SIGRTMIN+3".
Result<int> parseSignal(const QString &text);

} // namespace qd::nativeruntime
