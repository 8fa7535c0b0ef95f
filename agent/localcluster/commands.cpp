// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/commands.h"

#include "agent/localcluster/local_cluster.h"
#include "agent/localcluster/network_switch.h"
#include "agent/localcluster/ownership.h"
#include "agent/localcluster/ports.h"
#include "agent/localcluster/user_data.h"
#include "shared/base/endpoint.h"
#include "shared/options/gnu_parser.h"

#include "shared/base/invalid.h"
#include "shared/os/remove_tree.h"
#include <QDir>
#include <QFile>
#include <QHostAddress>
#include <csignal>
#include <cstdio>
#include <pwd.h>

namespace qd::host {

namespace {

constexpr int kDone = 0;
constexpr int kFailed = 1;
constexpr int kUsage = 2;
constexpr int kCannotReach = 3;
constexpr int kNoOwnNetwork = 4;
constexpr int kDefaultNodes = 3;
const QLatin1String kDefaultBase("127.0.0.11");

int usage()
{
    fputs(
        "usage: quarterdeckd local up --dir DIR [--nodes N] [--base ADDR] [--fresh]\n"
        "                             [--host PROGRAM] [--presence-ttl SECONDS]\n"
        "                             [--network own|shared] [--tools DIR] [--host-ports LIST]\n"
        "                             [--cloud-config FILE] [--workers N] [--attached]\n"
        "                             [--etcd-endpoints URLS [--etcd-OPTION VALUE]...]\n"
        "       quarterdeckd local down --dir DIR\n"
        "       quarterdeckd local crash|start|restart-agent|wake --dir DIR --node N\n"
        "       quarterdeckd local shell --dir DIR --node N [-- COMMAND...]\n"
        "\n"
        "options for up:\n"
        "  --nodes N               number of nodes (default: 3)\n"
        "  --workers N             number of additional nodes without a vote (default: 0)\n"
        "  --base ADDR             address of the first node (default: 127.0.0.11)\n"
        "  --fresh                 delete the cluster in DIR and create a new one\n"
        "  --attached              print \"ready\", and stop the cluster when standard input ends\n"
        "  --host PROGRAM          program that runs each node instead of quarterdeckd host\n"
        "  --presence-ttl SECONDS  time before a silent node is considered lost (default: 5)\n"
        "  --network own|shared    own: a network namespace for each node, which containers\n"
        "                          need; requires root (default: shared)\n"
        "  --tools DIR             with own networks: add DIR/usr/bin and DIR/usr/sbin to the\n"
        "                          nodes' programs, or \"none\"\n"
        "  --host-ports LIST       with own networks: ports of the host's 127.0.0.1 that the\n"
        "                          nodes can reach, such as 5000,5001, or \"none\"\n"
        "  --cloud-config FILE     with own networks: user data that each node applies at every\n"
        "                          boot, on a private copy of the host's files\n"
        "  --etcd-endpoints URLS   for a new cluster: keep its data in this etcd v3 cluster;\n"
        "                          --etcd-prefix, --etcd-cafile, --etcd-certfile, --etcd-keyfile,\n"
        "                          --etcd-username and --etcd-password-file are as for the agent\n"
        "DIR remembers --network, --tools, --host-ports and --cloud-config.\n",
        stderr);
    return kUsage;
}

int report(const Result<void> &done)
{
    if (done)
        return kDone;
    fprintf(stderr, "quarterdeckd: %s\n", qPrintable(done.error().text()));
    if (done.error().code == code::unsupported)
        return kNoOwnNetwork;
    return done.error().code == kTaken ? kCannotReach : kFailed;
}

struct LocalOptions {
    QString verb;
    QString dir;
    std::optional<QString> base; ///< not said: as the cluster is, or the default
    std::optional<int> nodes;
    std::optional<int> workers;
    QStringList storeFlags;
    QString host;                             ///< for a new cluster: NodeSpec::host
    int presenceTtl = NodeSpec().presenceTtl; ///< likewise
    QString network;                          ///< empty: as the cluster is
    QString tools;                            ///< likewise
    QString hostPorts;                        ///< likewise
    QString cloudConfig;                      ///< likewise
    int node = 0;
    bool fresh = false;
    bool isAttached = false;
    QStringList command;
};

bool parse(const QStringList &words, LocalOptions &out)
{
    if (words.isEmpty())
        return false;
    out.verb = words.first();
    static const QList<options::Spec> specs{
        {"fresh"},
        {"attached"},
        {"dir", true},
        {"base", true},
        {"host", true},
        {"presence-ttl", true},
        {"nodes", true},
        {"workers", true},
        {"etcd-endpoints", true},
        {"etcd-prefix", true},
        {"etcd-cafile", true},
        {"etcd-certfile", true},
        {"etcd-keyfile", true},
        {"etcd-username", true},
        {"etcd-password-file", true},
        {"node", true},
        {"network", true},
        {"tools", true},
        {"host-ports", true},
        {"cloud-config", true}};
    for (options::GnuParser parser(words.mid(1)); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        if (token.kind == options::Token::Kind::Terminator) {
            out.command = parser.takeRest();
            break;
        }
        if (token.kind != options::Token::Kind::Option || token.isValueAttached)
            return false;
        if (token.hasValue && token.value.isEmpty())
            return false;
        bool number = true;
        if (token.name == u"fresh")
            out.fresh = true;
        else if (token.name == u"attached")
            out.isAttached = true;
        else if (token.name == u"dir")
            out.dir = QDir(token.value).absolutePath();
        else if (token.name == u"base")
            out.base = token.value;
        else if (token.name == u"host")
            out.host = token.value;
        else if (token.name == u"presence-ttl")
            out.presenceTtl = token.value.toInt(&number);
        else if (token.name == u"nodes")
            out.nodes = token.value.toInt(&number);
        else if (token.name == u"workers")
            out.workers = token.value.toInt(&number);
        else if (token.name.startsWith(u"etcd-"))
            out.storeFlags << "--" + token.name << token.value;
        else if (token.name == u"node")
            out.node = token.value.toInt(&number);
        else if (token.name == u"network")
            out.network = token.value;
        else if (token.name == u"tools")
            out.tools = token.value;
        else if (token.name == u"host-ports")
            out.hostPorts = token.value;
        else if (token.name == u"cloud-config")
            out.cloudConfig = token.value;
        if (!number)
            return false;
    }
    return !out.dir.isEmpty() && QStringList{"", "own", "shared"}.contains(out.network);
}

/// Stops and forgets a cluster; its folder is ours only when it holds a cluster.json.
Result<void> forget(const QString &dir)
{
    const auto old = LocalCluster::load(dir);
    if (!old)
        return fail(old.error());
    LocalCluster cluster = *old;
    if (const auto allowed = requireFileAccess(cluster, true); !allowed)
        return allowed;
    if (const auto down = cluster.down(); !down)
        return down;
    for (const NodeSpec &spec : cluster.nodes) {
        for (const QString &path : spec.containerDirs())
            ignore(removeTree(path));
    }
    // It may be a link to another disk, which removeTree() would not follow.
    if (!QDir(dir).removeRecursively())
        return fail(code::io, QStringLiteral("cannot remove %1").arg(dir));
    return {};
}

/// A node with its own network reaches this machine's loopback only through relayed ports.
Result<void> relayEtcdPorts(NetworkSettings &settings, const QStringList &storeFlags)
{
    const qsizetype flag = storeFlags.indexOf(u"--etcd-endpoints");
    if (!settings.isOwn || flag < 0)
        return {};
    const auto endpoints = endpointsFromUrls(storeFlags.value(flag + 1).split(u','));
    for (const Endpoint &endpoint : endpoints.value_or(QList<Endpoint>())) {
        const bool isRelayable = endpoint.host == u"127.0.0.1" || endpoint.host == u"localhost";
        if (!isRelayable && !QHostAddress(endpoint.host).isLoopback())
            continue;
        if (!isRelayable || !parseHostPorts(QString::number(endpoint.port)))
            return fail(
                code::unsupported,
                QStringLiteral("nodes with their own network cannot reach %1; use --network "
                               "shared, or run etcd on 127.0.0.1 with a port such as 23790")
                    .arg(endpoint.url()));
        if (!settings.hostPorts.contains(endpoint.port))
            settings.hostPorts.append(endpoint.port);
    }
    return {};
}

/// The stored settings, changed by the options.
Result<NetworkSettings> requestedNetwork(const LocalOptions &options)
{
    auto settings = options.fresh ? NetworkSettings() : NetworkSettings::load(options.dir);
    if (!settings)
        return settings;
    if (!options.network.isEmpty())
        settings->isOwn = options.network == u"own";
    if (!settings->isOwn && !(options.tools + options.hostPorts).isEmpty())
        return invalid(QStringLiteral("--tools and --host-ports need --network own"));
    if (!settings->isOwn && !options.cloudConfig.isEmpty())
        return invalid(
            QStringLiteral("--cloud-config needs --network own: on a shared network it would "
                           "change this machine's files, users and interfaces"));
    if (!options.tools.isEmpty())
        settings->tools = options.tools == u"none" ? QString() : QDir(options.tools).absolutePath();
    if (settings->isOwn && !settings->tools.isEmpty() &&
        !QFileInfo(settings->tools + "/usr").isDir())
        return invalid(QStringLiteral("%1 contains no usr directory; pass --tools with a "
                                      "directory of unpacked packages, or --tools none")
                           .arg(settings->tools));
    if (!options.hostPorts.isEmpty()) {
        const auto ports = parseHostPorts(options.hostPorts);
        if (!ports)
            return fail(ports.error());
        settings->hostPorts = *ports;
    }
    if (const auto relayed = relayEtcdPorts(*settings, options.storeFlags); !relayed)
        return fail(relayed.error());
    return settings;
}

/// A cluster that is there keeps its nodes and addresses: to say other ones is a mistake.
Result<void> requireAsSaid(const LocalCluster &cluster, const LocalOptions &options)
{
    const int workers = cluster.workerCount();
    const int count = int(cluster.nodes.size()) - workers;
    if (options.workers.value_or(workers) != workers)
        return fail(
            code::conflict,
            QStringLiteral("%1 already contains a cluster with %2 workers; omit --workers, choose "
                           "another --dir, or recreate it with --fresh")
                .arg(cluster.dir)
                .arg(workers));
    const QString state = cluster.nodes.empty() ? QString() : cluster.nodes.front().stateDir();
    if (!options.storeFlags.isEmpty() && QFile::exists(state + "/identity.json") &&
        !QFile::exists(state + "/external-etcd.json"))
        return fail(
            code::conflict,
            QStringLiteral("the cluster in %1 uses the embedded store; move it with `qdctl store "
                           "migrate`, or recreate it with --fresh")
                .arg(cluster.dir));
    if (options.nodes.value_or(count) == count &&
        options.base.value_or(cluster.base) == cluster.base)
        return {};
    return fail(
        code::conflict,
        QStringLiteral("%1 already contains a cluster of %2 nodes starting at %3; omit --nodes and "
                       "--base, choose another --dir, or recreate it with --fresh")
            .arg(cluster.dir)
            .arg(count)
            .arg(cluster.base));
}

Result<LocalCluster> found(const LocalOptions &options)
{
    auto cluster = LocalCluster::create(
        options.dir, options.base.value_or(QString(kDefaultBase)),
        options.nodes.value_or(kDefaultNodes), options.workers.value_or(0));
    if (!cluster)
        return cluster;
    for (NodeSpec &spec : cluster->nodes) {
        spec.host = options.host;
        spec.presenceTtl = options.presenceTtl;
    }
    // Before anything is written: the next attempt may name other addresses.
    if (const auto free = cluster->requireAddresses(); !free)
        return fail(free.error());
    if (const auto saved = cluster->save(); !saved)
        return fail(saved.error());
    return cluster;
}

/// Prints one warning, because the reason is the same for all nodes of a machine.
void warnIfLimitsAreNotEnforced(const LocalCluster &cluster)
{
    for (const NodeSpec &spec : cluster.nodes) {
        QFile reason(spec.noLimitsFile());
        if (!reason.open(QIODevice::ReadOnly))
            continue;
        fprintf(
            stderr,
            "quarterdeckd: warning: %s cannot enforce resource limits such as MemoryMax=: %s. "
            "Start the cluster as root, or in a delegated cgroup v2 subtree.\n",
            qPrintable(spec.name), reason.readAll().constData());
        return;
    }
}

Result<void> up(const LocalOptions &options)
{
    const auto network = requestedNetwork(options);
    if (!network)
        return fail(network.error());
    if (network->isOwn && geteuid() != 0)
        return fail(
            code::unsupported,
            QStringLiteral("nodes with their own network need root or sudo; use --network shared"));
    const auto userData =
        options.cloudConfig.isEmpty() ? QByteArray() : readUserData(options.cloudConfig);
    if (!userData)
        return fail(userData.error());
    if (options.fresh && LocalCluster::exists(options.dir)) {
        if (const auto gone = forget(options.dir); !gone)
            return gone;
    }
    const bool known = LocalCluster::exists(options.dir);
    auto cluster = known ? LocalCluster::load(options.dir) : found(options);
    if (!cluster)
        return fail(cluster.error());
    if (const auto same = requireAsSaid(*cluster, options); !same)
        return same;
    cluster->storeFlags = options.storeFlags;
    auto started = requireFileAccess(*cluster, false);
    for (const NodeSpec &spec : cluster->nodes)
        started = started.and_then([&] { return requireIsolation(spec, network->isOwn); });
    if (started)
        started = cluster->changeNetwork(*network);
    if (started && !options.cloudConfig.isEmpty())
        started = storeUserData(*cluster, *userData);
    if (started)
        started = cluster->up();
    if (!started && !cluster->hasRunningNode())
        ignore(cluster->down()); // stops the switch
    if (started)
        warnIfLimitsAreNotEnforced(*cluster);
    return started;
}

/// One authorization covers the start and the stop, and a caller that crashes leaves no cluster.
Result<void> runAttached(const LocalOptions &options)
{
    const auto earlier = LocalCluster::load(options.dir);
    const bool wasRunning = earlier && earlier->hasRunningNode();
    const auto started = up(options);
    if (started) {
        std::signal(SIGPIPE, SIG_IGN);
        puts("ready");
        fflush(stdout);
        while (getchar() != EOF) {
        }
    }
    auto cluster = LocalCluster::load(options.dir);
    if (wasRunning || !cluster)
        return started;
    const auto stopped = cluster->down();
    return started ? stopped : started;
}

/// The cluster's owner is known by sudo's variables, which pkexec does not set.
void adoptPkexecUser()
{
    const int user = qEnvironmentVariableIntValue("PKEXEC_UID");
    if (const passwd *account = user > 0 ? getpwuid(uid_t(user)) : nullptr) {
        qputenv("SUDO_UID", QByteArray::number(account->pw_uid));
        qputenv("SUDO_GID", QByteArray::number(account->pw_gid));
    }
}

} // namespace

int hostCommand(const QStringList &words)
{
    if (words.size() != 2 || words.first() != QLatin1String("--dir")) {
        fputs("usage: quarterdeckd host --dir DIR\n", stderr);
        return kUsage;
    }
    const auto spec = NodeSpec::load(QDir(words.at(1)).absolutePath());
    if (!spec)
        return report(fail(spec.error()));
    // The network is a setting of the cluster that contains the node.
    const QString parent = QFileInfo(spec->dir).path();
    if (!LocalCluster::exists(parent))
        return runNodeHost(*spec);
    const auto cluster = LocalCluster::load(parent);
    if (!cluster)
        return report(fail(cluster.error()));
    const auto member = std::ranges::find(cluster->nodes, spec->name, &NodeSpec::name);
    return runNodeHost(member == cluster->nodes.end() ? *spec : *member);
}

int localCommand(const QStringList &words)
{
    LocalOptions options;
    if (!parse(words, options))
        return usage();
    adoptPkexecUser();
    auto cluster = LocalCluster::load(options.dir);
    if (const auto allowed = cluster ? requireControl(*cluster) : Result<void>(); !allowed)
        return report(allowed);
    if (options.verb == QLatin1String("up"))
        return report(options.isAttached ? runAttached(options) : up(options));
    if (!cluster)
        return report(fail(cluster.error()));
    if (options.verb == QLatin1String("switch")) // started by `up`
        return report(runSwitch(options.dir));
    if (options.verb == QLatin1String("down"))
        return report(cluster->down());
    if (options.verb == QLatin1String("crash"))
        return report(cluster->crash(options.node));
    if (options.verb == QLatin1String("start"))
        return report(cluster->startNode(options.node));
    if (options.verb == QLatin1String("wake"))
        return report(cluster->wakeNode(options.node));
    if (options.verb == QLatin1String("restart-agent"))
        return report(cluster->restartAgent(options.node));
    if (options.verb == QLatin1String("shell"))
        return report(cluster->enter(options.node, options.command));
    return usage();
}

} // namespace qd::host
