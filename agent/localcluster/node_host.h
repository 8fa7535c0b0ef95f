// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/network_settings.h"
#include "shared/base/result.h"

#include <QJsonObject>
#include <QString>
#include <optional>

/// A node host stands for a machine on this machine (architecture.md 10): namespaces of its own for
/// processes, mounts and host name, and a first process that starts unit engine and agent as
/// siblings, reaps orphans, and starts again what dies. Killing that first process is a crash of
/// the node: the kernel kills everything in it.
namespace qd::host {

struct NodeSpec {
    QString dir;         ///< the node's folder: state, log, etc, host.pid, host.log
    QString name;        ///< host name
    QString address;     ///< the loopback address that the node's ports are on
    QString machineId;   ///< 32 hex digits
    QString cluster;     ///< names the node's control group, beside its name
    int presenceTtl = 5; ///< seconds after which a silent node counts as lost
    /// Joins without a vote. A later promotion or demotion does not change this field.
    bool joinsAsWorker = false;
    /// A program that stands for the machine instead of `quarterdeckd host`, called with
    /// `--dir DIR` as that is. It writes pidFile(), and ends the machine in order at SIGTERM.
    QString host;
    /// Set by LocalCluster if the node has its own network. Not stored in node.json.
    std::optional<NodeNetwork> network;

    static Result<NodeSpec> load(const QString &dir);
    Result<void> save() const;

    QString stateDir() const { return dir + QStringLiteral("/state"); }
    QString logDir() const { return dir + QStringLiteral("/log"); }
    QString pidFile() const { return dir + QStringLiteral("/host.pid"); }
    /// With its own network: the node host's process, which outlasts a reboot of the node.
    QString supervisorPidFile() const { return dir + QStringLiteral("/supervisor.pid"); }
    /// With its own network: the node's changes to /etc, /opt and /var/lib.
    QString diskDir() const { return dir + QStringLiteral("/disk"); }
    /// The directories with files of containers, whose owners and modes must not change.
    QStringList containerDirs() const
    {
        return {diskDir(), stateDir() + "/images", stateDir() + "/native"};
    }
    /// The GPT image with the two slots, and the unpacked images of their releases.
    QString diskImage() const { return dir + QStringLiteral("/disk.img"); }
    QString slotsDir() const { return dir + QStringLiteral("/slots"); }
    /// Inside the node, a tmpfs with the files that it adds to the host's /usr.
    QString bootDir() const { return dir + QStringLiteral("/boot"); }
    QString powerPipe() const { return dir + QStringLiteral("/power.pipe"); }
    QString powerFile() const { return dir + QStringLiteral("/power"); }
    /// Exists if the node cannot enforce resource limits, and contains the reason.
    QString noLimitsFile() const { return dir + QStringLiteral("/no-limits"); }
    QString bootIdFile() const { return dir + QStringLiteral("/etc/boot-id"); }
};

/// Writes a PID file that also identifies the process by its start time.
Result<void> recordProcess(const QString &pidFile, pid_t pid);
/// The process in such a file; 0 if it has ended.
pid_t recordedProcess(const QString &pidFile);

/// The process id of the node's first process as seen from outside; 0 when the node is down.
pid_t firstProcess(const QString &nodeDir);

/// Becomes the node: returns its exit status when it is shut down. Blocks.
int runNodeHost(const NodeSpec &spec);

} // namespace qd::host
