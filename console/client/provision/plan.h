// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/outside.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/model/health_problem.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/volume.h"

#include <QHostAddress>

/// What provisioning knows about machines, and the pure checks that precede any change.
namespace qd::provision {

inline constexpr qsizetype kMaxMachines = 256;
inline constexpr qsizetype kMaxOutputBytes = 64 << 10;
inline constexpr QLatin1String kNodeArchive("quarterdeck-node");

enum class Action { Create, Add, Replace, Upgrade, Reset, Restore };

struct Request {
    Action action = Action::Create;
    QStringList machines; ///< "[USER@]HOST[:PORT][=ADDRESS]"; Upgrade and Reset also take nodes
    QStringList workers;
    QString name;     ///< of the new cluster and its profile, or of the node to replace
    QString packages; ///< a directory, an apt repository's URL, or empty for the default
    QString keyFile;  ///< the repository's public key
    QString version;
    QString user; ///< for machines that name none
    QString via;
    bool minimal = false; ///< without the programs for ingress, certificates and backups
    bool force = false;   ///< accept the loss of data, or upgrade a degraded cluster
    api::BackupTarget backupTarget;
    QString backupId;   ///< empty: the newest
    bool holds = false; ///< restore for a rehearsal, without starting the workloads
    QString mesh;       ///< "on" or "off"; empty: the checks decide

    bool founds() const { return action == Action::Create || action == Action::Restore; }
    bool joins() const { return action != Action::Upgrade && action != Action::Reset; }
    /// Identifies a restore on its first machine until it is complete.
    QString restoreMark() const;
};

/// IPv4 addresses that a machine has, or has a route to.
struct UsedNetwork {
    QHostAddress address;
    int length = 32;
    bool isRemote = false; ///< behind a gateway, so it may be an aggregate of smaller networks

    QString text() const { return address.toString() + u'/' + QString::number(length); }
};

/// The output of kProbeScript.
struct Facts {
    QString hostName, machineId, system, architecture;
    QStringList addresses;
    QString version; ///< of the archive, or of the packages if both are installed
    bool hasSystemd = false;
    QString readOnly; ///< system directories that cannot be written
    qint64 cpus = 0, memoryKiB = 0, freeKiB = 0, clockSkewSeconds = 0;
    QString clusterId, clusterName, nodeName, nodeAddress; ///< empty on a blank machine
    bool isFounder = false, isWorker = false, isRemoved = false;
    QString restoreMark;                         ///< of the unfinished restore that made this node
    bool hasArchive = false, hasPackage = false; ///< how the agent is installed
    QStringList missingPrograms;
    int systemdVersion = 0; ///< 0: unknown
    QString primaryAddress; ///< the source of its IPv4 default route
    QStringList hardwareAddresses;
    QString hostKey; ///< sshd's, of the type Ed25519
    bool hasWireGuard = false, isOnMesh = false;
    QList<UsedNetwork> networks;

    bool isTestedDebian() const { return system == u"debian 12" || system == u"debian 13"; }
    static Result<Facts> parse(const QByteArray &output, qint64 nowSeconds);
};

/// Where an SSH connection was sent, and where it arrived. NAT makes them differ.
struct SshPath {
    QStringList dialled; ///< the IP addresses that the host has on this computer
    quint16 dialledPort = 0;
    QString arrival; ///< the machine's address at which the connection arrived
    quint16 arrivalPort = 0;
};

/// How the nodes will reach each other. See chooseNetwork().
struct Network {
    bool usesMesh = false;
    QString reason;     ///< why this run turns the mesh on, if it does
    QString hubAddress; ///< without a mesh: of the founder, or of the connected node
};

struct Machine {
    enum class State { Waiting, Running, Done, Failed };

    QString destination;
    QString address; ///< for cluster traffic; empty: the agent chooses
    bool isWorker = false;
    bool isReplaced = false; ///< it is handled through the cluster, without SSH
    std::optional<Facts> facts;
    std::optional<Node> node;
    State state = State::Waiting;
    QString step, error;
    QStringList warnings, log;
    QString host; ///< of the destination, after the SSH configuration has been applied
    SshPath path;

    static Result<Machine> parse(const QString &text);
    QString name() const { return node ? node->name : destination; }
};

struct Plan {
    Request request;
    std::vector<Machine> machines;
    QString clusterId; ///< of a new cluster, only if an earlier run has created it
    QList<Node> nodes;
    QList<LocalVolume> volumes;
    bool usesBundledArchives = false; ///< the console has some, and the request names no source
    QList<api::NodeAddresses> addressBook; ///< of `nodes`
    Network network;
    QStringList ranges;        ///< of an existing cluster's pods, if it has any, and its Services
    QStringList versions;      ///< of its voters' agents
    bool encryptsPods = false; ///< the pod network uses WireGuard, or will

    bool needsWireGuard() const { return network.usesMesh || encryptsPods; }
    std::optional<Node> findNode(const QString &nameOrId) const;
    qsizetype voterCount() const;
    /// Whether an earlier run of this request has created the cluster on that machine.
    bool wasFoundedOn(const Facts &facts) const;
    /// Whether this restore finds a node of another cluster on that machine.
    bool isSurvivor(const Facts &facts) const;
    /// What no command can undo after the run. The checks must have passed.
    QStringList losses() const;
    /// Every node is reset, so that nothing can be drained.
    bool deletesCluster() const;
    /// The new machine has the name, address or ID of the lost node that it replaces.
    bool removesFirst() const;
    /// Returns the warnings for one of `machines`, or the reason why it must not be changed.
    Result<QStringList> review(const Machine &machine) const;
    /// Compares the version that a new machine gets with the cluster's. Returns the warnings.
    Result<QStringList> reviewVersion(const QString &version) const;
    /// Fails if a node runs a release before kOldestRelease, unless the request names a version
    /// that can run beside it. Force does not override it. Nodes that are down do not count.
    Result<void> requireRollingUpgrade(const QList<api::NodeVersions> &running) const;
    /// Fails if volumes are on the node, unless the request is forced.
    Result<void> requireNoVolumes(const QString &nodeName) const;
};

/// Fails for a problem that an upgrade may have caused.
Result<void> healthGate(const QList<HealthProblem> &before, const QList<HealthProblem> &now);
/// Whether the machine gets the node archive rather than Debian's packages. `files` are those of
/// the package directory. A machine keeps the kind that it has.
Result<bool> choosesArchive(const Facts &facts, const QStringList &files);
/// The one file of this package or of kNodeArchive among `files`. `version` may be empty.
Result<QString> choosePackage(
    const QStringList &files, const QString &name, const QString &version,
    const QString &architecture);
Result<void> validate(const Request &request);
bool isRepository(const QString &packages);
QString shellQuote(const QString &word);
/// A line of a machine's output without tokens and control characters.
QString printableLine(const QByteArray &line);

} // namespace qd::provision
