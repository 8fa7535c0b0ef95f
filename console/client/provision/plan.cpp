// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/plan.h"

#include "console/client/provision/network.h"
#include "console/client/ssh/client_config.h"
#include "shared/base/invalid.h"
#include "shared/base/release.h"
#include "shared/base/visible.h"
#include "shared/protocol/api/backup_target.h"

#include <QCryptographicHash>
#include <QHostAddress>
#include <QJsonDocument>
#include <QRegularExpression>
#include <QVersionNumber>
#include <QtEndian>
#include <algorithm>
#include <bit>

namespace qd::provision {
namespace {

constexpr qint64 kMinFreeKiB = 1 << 20;
constexpr qint64 kMinMemoryKiB = 900 << 10;
constexpr qint64 kMaxSkewSeconds = 60;
constexpr int kMinSystemdVersion = 247; ///< as in packaging/portable/install
constexpr qsizetype kMaxLineChars = 1000;
const QString kResetAdvice =
    "reset it first. To keep its volumes, run `quarterdeckd reset --keep-volumes` there";

bool matches(const QString &text, const QString &pattern)
{
    return text.contains(QRegularExpression(QRegularExpression::anchoredPattern(pattern)));
}

/// `routes` are rows of /proc/net/route, whose numbers are little-endian on our architectures. As
/// in the agent's checks, the overlay's routes and those that replace the default one do not count.
QList<UsedNetwork> parseNetworks(const QString &routes, const QString &addresses)
{
    constexpr int kMinSpecificPrefix = 8;
    QList<UsedNetwork> networks;
    for (const QString &route : routes.split(u' ')) {
        const QStringList fields = route.split(u',');
        const auto number = [&](int index) { return fields.value(index).toUInt(nullptr, 16); };
        const int length = std::popcount(number(3));
        if (length >= kMinSpecificPrefix && !matches(fields[0], R"(\*|qd0|qd-mesh|flannel.*)"))
            networks.append({QHostAddress(qbswap(number(1))), length, number(2) != 0});
    }
    for (const QString &text : addresses.split(u' ')) {
        const QHostAddress address(text);
        const auto covers = [&](const UsedNetwork &each) {
            return !each.isRemote && address.isInSubnet(each.address, each.length);
        };
        if (address.protocol() == QAbstractSocket::IPv4Protocol &&
            std::ranges::none_of(networks, covers))
            networks.append({address});
    }
    return networks;
}

bool collides(const Facts &facts, const Node &node, const Network &network)
{
    return node.id == facts.machineId || node.name == facts.hostName ||
           (!network.usesMesh && facts.addresses.contains(node.address));
}

QString volumesOn(const Plan &plan, const QString &nodeName)
{
    QStringList names;
    for (const LocalVolume &volume : plan.volumes) {
        if (volume.isLostWith(nodeName) && !nodeName.isEmpty())
            names << (volume.claim.isEmpty() ? volume.name : volume.claim);
    }
    return names.join(", ");
}

Result<QStringList> reviewNewcomer(const Plan &plan, const Machine &machine)
{
    const Facts &facts = *machine.facts;
    const Machine &last = plan.machines.back();
    if (!facts.clusterId.isEmpty()) {
        if (facts.isRemoved || (!plan.nodes.isEmpty() && !machine.node))
            return invalid("It still has the data of a removed node; " + kResetAdvice);
        if (last.isReplaced && last.node->id == facts.machineId)
            return invalid("It is the node that would be replaced");
        if (facts.isWorker != machine.isWorker)
            return invalid(facts.isWorker ? "It is already a worker" : "It is already a voter");
        return QStringList();
    }
    for (const Node &node : plan.nodes) {
        const bool takesOver = last.isReplaced && last.node->id == node.id && plan.removesFirst();
        if (collides(facts, node, plan.network) && !takesOver)
            return invalid("The node " + node.name + " has the same name, address or machine ID");
    }
    if (!machine.address.isEmpty() && !facts.addresses.contains(machine.address))
        return invalid(
            machine.address + " is not one of its addresses: " + facts.addresses.join(", "));
    QD_TRY(requireFreeRanges(plan, facts));
    QD_TRY(require(facts.freeKiB >= kMinFreeKiB, "Less than 1 GiB is free in /var/lib"));
    QStringList warnings;
    if (facts.memoryKiB < kMinMemoryKiB)
        warnings << "It has less than 1 GiB of memory";
    if (qAbs(facts.clockSkewSeconds) > kMaxSkewSeconds)
        warnings << "Its clock differs from this computer's by more than a minute";
    return warnings;
}

/// A node of another cluster, in a restore. Its agent checks that the backup is of that cluster,
/// and that none of its voters runs.
Result<QStringList> reviewSurvivor(const Plan &plan, const Machine &machine)
{
    const QString what = "It belongs to another cluster, " + machine.facts->clusterName;
    QD_TRY(require(!plan.request.holds, what + "; rehearse on blank machines"));
    QD_TRY(require(
        machine.facts->isWorker,
        what + ", as a voter, whose store is newer than any backup. Run `quarterdeckd recover` "
               "there; or `quarterdeckd reset --keep-volumes`, and repeat this"));
    QD_TRY(require(
        machine.isWorker || (&machine == &plan.machines.front() && plan.clusterId.isEmpty()),
        what + ", as a worker. List it first or as a worker, and promote it later"));
    return QStringList{
        "It is a worker of " + machine.facts->clusterName +
        ". Its volumes keep their data, which is newer than the backup's"};
}

Result<QStringList> reviewDeparture(const Plan &plan, const Machine &machine)
{
    if (plan.deletesCluster()) {
        QD_TRY(require(plan.request.force, "Deleting the whole cluster must be forced"));
        return QStringList{"The whole cluster and all its volumes will be deleted"};
    }
    const QString name = machine.node ? machine.node->name : machine.facts->nodeName;
    QStringList warnings;
    // The name of a removed node may have passed to its replacement.
    if (machine.node ? machine.node->state == Node::State::Lost : !plan.findNode(name)) {
        QD_TRY(plan.requireNoVolumes(name));
        if (const QString lost = volumesOn(plan, name); !lost.isEmpty())
            warnings << "These volumes will be lost: " + lost;
    }
    int voters = machine.isReplaced && !machine.isWorker && !plan.removesFirst() ? 1 : 0;
    int ready = voters;
    for (const Node &node : plan.nodes) {
        const auto isIt = [&](const Machine &each) {
            return each.node && each.node->id == node.id;
        };
        if (node.isVoter() && std::ranges::none_of(plan.machines, isIt)) {
            ++voters;
            ready += node.state == Node::State::Ready ? 1 : 0;
        }
    }
    if (!machine.node || !machine.node->isVoter())
        return warnings;
    QD_TRY(require(ready > voters / 2, "Quorum would be lost: too few other voters are ready"));
    return voters < 3 ? warnings << "The remaining voters cannot tolerate a failure" : warnings;
}

} // namespace

QString Request::restoreMark() const
{
    const QStringList parts{name, backupTarget.target, backupId, holds ? "hold" : "start"};
    return QCryptographicHash::hash(parts.join(u'\n').toUtf8(), QCryptographicHash::Sha256).toHex();
}

Result<Facts> Facts::parse(const QByteArray &output, qint64 nowSeconds)
{
    QD_TRY(require(output.size() <= kMaxOutputBytes, "The machine's response is too long"));
    QMap<QString, QString> values;
    for (const QString &line : QString::fromUtf8(output).split(u'\n'))
        values.insert(line.section(u'=', 0, 0), visible(line.section(u'=', 1).simplified()));
    QD_TRY(require(matches(values["id"], "[0-9a-f]{32}"), "It has no valid /etc/machine-id"));
    const bool isWorker = !values["worker"].isEmpty();
    const QString text = values[isWorker ? "worker" : "voter"];
    const auto identity = QJsonDocument::fromJson(text.toUtf8());
    if (!text.isEmpty() && identity["clusterId"].toString().isEmpty())
        return invalid("Its identity in /var/lib/quarterdeck is damaged");
    const QString packaged = values["agent"] == values["cli"] ? values["agent"] : QString();
    return Facts{
        .hostName = values["name"],
        .machineId = values["id"],
        .system = values["system"],
        .architecture = values["architecture"],
        .addresses = values["addresses"].split(u' ', Qt::SkipEmptyParts),
        .version = values["archive"].isEmpty() ? packaged : values["archive"],
        .hasSystemd = values["systemd"] == u"yes",
        .readOnly = values["readonly"].trimmed(),
        .cpus = values["cpus"].toUInt(),
        .memoryKiB = values["memory"].toLongLong(),
        .freeKiB = values["free"].toLongLong(),
        .clockSkewSeconds = values["time"].toUInt() - nowSeconds,
        .clusterId = identity["clusterId"].toString(),
        .clusterName = identity["clusterName"].toString(),
        .nodeName = (isWorker ? identity["name"] : identity["self"]["name"]).toString(),
        .nodeAddress = identity["self"]["address"].toString(),
        .isFounder = identity["founder"].toBool(),
        .isWorker = isWorker,
        .isRemoved = identity["removed"].toBool(),
        .restoreMark = values["restore"],
        .hasArchive = !values["archive"].isEmpty(),
        .hasPackage = !values["agent"].isEmpty(),
        .missingPrograms = values["missing"].split(u' ', Qt::SkipEmptyParts),
        .systemdVersion = values["systemdVersion"].toInt(),
        .primaryAddress = QHostAddress(values["primary"]).toString(),
        .hardwareAddresses = values["hardware"].split(u' ', Qt::SkipEmptyParts),
        .hostKey = values["hostKey"],
        .hasWireGuard = values["wireguard"] == u"yes",
        .isOnMesh = values["mesh"] == u"yes",
        .networks = parseNetworks(values["routes"], values["addresses"])};
}

Result<Machine> Machine::parse(const QString &text)
{
    Machine machine{.destination = text.section(u'=', 0, 0), .address = text.section(u'=', 1)};
    if (text.size() > kMaxLineChars || !ssh::Destination::parse(machine.destination) ||
        (text.contains(u'=') && QHostAddress(machine.address).isNull()))
        return invalid(QString("Invalid machine \"%1\"; expected [USER@]HOST[:PORT][=ADDRESS]")
                           .arg(text.left(kMaxLineChars)));
    return machine;
}

std::optional<Node> Plan::findNode(const QString &nameOrId) const
{
    const auto found = std::ranges::find_if(
        nodes, [&](const Node &node) { return node.name == nameOrId || node.id == nameOrId; });
    return found == nodes.end() ? std::nullopt : std::optional(*found);
}

qsizetype Plan::voterCount() const
{
    return std::ranges::count_if(nodes, &Node::isVoter);
}

bool Plan::wasFoundedOn(const Facts &facts) const
{
    // The original of a backup has the same name as its copy.
    return facts.isFounder &&
           (request.action == Action::Restore ? facts.restoreMark == request.restoreMark()
                                              : facts.clusterName == request.name);
}

bool Plan::isSurvivor(const Facts &facts) const
{
    return request.action == Action::Restore && !facts.clusterId.isEmpty() &&
           facts.clusterId != clusterId;
}

QStringList Plan::losses() const
{
    const bool resets = request.action == Action::Reset;
    QStringList all;
    if (!request.founds() && !network.reason.isEmpty())
        all << "Each agent restarts to turn the WireGuard mesh on for good, because " +
                   network.reason;
    for (const Machine &machine : machines) {
        if (resets)
            all << "The data of " + machine.name() + " will be deleted permanently";
        for (const QString &warning :
             resets || machine.isReplaced ? machine.warnings : QStringList())
            all << machine.name() + ": " + warning;
    }
    return all;
}

bool Plan::deletesCluster() const
{
    const auto isNode = [](const Machine &machine) { return machine.node.has_value(); };
    return request.action == Action::Reset &&
           std::ranges::count_if(machines, isNode) == nodes.size();
}

bool Plan::removesFirst() const
{
    const Machine &old = machines.back();
    const auto &facts = machines.front().facts;
    return old.isReplaced && old.node->state == Node::State::Lost && facts &&
           collides(*facts, *old.node, network);
}

Result<void> Plan::requireNoVolumes(const QString &nodeName) const
{
    const auto node = findNode(nodeName);
    const bool isLive = node && node->state != Node::State::Lost; // force does not apply then
    const QString names = volumesOn(*this, nodeName);
    const char *advice = isLive ? ". Move or delete them" : ". Restore them, or force their loss";
    return require(
        names.isEmpty() || (request.force && !isLive),
        "It still has the volumes " + names + advice);
}

Result<QStringList> Plan::reviewVersion(const QString &version) const
{
    if (!request.joins() || version.isEmpty() || versions.isEmpty() || versions.contains(version))
        return QStringList();
    const QString difference =
        "It gets version " + version + ", but the cluster runs " + versions.join(" and ");
    // An earlier release may reject what the cluster has stored. Builds of one release do not.
    const auto isLaterRelease = [&](const QString &running) {
        return QVersionNumber::fromString(running) > QVersionNumber::fromString(version);
    };
    if (request.version.isEmpty() && std::ranges::all_of(versions, isLaterRelease))
        return invalid(
            difference + ". Specify newer packages, or accept these by naming their version");
    return QStringList{difference};
}

Result<void> Plan::requireRollingUpgrade(const QList<api::NodeVersions> &running) const
{
    if (!request.version.isEmpty() && releaseOf(request.version) <= kOldestRelease)
        return {};

    QStringList names;
    for (const api::NodeVersions &each : running) {
        const auto node = findNode(each.nodeId);
        if (node && releaseOf(each.agent) < kOldestRelease)
            names << node->name;
    }
    if (names.isEmpty())
        return {};
    return invalid(QStringLiteral("Cannot upgrade one node at a time, because these run a release "
                                  "before %1: %2. %3")
                       .arg(kOldestRelease.toString(), names.join(", "), adviceForOldRelease()));
}

Result<QStringList> Plan::review(const Machine &machine) const
{
    if (machine.isReplaced)
        return reviewDeparture(*this, machine);
    const Facts &facts = *machine.facts;
    QD_TRY(require(facts.hasSystemd && !facts.architecture.isEmpty(), "It needs systemd"));
    QD_TRY(require(
        facts.readOnly.isEmpty() || request.action == Action::Reset,
        "It has a read-only file system at " + facts.readOnly));
    for (const Machine &other : machines) {
        if (&other == &machine || !other.facts)
            continue;
        if (other.facts->machineId == facts.machineId)
            return invalid(other.name() + " has the same machine ID in /etc/machine-id");
        if (other.facts->hostName == facts.hostName && request.joins())
            return invalid(other.name() + " has the same host name; change one with hostnamectl");
    }
    if (isSurvivor(facts))
        return reviewSurvivor(*this, machine);
    if (!facts.clusterId.isEmpty() && facts.clusterId != clusterId)
        return invalid("It belongs to another cluster, " + facts.clusterName + "; " + kResetAdvice);
    if (request.joins())
        return reviewNewcomer(*this, machine);
    if (machine.node && (machine.node->id != facts.machineId || facts.clusterId.isEmpty()))
        return invalid("The machine at this address does not have the node's identity");
    if (request.action == Action::Reset)
        return reviewDeparture(*this, machine);
    QD_TRY(require(machine.node.has_value(), "It is not a node of this cluster"));
    QStringList warnings;
    if (machine.node->isVoter() && voterCount() < 3)
        warnings << "The store is unavailable while it restarts";
    if (usesBundledArchives && facts.hasPackage && !facts.hasArchive)
        warnings << "It has the Debian packages, so it gets the version in its apt sources, not "
                    "the bundled one. Specify a directory or repository with the new packages";
    return warnings;
}

Result<void> healthGate(const QList<HealthProblem> &before, const QList<HealthProblem> &now)
{
    for (const HealthProblem &problem : now) {
        const auto old = std::ranges::find(before, problem.id, &HealthProblem::id);
        // Release 0.5 does not report the problems of a CA.
        const bool isExpected = problem.rule == u"node.oldAgent" ||
                                problem.rule == u"node.oldEngine" ||
                                problem.rule.startsWith(u"ca.");
        if (!isExpected && (old == before.end() || old->severity < problem.severity))
            return fail(code::conflict, problem.summary + ": " + problem.cause);
    }
    return {};
}

Result<bool> choosesArchive(const Facts &facts, const QStringList &files)
{
    const auto offers = [&files](const QString &glob) {
        return !files.filter(QRegularExpression::fromWildcard(glob)).isEmpty();
    };
    QStringList missing = facts.missingPrograms;
    const bool takesPackages = !missing.removeOne("apt-get") && !facts.hasArchive;
    const bool offersArchive = offers(kNodeArchive + QString("_*.tar.gz"));
    const bool packagesFit = facts.isTestedDebian() && offers("quarterdeck-agent_*.deb");
    if (takesPackages && (facts.hasPackage || packagesFit || !offersArchive))
        return false;
    if (!offersArchive)
        return invalid(
            QString("%1; specify a package directory with a node archive")
                .arg(facts.hasArchive ? "It was installed from an archive" : "It has no apt"));
    if (facts.systemdVersion != 0 && facts.systemdVersion < kMinSystemdVersion)
        return invalid(QString("It needs systemd %1 or later").arg(kMinSystemdVersion));
    QD_TRY(require(missing.isEmpty(), "First install these programs on it: " + missing.join(", ")));
    return true;
}

Result<QString> choosePackage(
    const QStringList &files, const QString &name, const QString &version,
    const QString &architecture)
{
    const QString glob = QString("%1_%2_%3.%4")
                             .arg(
                                 name, version.isEmpty() ? "*" : version, architecture,
                                 name == kNodeArchive ? "tar.gz" : "deb");
    const QStringList found = files.filter(QRegularExpression::fromWildcard(glob));
    QD_TRY(require(!found.isEmpty(), "The package directory has no " + glob));
    QD_TRY(require(found.size() == 1, "Specify a version to choose among " + found.join(", ")));
    return found.first();
}

Result<void> validate(const Request &request)
{
    const qsizetype count = request.machines.size() + request.workers.size();
    const bool isUrl = isRepository(request.packages);
    const std::initializer_list<std::pair<bool, QString>> rules{
        {count > 0 || request.action == Action::Upgrade, "Specify at least one machine"},
        {count <= kMaxMachines, QString("Specify at most %1 machines").arg(kMaxMachines)},
        {count == 1 || request.action != Action::Replace, "Specify exactly one new machine"},
        {!request.founds() || matches(request.name, R"(\w[\w.-]{0,62})"),
         "Invalid cluster name; expected up to 63 letters, digits, dots and dashes"},
        {matches(request.user, R"((\w[\w.@-]*)?)"), "Invalid SSH user name"},
        {matches(request.mesh, "on|off|"), "Invalid mesh setting; expected on or off"},
        {matches(request.backupId, R"((\w[\w.-]{0,63})?)"), "Invalid backup ID"},
        {matches(request.version, R"((\d[\w.+~:-]*)?)"), "Invalid package version"},
        {!isUrl || matches(request.packages, R"((https?://|file:/)[\w.:/%+~-]+)"),
         "Invalid repository; expected an http, https or file URL without credentials"},
        {isUrl != request.keyFile.isEmpty(), "Specify a repository's URL and its key together"}};
    for (const auto &[holds, message] : rules)
        QD_TRY(require(holds, message));
    if (request.action == Action::Restore)
        QD_TRY(api::checkBackupTarget(request.backupTarget));
    for (const QString &text : request.machines + request.workers) {
        QD_TRY_ASSIGN(machine, Machine::parse(text));
        QD_TRY(
            require(request.joins() || machine->address.isEmpty(), "Only new nodes take =ADDRESS"));
    }
    return {};
}

bool isRepository(const QString &packages)
{
    return packages.contains(u"://") || packages.startsWith(u"file:");
}

QString shellQuote(const QString &word)
{
    return u'\'' + QString(word).replace(u'\'', "'\\''") + u'\'';
}

QString printableLine(const QByteArray &line)
{
    static const QRegularExpression token(R"(qd1\.\S+)");
    return visible(
        QString::fromUtf8(line).remove(u'\r').replace(token, "TOKEN").left(kMaxLineChars));
}

} // namespace qd::provision
