// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/local_cluster.h"

#include "agent/localcluster/boot_loader.h"
#include "agent/localcluster/machine.h"
#include "agent/localcluster/network_switch.h"
#include "agent/localcluster/node_filesystem.h"
#include "agent/localcluster/ownership.h"
#include "agent/localcluster/ports.h"
#include "agent/localcluster/power.h"
#include "agent/localcluster/process.h"
#include "agent/localcluster/unified_cgroup.h"
#include "shared/base/clock.h"
#include "shared/base/random.h"
#include "shared/base/shutdown.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include "shared/base/invalid.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/process.h"
#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QHostAddress>
#include <QJsonArray>
#include <QJsonDocument>
#include <csignal>
#include <cstdio>
#include <poll.h>
#include <unistd.h>

namespace qd::host {

namespace {

constexpr int kHealthTimeoutMs = 60'000;
constexpr int kProgramTimeoutMs = 30'000;
/// Unmounting a node's containers waits for the disk.
constexpr int kTeardownTimeoutMs = 60'000;
constexpr int kMaxNodes = 100;
constexpr quint32 kLoopbackBroadcast = 0x7fffffff;

QString ownProgram(const QString &name)
{
    return QCoreApplication::applicationDirPath() + QLatin1Char('/') + name;
}

/// Runs one of our programs; its complaint becomes the error.
Result<QString> ask(const QStringList &command, int timeoutMs = kProgramTimeoutMs)
{
    const auto finished = os::runBlocking({command, timeoutMs});
    if (!finished)
        return fail(finished.error());
    if (finished->exitCode != 0)
        return fail(
            code::internal, QStringLiteral("%1 %2 failed: %3")
                                .arg(
                                    QFileInfo(command.value(0)).fileName(), command.value(1),
                                    QString::fromUtf8(finished->errors).trimmed()));
    return QString::fromUtf8(finished->output).trimmed();
}

bool wasRemoved(const NodeSpec &spec)
{
    QString path = spec.stateDir() + QStringLiteral("/identity.json");
    if (!QFile::exists(path))
        path = spec.stateDir() + QStringLiteral("/worker/worker.json");
    return QJsonDocument::fromJson(readOrEmpty(path))[QLatin1String("removed")].toBool();
}

template <class Nodes>
const NodeSpec &firstMember(const Nodes &nodes)
{
    const auto member = std::find_if(nodes.begin(), nodes.end(), [](const NodeSpec &spec) {
        return !wasRemoved(spec) && QFile::exists(spec.stateDir() + "/identity.json"); // no worker
    });
    return member == nodes.end() ? nodes.front() : *member;
}

/// Removes the profile "local" if its certificate is revoked or outside its validity period.
bool dropOutdatedProfile(const QString &config)
{
    const QStringList qdctl{
        ownProgram(QStringLiteral("qdctl")), QStringLiteral("--config"), config};
    const auto probe = ask(qdctl + QStringList{"--profile", "local", "node", "list"});
    const QString refusal = probe ? QString() : probe.error().message;
    const bool outdated = refusal.contains(QLatin1String("\" expired on ")) ||
                          refusal.contains(QLatin1String("\" is valid only from ")) ||
                          refusal.contains(QLatin1String(" was revoked"));
    return outdated && ask(qdctl + QStringList{"profile", "remove", "local"});
}

/// The last lines of a node's logs, for an error's reader.
QString tailOf(const NodeSpec &spec)
{
    QString tail;
    for (const QString &name : {QStringLiteral("/host.log"), QStringLiteral("/log/agent.log")}) {
        QFile file(spec.dir + name);
        if (!file.open(QIODevice::ReadOnly))
            continue;
        file.seek(qMax(qint64(0), file.size() - 1500));
        tail +=
            QStringLiteral("\n--- %1\n").arg(file.fileName()) + QString::fromUtf8(file.readAll());
    }
    return tail;
}

/// A host outlives its node by a moment, in which it takes away the file with the node's process id
/// and the control groups: those of the node's next life, if that had begun.
void awaitClearedUp(pid_t host)
{
    awaitGone(host, kTeardownTimeoutMs);
}

/// How long a node may take to stop. QD_LOCAL_STOP_SECONDS shortens it for a cluster that is about
/// to be discarded.
int shutdownTimeoutMs()
{
    const int seconds = qEnvironmentVariableIntValue("QD_LOCAL_STOP_SECONDS");
    if (seconds > 0)
        return std::min(seconds, nodestop::kMaxOrderedSeconds) * 1000;
    return (nodestop::kMaxOrderedSeconds + nodestop::kMaxUnorderedSeconds) * 1000 +
           kTeardownTimeoutMs;
}

/// 0 if the process is gone.
pid_t parentOf(pid_t pid)
{
    return procStat(pid).value_or(ProcStat()).parent;
}

/// With its own network, a node has no first process for a moment while it reboots.
bool isRunning(const NodeSpec &spec)
{
    return firstProcess(spec.dir) != 0 || recordedProcess(spec.supervisorPidFile()) != 0;
}

} // namespace

bool LocalCluster::isAdmitted(const NodeSpec &spec)
{
    return QFile::exists(spec.stateDir() + QStringLiteral("/identity.json")) ||
           QFile::exists(spec.stateDir() + QStringLiteral("/worker/worker.json"));
}

bool LocalCluster::exists(const QString &dir)
{
    return QFile::exists(dir + QStringLiteral("/cluster.json"));
}

Result<LocalCluster> LocalCluster::load(const QString &dir)
{
    QFile file(dir + QStringLiteral("/cluster.json"));
    if (!file.open(QIODevice::ReadOnly))
        return fail(
            code::notFound,
            QStringLiteral("no local cluster in %1; start one with ./qd run").arg(dir));
    const QJsonObject json = QJsonDocument::fromJson(file.readAll()).object();
    LocalCluster cluster;
    cluster.dir = dir;
    cluster.base = json.value(QStringLiteral("base")).toString(cluster.base);
    const QJsonArray nodes = json.value(QStringLiteral("nodes")).toArray();
    for (const QJsonValue &name : nodes) {
        const auto spec = NodeSpec::load(dir + QLatin1Char('/') + name.toString());
        if (!spec)
            return fail(spec.error());
        cluster.nodes.push_back(*spec);
    }
    const auto network = NetworkSettings::load(dir);
    if (!network)
        return fail(network.error());
    cluster.network = *network;
    cluster.assignNodeNetworks();
    return cluster;
}

void LocalCluster::assignNodeNetworks()
{
    QList<NodeAddresses> all;
    for (const NodeSpec &spec : nodes)
        all.append(nodeAddresses(spec.name, spec.address, int(all.size())));
    for (size_t i = 0; i < nodes.size(); ++i) {
        QList<NodeAddresses> peers = all;
        const NodeAddresses self = peers.takeAt(qsizetype(i));
        nodes[i].network.reset();
        if (network.isOwn)
            nodes[i].network = NodeNetwork{dir, network, self, peers};
    }
}

bool LocalCluster::hasRunningNode() const
{
    return std::any_of(nodes.begin(), nodes.end(), isRunning);
}

Result<void> LocalCluster::requireOwnNetworkSupport() const
{
    const auto refuse = [](const char *reason) {
        return fail(
            code::unsupported,
            QStringLiteral("nodes with their own network %1; use --network shared")
                .arg(QLatin1StringView(reason)));
    };
    if (geteuid() != 0)
        return refuse("need root or sudo");
    if (!hasOverlayFilesystem())
        return refuse("need a kernel with overlayfs");
    for (const NodeSpec &spec : nodes) {
        if (!spec.host.isEmpty())
            return refuse("cannot be run by a --host program");
        if (spec.address == u"127.0.0.1")
            return refuse("cannot have the address 127.0.0.1");
    }
    return {};
}

Result<void> LocalCluster::changeNetwork(const NetworkSettings &settings)
{
    if (settings == network)
        return {};
    if (hasRunningNode())
        return fail(
            code::conflict,
            QStringLiteral("the cluster in %1 is running with other values of --network, --tools "
                           "or --host-ports; stop it first")
                .arg(dir));
    stopSwitch(dir);
    network = settings;
    assignNodeNetworks();
    // The switch comes first, so that settings which this machine cannot provide are not stored.
    const auto started = ensureSwitch();
    return started ? network.save(dir) : started;
}

Result<void> LocalCluster::ensureSwitch() const
{
    if (!network.isOwn || isSwitchRunning(dir))
        return {};
    if (const auto supported = requireOwnNetworkSupport(); !supported)
        return supported;
    if (hasRunningNode())
        return fail(
            code::conflict, QStringLiteral("the network switch of the cluster in %1 has exited; "
                                           "stop the cluster and start it again")
                                .arg(dir));
    return startSwitch(dir);
}

/// Only once, so that a configuration which the user has deleted does not come back.
void LocalCluster::writeOverlayDefault() const
{
    QFile marker(dir + QStringLiteral("/overlay.configured"));
    if (!network.isOwn || marker.exists())
        return;
    const QStringList store{ownProgram(QStringLiteral("qdctl")),
                            "--config",
                            dir + "/console",
                            "--profile",
                            "local",
                            "store"};
    const QString key = QStringLiteral("/coreos.com/network/config");
    const QString value =
        QStringLiteral(R"({"Network":"10.244.0.0/16","Backend":{"Type":"vxlan"}})");
    const auto created = ask(store + QStringList{"set", "--create", key, value});
    if (created || ask(store + QStringList{"get", key}))
        marker.open(QIODevice::WriteOnly);
    else
        fprintf(
            stderr, "quarterdeckd: warning: cannot configure the overlay network: %s\n",
            qPrintable(created.error().text()));
}

Result<LocalCluster>
LocalCluster::create(const QString &dir, const QString &base, int count, int workers)
{
    const QHostAddress first(base);
    if (!first.isLoopback() || first.protocol() != QAbstractSocket::IPv4Protocol)
        return invalid(QStringLiteral("--base %1 is not a loopback IPv4 address").arg(base));
    if (count < 1 || count > kMaxNodes)
        return invalid(QStringLiteral("--nodes must be from 1 to %1").arg(kMaxNodes));
    if (workers < 0 || workers > kMaxNodes - count)
        return invalid(QStringLiteral("--workers must be from 0 to %1").arg(kMaxNodes - count));
    const int total = count + workers;
    if (first.toIPv4Address() + quint32(total) > kLoopbackBroadcast)
        return invalid(QStringLiteral("--base %1 leaves no loopback addresses for %2 nodes")
                           .arg(base)
                           .arg(total));
    LocalCluster cluster;
    cluster.dir = dir;
    cluster.base = base;
    for (int i = 0; i < total; ++i) {
        NodeSpec spec;
        spec.joinsAsWorker = i >= count;
        spec.name = QStringLiteral("node-%1").arg(i + 1);
        spec.dir = dir + QLatin1Char('/') + spec.name;
        spec.address = QHostAddress(first.toIPv4Address() + quint32(i)).toString();
        spec.machineId = QString::fromLatin1(SystemRandom::bytes(16).toHex());
        spec.cluster = QStringLiteral("local-%1").arg(base);
        cluster.nodes.push_back(spec);
    }
    return cluster;
}

int LocalCluster::workerCount() const
{
    return int(std::ranges::count(nodes, true, &NodeSpec::joinsAsWorker));
}

Result<void> LocalCluster::save() const
{
    QJsonArray names;
    for (const NodeSpec &spec : nodes) {
        if (const auto saved = spec.save(); !saved)
            return saved;
        names.append(spec.name);
    }
    const QJsonObject json{{QStringLiteral("base"), base}, {QStringLiteral("nodes"), names}};
    return replaceFile(dir + QStringLiteral("/cluster.json"), QJsonDocument(json).toJson())
        .map_error(uncapitalized);
}

Result<NodeSpec> LocalCluster::node(int number) const
{
    if (number < 1 || number > int(nodes.size()))
        return invalid(QStringLiteral("unknown node %1; the cluster has nodes 1 to %2")
                           .arg(number)
                           .arg(nodes.size()));
    return nodes.at(size_t(number - 1));
}

Result<void> LocalCluster::requireAddresses() const
{
    for (const NodeSpec &spec : nodes) {
        if (isRunning(spec))
            continue;
        if (const auto free = requireFree(spec.address); !free)
            return free;
    }
    return {};
}

Result<void> LocalCluster::up()
{
    if (const auto free = requireAddresses(); !free)
        return free;
    if (const auto connected = ensureSwitch(); !connected)
        return connected;
    if (const auto ready = initFirst(); !ready)
        return ready;
    // Members need each other to be healthy: all that were admitted before start together.
    std::vector<const NodeSpec *> started;
    for (const NodeSpec &spec : nodes) {
        if (!isAdmitted(spec) || wasRemoved(spec))
            continue;
        if (const auto launched = launch(spec); !launched)
            return launched;
        started.push_back(&spec);
    }
    for (const NodeSpec *spec : started) {
        if (const auto healthy = awaitHealthy(*spec); !healthy)
            return healthy;
    }
    for (const NodeSpec &spec : nodes) {
        if (isAdmitted(spec))
            continue;
        if (const auto admitted = admit(spec); !admitted)
            return admitted;
        if (const auto up = startHost(spec); !up)
            return up;
    }
    auto done = pairConsole();
    if (done) {
        writeOverlayDefault();
        done = awaitHealth();
    }
    if (network.isOwn)
        returnProfileToUser(*this);
    return done;
}

Result<void> LocalCluster::initFirst()
{
    const NodeSpec &spec = nodes.front();
    if (isAdmitted(spec))
        return {};
    const auto done =
        ask(QStringList{
                ownProgram(QStringLiteral("quarterdeckd")), QStringLiteral("init"),
                QStringLiteral("--state"), spec.stateDir(), QStringLiteral("--name"), spec.name,
                QStringLiteral("--address"), spec.address, QStringLiteral("--machine-id"),
                spec.machineId, QStringLiteral("--cluster-name"), QStringLiteral("local")} +
            storeFlags);
    return done ? Result<void>{} : fail(done.error());
}

Result<void> LocalCluster::admit(const NodeSpec &spec)
{
    const NodeSpec &first = firstMember(nodes);
    const QString program = ownProgram(QStringLiteral("quarterdeckd"));
    const auto token = ask(
        {program, QStringLiteral("token"), QStringLiteral("--state"), first.stateDir(),
         QStringLiteral("--address"), first.address, QStringLiteral("--kind"),
         spec.joinsAsWorker ? QStringLiteral("worker") : QStringLiteral("node")});
    if (!token)
        return fail(token.error().during(QStringLiteral("admitting %1").arg(spec.name)));
    const auto joined =
        ask(QStringList{
                program, QStringLiteral("join"), *token, QStringLiteral("--peer"), first.address,
                QStringLiteral("--state"), spec.stateDir(), QStringLiteral("--name"), spec.name,
                QStringLiteral("--address"), spec.address, QStringLiteral("--machine-id"),
                spec.machineId} +
            (spec.joinsAsWorker ? QStringList{"--worker"} : storeFlags));
    if (!joined)
        return fail(joined.error().during(QStringLiteral("admitting %1").arg(spec.name)));
    return {};
}

Result<void> LocalCluster::launch(const NodeSpec &spec)
{
    if (isRunning(spec))
        return {};
    if (const auto key = ensureReleaseKey(dir); !key)
        fprintf(stderr, "quarterdeckd: warning: %s\n", qPrintable(key.error().text()));
    returnReleaseKeyToUser(*this);
    QStringList host{ownProgram(QStringLiteral("quarterdeckd")), QStringLiteral("host")};
    if (!spec.host.isEmpty())
        host = {spec.host};
    else
        host = unified::delegationCommand() + host;
    const auto started = start(
        host + QStringList{QStringLiteral("--dir"), spec.dir},
        spec.dir + QStringLiteral("/host.log"), true);
    if (!started)
        return fail(started.error());
    m_hosts[spec.name] = *started;
    return {};
}

Result<void> LocalCluster::awaitHealthy(const NodeSpec &spec)
{
    const auto host = m_hosts.constFind(spec.name);
    const SystemClock clock;
    const qint64 end = clock.monotonicMs() + kHealthTimeoutMs;
    // A node that was down during its removal learns of it now.
    while (!answersHealthy(spec.address) && !wasRemoved(spec)) {
        const bool dead = host != m_hosts.constEnd() && !isAlive(*host);
        if (dead || clock.monotonicMs() > end)
            return fail(
                code::deadline, QStringLiteral("%1 %2%3").arg(
                                    spec.name,
                                    dead ? QStringLiteral("exited during startup")
                                         : QStringLiteral("did not become healthy in time"),
                                    tailOf(spec)));
        poll(nullptr, 0, 30);
    }
    return {};
}

Result<void> LocalCluster::startHost(const NodeSpec &spec)
{
    const auto launched = launch(spec);
    return launched ? awaitHealthy(spec) : launched;
}

Result<void> LocalCluster::pairConsole()
{
    const QString config = dir + QStringLiteral("/console");
    const QString marker = config + QStringLiteral("/local.paired");
    if (QFile::exists(marker) && !dropOutdatedProfile(config))
        return {};
    QFile::remove(marker);
    const NodeSpec &first = firstMember(nodes);
    const auto token = ask(
        {ownProgram(QStringLiteral("quarterdeckd")), QStringLiteral("token"),
         QStringLiteral("--state"), first.stateDir(), QStringLiteral("--address"), first.address,
         QStringLiteral("--kind"), QStringLiteral("console"), QStringLiteral("--role"),
         QStringLiteral("admin")});
    if (!token)
        return fail(token.error().during(QStringLiteral("pairing the console")));
    // The key stays in a file. Later, the marker keeps qdctl from moving it to the keychain.
    qputenv("QD_KEYCHAIN", "off");
    const auto paired = ask(
        {ownProgram(QStringLiteral("qdctl")), QStringLiteral("--config"), config,
         QStringLiteral("pair"), *token, QStringLiteral("--address"), first.address,
         QStringLiteral("--name"), QStringLiteral("local")});
    if (!paired)
        return fail(paired.error().during(QStringLiteral("pairing the console")));
    QFile file(marker);
    if (!file.open(QIODevice::WriteOnly))
        return fail(code::io, QStringLiteral("cannot write %1").arg(marker));
    return {};
}

Result<void> LocalCluster::awaitHealth()
{
    const auto healthy =
        ask({ownProgram(QStringLiteral("qdctl")), QStringLiteral("--config"),
             dir + QStringLiteral("/console"), QStringLiteral("--profile"), QStringLiteral("local"),
             QStringLiteral("cluster"), QStringLiteral("health"), QStringLiteral("--wait"),
             QString::number(kHealthTimeoutMs / 1000), QStringLiteral("--nodes"),
             QString::number(std::count_if(nodes.begin(), nodes.end(), std::not_fn(wasRemoved)))},
            kHealthTimeoutMs + 5000);
    return healthy ? Result<void>{} : fail(healthy.error());
}

Result<void> LocalCluster::down()
{
    struct Going {
        pid_t first;
        pid_t host;
    };
    std::vector<Going> going;
    for (const NodeSpec &spec : nodes) {
        const pid_t first = firstProcess(spec.dir);
        const pid_t host = first != 0 ? parentOf(first) : recordedProcess(spec.supervisorPidFile());
        if (host == 0)
            continue;
        going.push_back({first, host});
        kill(host, SIGTERM); // it knows how to end the node in order
    }
    for (const Going &node : going) {
        if (!awaitGone(node.first, shutdownTimeoutMs())) {
            kill(node.first, SIGKILL);
            awaitGone(node.first, 5000);
        }
        awaitClearedUp(node.host);
    }
    stopSwitch(dir);
    if (network.isOwn)
        returnFilesToUser(*this);
    return {};
}

Result<void> LocalCluster::crash(int number)
{
    const auto spec = node(number);
    if (!spec)
        return fail(spec.error());
    const pid_t pid = firstProcess(spec->dir);
    if (pid == 0)
        return fail(code::notFound, QStringLiteral("%1 is already down").arg(spec->name));
    const pid_t host = parentOf(pid);
    kill(pid, SIGKILL);
    if (!awaitGone(pid, kTeardownTimeoutMs))
        return fail(code::deadline, QStringLiteral("%1 did not exit").arg(spec->name));
    awaitClearedUp(host);
    return {};
}

Result<void> LocalCluster::startNode(int number)
{
    const auto spec = node(number);
    if (!spec)
        return fail(spec.error());
    if (isRunning(*spec))
        return fail(code::conflict, QStringLiteral("%1 is already up").arg(spec->name));
    if (const auto free = requireFree(spec->address); !free)
        return free;
    if (const auto connected = ensureSwitch(); !connected)
        return connected;
    return startHost(*spec);
}

Result<void> LocalCluster::wakeNode(int number)
{
    const auto spec = node(number);
    return spec ? wake(*spec) : fail(spec.error());
}

Result<void> LocalCluster::restartAgent(int number)
{
    const auto spec = node(number);
    if (!spec)
        return fail(spec.error());
    const pid_t pid = firstProcess(spec->dir);
    if (pid == 0)
        return fail(code::notFound, QStringLiteral("%1 is down").arg(spec->name));
    // Not the guard of leases: the same program, and older than an agent that was started again.
    const pid_t agent = childRunning(pid, {"quarterdeckd", "run"});
    if (agent == 0)
        return fail(code::notFound, QStringLiteral("%1 has no running agent").arg(spec->name));
    kill(agent, SIGKILL);
    if (!awaitGone(agent, 5000))
        return fail(code::deadline, QStringLiteral("the agent of %1 did not exit").arg(spec->name));
    return {};
}

Result<void> LocalCluster::enter(int number, const QStringList &command)
{
    const auto spec = node(number);
    if (!spec)
        return fail(spec.error());
    const pid_t pid = firstProcess(spec->dir);
    if (pid == 0)
        return fail(code::notFound, QStringLiteral("%1 is down").arg(spec->name));
    // The unit engine can move a process into a scope only from within the node's cgroups.
    if (unified::isInUse() && spec->host.isEmpty())
        unified::joinCgroupOf(pid);
    else if (spec->network) // runc and dockerd create cgroups below their own
        joinControlGroupsOf(pid);
    // The update tools are there if the node cannot add them to /usr/bin.
    if (const QByteArray path = qgetenv("PATH");
        !path.isEmpty() && !path.contains("/usr/local/sbin"))
        qputenv("PATH", path + ":/usr/local/sbin");
    if (const QByteArray path = qgetenv("PATH"); !path.isEmpty())
        qputenv("PATH", path + ":/opt/bin");
    // As in the node's units.
    if (!qEnvironmentVariableIsSet("ETCDCTL_API"))
        qputenv("ETCDCTL_API", "2");
    if (!qEnvironmentVariableIsSet("ETCDCTL_PEERS"))
        qputenv("ETCDCTL_PEERS", "http://" + spec->address.toLatin1() + ":2379");
    QStringList words{QStringLiteral("nsenter"), QStringLiteral("--target"),
                      QString::number(pid),      QStringLiteral("--mount"),
                      QStringLiteral("--pid"),   QStringLiteral("--uts"),
                      QStringLiteral("--ipc"),   QStringLiteral("--cgroup")};
    if (spec->network)
        words << QStringLiteral("--net");
    if (geteuid() != 0)
        words << QStringLiteral("--user") << QStringLiteral("--preserve-credentials");
    words << QStringLiteral("--");
    if (command.isEmpty())
        words << qEnvironmentVariable("SHELL", QStringLiteral("/bin/sh"));
    else
        words << command;
    replaceProcess(words);
    return errnoFailure(QStringLiteral("cannot run nsenter"));
}

} // namespace qd::host
