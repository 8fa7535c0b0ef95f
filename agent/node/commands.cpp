// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/commands.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/cluster/control/kept_sockets.h"
#include "agent/cluster/membership/founding.h"
#include "agent/cluster/membership/recovery.h"
#include "agent/fleet/leases/boot_clock.h"
#include "agent/fleet/leases/guard_process.h"
#include "agent/fleet/leases/lease_ender.h"
#include "agent/fleet/leases/lease_file.h"
#include "agent/fleet/leases/lease_timers.h"
#include "agent/host/enginelink/log_forwarder.h"
#include "agent/host/systemd/systemd1_backend.h"
#include "agent/network/mesh/setup.h"
#include "agent/node/agent_run.h"
#include "agent/node/external_node.h"
#include "agent/node/heap.h"
#include "agent/node/host_share.h"
#include "agent/node/install/activation.h"
#include "agent/node/install/former_node.h"
#include "agent/node/install/mesh_ticket.h"
#include "agent/node/install/new_host.h"
#include "agent/node/install/start.h"
#include "agent/node/removal.h"
#include "agent/node/setup/run_task.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/store/wal/posix_disk.h"
#include "agent/store/wal/wal.h"
#include "shared/base/build_version.h"
#include "shared/base/crash_report.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/options/gnu_parser.h"
#include "shared/os/files.h"
#include "shared/os/open_files.h"
#include "shared/os/stop_signals.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QTimer>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include <vector>

namespace qd::node {

namespace {

constexpr int kDone = 0;
constexpr int kFailed = 1;
constexpr int kUsage = 2;
constexpr int kCannotReach = 3;
/// A node that was removed from its cluster: starting it again changes nothing.
constexpr int kRemoved = 4;
constexpr int kTimerPollUs = 5'000;
constexpr int kAfterLeasesMs = 1'000; ///< by then the guard has ended what had none any more
constexpr int kSettledMs = 3'000;

int statusOf(const Error &error)
{
    const bool unreachable = error.code == code::unreachable || error.code == code::deadline;
    return unreachable ? kCannotReach : kFailed;
}

int complain(const Error &error)
{
    fprintf(stderr, "quarterdeckd: %s\n", qPrintable(error.text()));
    return statusOf(error);
}

int usage(const QString &sentence)
{
    fprintf(stderr, "quarterdeckd: %s\n", qPrintable(sentence));
    return kUsage;
}

Result<Config>
configOf(const QStringList &words, QStringList *rest, const Config &defaults = defaultConfig())
{
    return loadConfig(words, QProcessEnvironment::systemEnvironment(), rest, defaults);
}

/// The configuration of a command that takes no words beside options; the exit status otherwise.
std::optional<Config>
plainConfig(const QStringList &words, int *status, const Config &defaults = defaultConfig())
{
    QStringList rest;
    const auto config = configOf(words, &rest, defaults);
    if (config && rest.isEmpty())
        return *config;
    *status = usage(
        config ? QStringLiteral("unexpected argument \"%1\"").arg(rest.first())
               : config.error().text());
    return std::nullopt;
}

void beginLog()
{
    logOnOneLine();
    // The journal knows the time itself.
    if (!qEnvironmentVariableIsSet("JOURNAL_STREAM"))
        qSetMessagePattern(
            QStringLiteral("%{time yyyy-MM-ddTHH:mm:ss.zzz} %{type} %{category}: %{message}"));
}

/// The exit status of an agent that ends.
int statusOfEnd(const std::optional<Error> &why)
{
    if (!why)
        return kDone;
    enginelink::LogForwarder::forward(QtCriticalMsg, why->text());
    const int failure = complain(*why);
    return why->code == code::denied ? kRemoved : failure;
}

using Restart = StopSignals::Restart;

/// Runs until a stop or a restart is requested. Returns the exit status.
int runAgent(const Config &config, Restart &restart)
{
    bool isStopping = false;
    StopSignals signalsOfStop(true);
    AgentRun agent(config);
    QObject::connect(&agent, &AgentRun::ready, &agent, [] {
        letGoOfStartPages();
        // Again when it has found its leader, its units and its clients.
        QTimer::singleShot(kSettledMs, qApp, letGoOfStartPages);
        sd_notify(0, "READY=1");
    });
    QObject::connect(&agent, &AgentRun::ended, &agent, [](const std::optional<Error> &why) {
        QCoreApplication::exit(statusOfEnd(why));
    });
    QObject::connect(&agent, &AgentRun::removed, &agent, [] { QCoreApplication::exit(kRemoved); });
    const auto stop = [&agent, &restart, &isStopping](Restart how) {
        // Whoever stops the process waits for its end.
        if (how == Restart::InPlace && (isStopping || restart == how))
            return;
        restart = how;
        isStopping = how != Restart::InPlace;
        if (isStopping) {
            sd_notify(0, "STOPPING=1");
            qCInfo(lcNode) << "stopping";
        }
        how == Restart::No ? agent.stop() : agent.stopForRestart();
    };
    QObject::connect(&signalsOfStop, &StopSignals::asked, &agent, stop);
    QObject::connect(
        &agent, &AgentRun::restartAsked, &agent, std::bind_front(stop, Restart::InPlace));
    QMetaObject::invokeMethod(&agent, &AgentRun::start, Qt::QueuedConnection);
    return QCoreApplication::exec();
}

/// The same process, with the program as it lies there now: who watches the process sees no end.
int replaceProcess(const QString &program, const QStringList &command)
{
    std::vector<QByteArray> words;
    for (const QString &word : command)
        words.push_back(QFile::encodeName(word));
    std::vector<char *> arguments;
    arguments.reserve(words.size() + 1);
    for (QByteArray &word : words)
        arguments.push_back(word.data());
    arguments.push_back(nullptr);
    execv(QFile::encodeName(program).constData(), arguments.data());
    const int number = errno;
    return complain(errnoError("cannot run " + program, number));
}

int runWith(const Config &config)
{
    reportCrashes();
    control::keptsockets::inherit();
    // QtDBus may ask for an answer over a connection that the bus has just ended, for which libdbus
    // would end this process.
    qputenv("DBUS_FATAL_WARNINGS", "0");
    beginLog();
    std::optional<enginelink::LogForwarder> forwarder;
    if (config.unitEngine.isEmpty())
        forwarder.emplace(config.paths.run);
    std::optional<enginelink::LogForwarder> journald;
    if (enginelink::isStderrJournal())
        journald.emplace(QLatin1String(enginelink::LogForwarder::kJournaldDirectory));
    if (const auto room = makeRoomForOpenFiles(); !room)
        qCWarning(lcNode).noquote() << room.error().text();
    keepHeapSmall();
    if (const auto rules = logRules(config.etcd.logLevel.toUtf8()))
        QLoggingCategory::setFilterRules(*rules);
    for (const QString &warning : config.etcd.warnings)
        qCWarning(lcNode).noquote() << warning;
    // The file may be replaced meanwhile.
    const QString program = installedProgramDirectory() + u'/' +
                            QFileInfo(QCoreApplication::applicationFilePath()).fileName();
    Restart restart = Restart::No;
    // A node that was removed earlier may share its run directory with a successor by now.
    const auto leftovers = isRemovedNode(config.paths) ? Leftovers::Pods : Leftovers::PodsAndUnits;
    const int status = runAgent(config, restart);
    if (isRemovedNode(config.paths)) {
        if (const auto stopped = stopLeftovers(config, leftovers); !stopped)
            qCWarning(lcNode).noquote()
                << "cannot stop the workloads of this removed node:" << stopped.error().text();
    }
    if (restart == Restart::No || status != kDone)
        return status;
    const bool isInPlace = restart == Restart::InPlace;
    if (const auto left = isInPlace ? control::keptsockets::leaveForExec()
                                    : control::keptsockets::leaveWithManager();
        !left)
        qCWarning(lcNode).noquote() << left.error().text();
    return isInPlace ? replaceProcess(program, QCoreApplication::arguments()) : status;
}

int exitStatusOf(const Result<void> &result)
{
    return result ? kDone : complain(result.error());
}

Task<NodeIdentity> createCluster(Config config)
{
    QD_CO_TRY(install::prepareHost(config));
    if (mesh::isRequested(config) || mesh::isOnMesh(config.paths.state)) {
        QD_CO_TRY(claimStateFolder(config.paths)); // an existing node keeps its mesh
        QD_CO_TRY(mesh::found(config));
    }
    if (config.externalEtcd.isEmpty())
        co_return initCluster(config);
    co_return co_await initExternalCluster(config);
}

int runSharingHost(Config config)
{
    const HostShare share(config);
    return runWith(config);
}

} // namespace

int runCommand(const QStringList &words)
{
    int status = kFailed;
    auto config = plainConfig(words, &status);
    if (!config)
        return status;
    if (config->outsideAddresses.isEmpty()) {
        const auto stored = loadOutsideAddresses(config->paths);
        if (!stored)
            return complain(stored.error());
        config->outsideAddresses = *stored;
    }
    return config->etcd.listenPeer.isEmpty() ? runWith(*config) : runSharingHost(*config);
}

int etcdCommand(const QStringList &words)
{
    Config defaults = defaultConfig();
    defaults.name = QStringLiteral("default");
    defaults.paths.state.clear();
    defaults.paths.run.clear();
    defaults.workerTokenFile.clear();
    int status = kFailed;
    auto config = plainConfig(words, &status, defaults);
    if (!config)
        return status;
    NodePaths &paths = config->paths;
    if (paths.state.isEmpty())
        paths.state = config->name + QStringLiteral(".etcd");
    if (paths.run.isEmpty()) // where no unit engine is: it is a store and nothing else
        paths.run = paths.state + QStringLiteral("/run");
    const bool isNew = !QFile::exists(config->paths.identity());
    if (isNew && !isBootstrapAsked(*config) && config->etcd.proxy == EtcdOptions::Proxy::Off)
        config->etcd.initialCluster = aloneAt(*config);
    return runSharingHost(*config);
}

int initCommand(const QStringList &words)
{
    QStringList left = words;
    const auto start = install::extractStartOptions(left, QProcessEnvironment::systemEnvironment());
    if (!start)
        return usage(start.error().text());
    int status = kFailed;
    const auto config = plainConfig(left, &status);
    if (!config)
        return status;
    if (*start)
        return exitStatusOf(runTask(install::initAndStart(*config, **start, createCluster)));
    const auto made = runTask(createCluster(*config));
    if (!made)
        return complain(made.error());
    printf(
        "Created cluster \"%s\" (%s) with %s as its first node. Start it with `quarterdeckd run`\n",
        qPrintable(made->clusterName), qPrintable(idText(made->cluster)),
        qPrintable(made->self.name));
    return kDone;
}

int tokenCommand(const QStringList &words)
{
    QStringList left = words;
    const QString kind =
        options::extractOption(left, QStringLiteral("kind")).value_or(QStringLiteral("node"));
    const QString role =
        options::extractOption(left, QStringLiteral("role")).value_or(QStringLiteral("viewer"));
    const bool printsCommand = left.removeAll(QStringLiteral("--print-join-command")) > 0;
    if (printsCommand && kind == u"console")
        return usage(QStringLiteral("--print-join-command needs --kind node or --kind worker"));
    api::TokenRequest wanted{kind, role};
    wanted.name = options::extractOption(left, QStringLiteral("label"));
    if (const auto ttl = options::extractOption(left, QStringLiteral("ttl"))) {
        const auto us = unitfile::parseTimeSpan(*ttl);
        if (!us)
            return usage(
                QStringLiteral("invalid --ttl \"%1\"; expected a span such as 12h").arg(*ttl));
        wanted.ttl = qint64(*us / unitfile::kSecond + (*us % unitfile::kSecond == 0 ? 0 : 1));
    }
    const auto agent = options::extractOption(left, QStringLiteral("address"));
    int status = kFailed;
    auto config = plainConfig(left, &status);
    if (!config)
        return status;
    if (agent) {
        const auto address = parseHostPort(*agent, config->controlPort);
        if (!address)
            return usage(address.error().text());
        config->address = address->host;
        config->controlPort = address->port;
    }
    const auto token = runTask(
        printsCommand ? install::makeJoinCommand(*config, wanted) : requestToken(*config, wanted));
    if (!token)
        return complain(token.error());
    printf("%s\n", qPrintable(*token));
    return kDone;
}

int joinCommand(const QStringList &words)
{
    QStringList left = words;
    const bool asWorker = left.removeAll(QStringLiteral("--worker")) > 0;
    const auto peer = options::extractOption(left, QStringLiteral("peer"));
    const auto start = install::extractStartOptions(left, QProcessEnvironment::systemEnvironment());
    if (!start)
        return usage(start.error().text());
    QStringList rest;
    const auto config = configOf(left, &rest);
    if (!config)
        return usage(config.error().text());
    if (rest == QStringList{"-"}) {
        const auto text = readStdinText(kMaxConfigFileBytes);
        if (!text)
            return complain(text.error());
        rest = QStringList{QString::fromUtf8(*text).trimmed()};
    }
    if (rest.size() != 1 || (!peer && !rest.first().contains(u'@')))
        return usage(QStringLiteral(
            "usage: quarterdeckd join TOKEN --peer ADDR [OPTIONS]\n"
            "`quarterdeckd token --print-join-command` on a voter prints a token with addresses"));
    auto invitation = install::Invitation::parse(rest.first());
    if (!invitation)
        return complain(invitation.error());
    if (peer)
        invitation->peers = peer->split(u',', Qt::SkipEmptyParts);
    if (*start)
        return exitStatusOf(
            runTask(install::joinAndStart(*config, **start, *invitation, asWorker)));
    const auto cluster = runTask(install::joinCluster(*config, *invitation, asWorker));
    if (!cluster)
        return complain(cluster.error());
    printf(
        "%s is a %s of the cluster \"%s\". Start it with `quarterdeckd run`\n",
        qPrintable(config->name), asWorker ? "worker" : "member", qPrintable(*cluster));
    return kDone;
}

int meshCommand(const QStringList &words)
{
    const QString verb = words.value(0);
    if (verb != u"offer" && verb != u"accept")
        return usage(QStringLiteral("usage: quarterdeckd mesh offer|accept [OPTIONS]"));
    int status = kFailed;
    const auto config = plainConfig(words.mid(1), &status);
    if (!config)
        return status;
    if (verb == u"accept") {
        const auto json = readStdinText(kMaxConfigFileBytes);
        return json ? exitStatusOf(install::acceptMeshTicket(*config, *json))
                    : complain(json.error());
    }
    const auto offer = mesh::makeOffer(*config);
    if (!offer)
        return complain(offer.error());
    printf("%s\n", mesh::kMemberFormat.encode(*offer).constData());
    return kDone;
}

int resetCommand(const QStringList &words)
{
    if (QStringList left = words; left.removeAll(QStringLiteral("--keep-volumes")) > 0) {
        if (left.contains(u"--delete-data"))
            return usage(QStringLiteral("give either --keep-volumes or --delete-data"));
        int status = kFailed;
        const auto config = plainConfig(left, &status);
        return config ? exitStatusOf(install::forgetNode(config->paths)) : status;
    }
    const QString script = install::resetScript();
    return replaceProcess(script, QStringList{script} + words);
}

int authorityCommand(const QStringList &words)
{
    QStringList rest;
    const auto config = configOf(words, &rest);
    if (!config)
        return usage(config.error().text());
    if (rest.size() != 1)
        return usage(QStringLiteral("usage: quarterdeckd authority DIR [--cluster-name NAME]"));
    const auto made = makeAuthority(rest.first(), config->clusterName);
    if (!made)
        return complain(made.error());
    printf(
        "Created a certificate authority (CA) in %s. Copy it to each initial member, and keep it "
        "secret\n",
        qPrintable(rest.first()));
    return kDone;
}

int backupCommand(const QStringList &words)
{
    QStringList left = words;
    const auto target = options::extractOption(left, QStringLiteral("backup-dir"));
    int status = kFailed;
    const auto config = plainConfig(left, &status);
    if (!config)
        return status;
    if (!target || target->isEmpty())
        return usage(QStringLiteral("usage: quarterdeckd backup --state DIR --backup-dir DIR"));
    if (usesExternalEtcd(*config))
        return complain(
            {code::unsupported,
             QStringLiteral("this node's store is an external etcd; use `etcdctl snapshot save`"),
             {},
             nullptr});
    const auto made = backUp(config->paths, *target);
    if (!made)
        return complain(made.error());
    printf(
        "%s contains member %s of cluster %s. Start it with `quarterdeckd run --state %s "
        "--force-new-cluster`\n",
        qPrintable(*target), qPrintable(idText(made->self.id)), qPrintable(idText(made->cluster)),
        qPrintable(*target));
    return kDone;
}

int restoreCommand(const QStringList &words)
{
    QStringList left = words;
    const bool lists = left.removeAll(QStringLiteral("--list")) > 0;
    const auto start = install::extractStartOptions(left, QProcessEnvironment::systemEnvironment());
    const auto restore = install::extractRestoreOptions(left);
    if (!start || !restore)
        return usage((start ? restore.error() : start.error()).text());
    if (lists && *start)
        return usage(QStringLiteral("give either --list or --start"));
    int status = kFailed;
    const auto config = plainConfig(left, &status);
    if (!config)
        return status;
    if (lists)
        return exitStatusOf(runTask(install::listBackups(restore->target)));
    if (*start)
        return exitStatusOf(runTask(install::restoreAndStart(*config, **start, *restore)));
    const auto restored = runTask(install::restoreCluster(*config, *restore));
    if (restored)
        printf("Start it with `quarterdeckd run`\n");
    return exitStatusOf(restored);
}

int guardCommand(const QStringList &words)
{
    if (words.size() != 2)
        return usage(QStringLiteral("`quarterdeckd guard` is for internal use by the agent"));
    const QString &folder = words.first();
    if (!fleet::GuardProcess::takePlace(folder))
        return kDone;
    // The agent has these signals blocked, and so has whom it starts: a machine that goes down
    // would wait for the guard until it loses its patience.
    const StopSignals signalsOfStop;
    bool isAsked = false;
    QObject::connect(
        &signalsOfStop, &StopSignals::asked, &signalsOfStop, [&isAsked] { isAsked = true; });
    const fleet::BootClock clock;
    fleet::LeaseFile known(fleet::GuardProcess::fileIn(folder));
    fleet::Systemd1Backend engine(fleet::Systemd1Backend::Setup{words.last(), {}});
    const auto read = [&] {
        const fleet::LeaseEnds ends = known.ends();
        const qint64 now = clock.monotonicMs();
        const bool isOver = std::all_of(ends.begin(), ends.end(), [now](const auto &end) {
            return now >= end.killMs + kAfterLeasesMs;
        });
        const bool isLeft = ends.isEmpty() && !QDir(folder).exists(); // nobody will write any more
        if ((isAsked && isOver) || isLeft)
            QCoreApplication::quit();
        return ends;
    };
    const fleet::LeaseEnder ender(read, engine, clock);
    const fleet::LeaseTimers timers(folder, read, engine, clock);
    engine.open();
    return QCoreApplication::exec();
}

/// It waits for the kernel's timer: the unit is not to be there for a moment without one.
int leaseCommand(const QStringList &words)
{
    if (words.size() != 2)
        return usage(QStringLiteral("`quarterdeckd lease` is for internal use by the unit engine"));
    const QString &unit = words.last();
    const QString pipe = fleet::LeaseTimers::pipeOf(words.first(), unit);
    const fleet::BootClock clock;
    fleet::LeaseFile known(fleet::GuardProcess::fileIn(words.first()));
    while (clock.monotonicMs() < known.ends().value(unit).stopMs) {
        if (fleet::KillTimer::isSet(pipe))
            return kDone;
        usleep(kTimerPollUs);
    }
    fprintf(stderr, "quarterdeckd: this node has no lease for %s\n", qPrintable(unit));
    return kFailed;
}

int walDumpCommand(const QStringList &words)
{
    if (words.size() != 1 || !QDir(words.first()).exists())
        return usage(
            QStringLiteral("usage: quarterdeckd wal-dump DIR (a write-ahead log directory)"));
    const auto disk = wal::PosixDisk::open(words.first());
    if (!disk)
        return complain(disk.error());
    const auto entries = wal::inspect(**disk);
    if (!entries)
        return complain(entries.error());
    static const QMap<raft::EntryType, QByteArray> types{
        {raft::EntryType::Noop, "noop"},
        {raft::EntryType::Command, "command"},
        {raft::EntryType::Config, "config"}};
    for (const wal::EntryInfo &entry : *entries)
        printf(
            "%llu %llu %s %08x\n", static_cast<unsigned long long>(entry.index),
            static_cast<unsigned long long>(entry.term), types.value(entry.type).constData(),
            entry.crc);
    return kDone;
}

} // namespace qd::node
