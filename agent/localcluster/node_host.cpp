// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/node_host.h"

#include "agent/localcluster/machine.h"
#include "agent/localcluster/network_switch.h"
#include "agent/localcluster/node_relay.h"
#include "agent/localcluster/process.h"
#include "agent/localcluster/unified_cgroup.h"
#include "shared/os/open_files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include "shared/base/invalid.h"
#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QFile>
#include <QJsonDocument>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

namespace qd::host {

Result<NodeSpec> NodeSpec::load(const QString &dir)
{
    QFile file(dir + QStringLiteral("/node.json"));
    if (!file.open(QIODevice::ReadOnly))
        return fail(
            code::notFound, QStringLiteral("no node found in %1: %2").arg(dir, file.errorString()));
    const QJsonObject json = QJsonDocument::fromJson(file.readAll()).object();
    NodeSpec spec;
    spec.dir = dir;
    spec.name = json.value(QStringLiteral("name")).toString();
    spec.address = json.value(QStringLiteral("address")).toString();
    spec.machineId = json.value(QStringLiteral("machineId")).toString();
    spec.cluster = json.value(QStringLiteral("cluster")).toString();
    spec.presenceTtl = json.value(QStringLiteral("presenceTtl")).toInt(5);
    spec.host = json.value(QStringLiteral("host")).toString();
    spec.joinsAsWorker = json.value(QStringLiteral("worker")).toBool();
    if (spec.name.isEmpty() || spec.address.isEmpty() || spec.machineId.size() != 32)
        return invalid(
            QStringLiteral("%1 lacks a name, an address or a machine ID").arg(file.fileName()));
    return spec;
}

Result<void> NodeSpec::save() const
{
    for (const QString &folder : {stateDir(), logDir(), dir + QStringLiteral("/etc")}) {
        if (!QDir().mkpath(folder))
            return fail(code::io, QStringLiteral("cannot create the directory %1").arg(folder));
    }
    QJsonObject json{
        {QStringLiteral("name"), name},
        {QStringLiteral("address"), address},
        {QStringLiteral("machineId"), machineId},
        {QStringLiteral("cluster"), cluster},
        {QStringLiteral("presenceTtl"), presenceTtl}};
    if (!host.isEmpty())
        json.insert(QStringLiteral("host"), host);
    if (joinsAsWorker)
        json.insert(QStringLiteral("worker"), true);
    if (const auto saved =
            replaceFile(dir + QStringLiteral("/node.json"), QJsonDocument(json).toJson());
        !saved)
        return fail(uncapitalized(saved.error()));
    return {};
}

pid_t firstProcess(const QString &nodeDir)
{
    return recordedProcess(nodeDir + QStringLiteral("/host.pid"));
}

static qint64 startTime(pid_t pid)
{
    return procStat(pid).value_or(ProcStat()).startTicks;
}

pid_t recordedProcess(const QString &pidFile)
{
    // The process id alone could by now belong to a stranger: the start time must fit as well.
    const QList<QByteArray> words = readOrEmpty(pidFile).simplified().split(' ');
    if (words.size() != 2)
        return 0;
    const pid_t pid = words.at(0).toInt();
    return isAlive(pid) && startTime(pid) == words.at(1).toLongLong() ? pid : 0;
}

Result<void> recordProcess(const QString &pidFile, pid_t pid)
{
    const QByteArray line =
        QByteArray::number(pid) + ' ' + QByteArray::number(startTime(pid)) + '\n';
    return replaceFile(pidFile, line).map_error(uncapitalized);
}

namespace {

pid_t g_firstProcess = 0;

void forwardToFirstProcess(int signal)
{
    if (g_firstProcess > 0)
        kill(g_firstProcess, signal);
}

int complain(const QString &sentence)
{
    fprintf(stderr, "node host: %s\n", qPrintable(sentence));
    return 1;
}

QString noNamespaces()
{
    return errnoError(QStringLiteral("cannot create the node's namespaces"), errno).text();
}

int awaitFirstProcess(pid_t pid)
{
    g_firstProcess = pid;
    struct sigaction action {};
    action.sa_handler = forwardToFirstProcess;
    sigaction(SIGTERM, &action, nullptr);
    sigaction(SIGINT, &action, nullptr);
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

void recordNoLimits(const NodeSpec &spec, const QString &reason)
{
    complain(QStringLiteral("resource limits are not enforced: ") + reason);
    ignore(overwriteFile(spec.noLimitsFile(), reason.toUtf8()));
}

bool hasMemoryController(const QString &group)
{
    return QFile::exists(group + QStringLiteral("/memory.max")) ||
           QFile::exists(group + QStringLiteral("/memory.limit_in_bytes"));
}

/// On cgroup v2, this process stays outside the node's cgroup and the first process enters it.
QStringList createNodeCgroups(const NodeSpec &spec)
{
    QFile::remove(spec.noLimitsFile());
    // The parent may be shared with clusters in other network namespaces, which can have any name.
    const QString name = spec.cluster + u'-' + spec.name + u'-' + spec.machineId.left(8);
    QStringList groups;
    if (unified::isInUse()) {
        const auto created = unified::createCgroup(QStringLiteral("quarterdeck-") + name);
        if (!created) {
            recordNoLimits(spec, created.error().text());
            return {};
        }
        groups.append(*created);
    } else {
        groups = enterControlGroups(name);
    }
    if (std::none_of(groups.cbegin(), groups.cend(), hasMemoryController))
        recordNoLimits(spec, QStringLiteral("the memory controller is missing or not delegated"));
    return groups;
}

/// Runs in the first process. Returns the cgroups that it is in.
QStringList enterNodeCgroups(const NodeSpec &spec, const QStringList &groups, int *namespaces)
{
    if (!unified::isInUse() || groups.isEmpty())
        return groups;
    const auto entered = unified::enterAsNamespaceRoot(groups.first());
    if (!entered) {
        recordNoLimits(spec, entered.error().text());
        return {};
    }
    *namespaces &= ~CLONE_NEWCGROUP;
    return groups;
}

[[noreturn]] void becomeFirstProcess(const NodeSpec &spec, const QStringList &groups, int hostPipe)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int namespaces = CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWCGROUP;
    const QStringList entered = enterNodeCgroups(spec, groups, &namespaces);
    if (unshare(namespaces) != 0)
        _exit(complain(noNamespaces()));
    _exit(runFirstProcess(spec, entered, hostPipe));
}

void cleanUpAfterNode(const NodeSpec &spec, const QStringList &groups)
{
    if (unified::isInUse())
        std::for_each(groups.cbegin(), groups.cend(), removeCgroupTree);
    else
        leaveControlGroups(groups);
    // Last: whoever sees that it is gone may start the node again. Who has looked at the process
    // alone has done so already, and the file is the next life's.
    if (firstProcess(spec.dir) == 0)
        QFile::remove(spec.pidFile());
}

/// Like fork(), but the child is the first process of a new PID namespace. The caller's later
/// children are not in that namespace.
pid_t forkIntoPidNamespace()
{
    const FileDescriptor own(::open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC));
    if (unshare(CLONE_NEWPID) != 0)
        return -1;
    const pid_t pid = fork();
    if (pid != 0)
        setns(own.get(), CLONE_NEWPID);
    return pid;
}

/// Relays the node's connections until its first process closes `hostPipe` by exiting. Returns
/// whether the node is to boot again.
Result<bool> relayUntilExit(
    const NodeNetwork &network, const NetworkNamespace &node, pid_t first, int hostPipe,
    int stopSignals)
{
    const auto host = NetworkNamespace::current();
    if (!host)
        return fail(host.error());
    (void)makeRoomForOpenFiles(); // the relay adapts to the limit
    NodeRelay relay(network, *host, node);
    if (const auto started = relay.start(); !started)
        return fail(started.error());
    bool isStopping = false;
    while (relay.runUntilReadable(stopSignals, hostPipe) == stopSignals) {
        signalfd_siginfo received{};
        isStopping = read(stopSignals, &received, sizeof received) > 0 || isStopping;
        kill(first, SIGTERM);
    }
    char request = 0;
    return read(hostPipe, &request, 1) == 1 && !isStopping;
}

/// The nsenter of an open `local shell` is in the node's cgroups, and ends a moment after the node.
void retryCgroupRemoval(const QStringList &groups)
{
    const auto exists = [](const QString &group) { return QFile::exists(group); };
    for (int attempt = 0; attempt < 200 && std::ranges::any_of(groups, exists); ++attempt) {
        usleep(10'000);
        std::ranges::for_each(groups, removeCgroupTree);
    }
}

/// One boot of a node with its own network. Returns the exit status, or nothing for a reboot.
std::optional<int>
bootWithOwnNetwork(const NodeSpec &spec, const NodeNetwork &network, int stopSignals)
{
    const auto space = connectToSwitch(network);
    if (!space)
        return complain(space.error().text());
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) != 0)
        return complain(errnoFailure(QStringLiteral("cannot create a pipe")).value().text());
    const FileDescriptor readEnd(ends[0]);
    FileDescriptor writeEnd(ends[1]);
    const QStringList groups = createNodeCgroups(spec);
    const pid_t pid = forkIntoPidNamespace();
    if (pid == 0 && setns(space->descriptor(), CLONE_NEWNET) != 0)
        _exit(complain(noNamespaces()));
    if (pid == 0)
        becomeFirstProcess(spec, groups, writeEnd.get());
    if (pid < 0) {
        const int status = complain(noNamespaces());
        cleanUpAfterNode(spec, groups);
        return status;
    }
    writeEnd.reset();
    // The PID file comes after the mounts, or `local shell` could run a command on the host's
    // files.
    char booted = 0;
    Result<bool> reboots = false;
    if (read(readEnd.get(), &booted, 1) == 1)
        reboots = recordProcess(spec.pidFile(), pid).and_then([&] {
            return relayUntilExit(network, *space, pid, readEnd.get(), stopSignals);
        });
    if (!reboots)
        kill(pid, SIGKILL);
    // A paused container cannot die, and the first process waits for it.
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        std::for_each(groups.cbegin(), groups.cend(), thawCgroupTree);
        usleep(10'000);
    }
    cleanUpAfterNode(spec, groups);
    retryCgroupRemoval(groups);
    if (!reboots)
        return complain(reboots.error().text());
    if (*reboots)
        return std::nullopt;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/// Each boot gets new namespaces, so that no interface, firewall rule or mount survives a reboot.
int runWithOwnNetwork(const NodeSpec &spec, const NodeNetwork &network)
{
    sigset_t signalSet;
    sigemptyset(&signalSet);
    sigaddset(&signalSet, SIGTERM);
    sigaddset(&signalSet, SIGINT);
    sigprocmask(SIG_BLOCK, &signalSet, nullptr);
    const FileDescriptor stopSignals(signalfd(-1, &signalSet, SFD_CLOEXEC));
    if (const auto recorded = recordProcess(spec.supervisorPidFile(), getpid()); !recorded)
        return complain(recorded.error().text());
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    std::optional<int> status;
    while (!status) {
        status = bootWithOwnNetwork(spec, network, stopSignals.get());
        setrlimit(RLIMIT_NOFILE, &files); // the node does not inherit the relay's limit
    }
    QFile::remove(spec.supervisorPidFile());
    return *status;
}

} // namespace

int runNodeHost(const NodeSpec &spec)
{
    if (firstProcess(spec.dir) != 0)
        return complain(QStringLiteral("%1 is already up").arg(spec.name));
    if (spec.network)
        return runWithOwnNetwork(spec, *spec.network);
    if (const auto user = enterUserNamespace(); !user)
        return complain(user.error().text());
    const QStringList groups = createNodeCgroups(spec);
    // Only the process ids here: this process stays outside, to clean up after the node.
    if (unshare(CLONE_NEWPID) != 0)
        return complain(noNamespaces());
    const pid_t pid = fork();
    if (pid < 0)
        return complain(errnoError(QStringLiteral("cannot fork"), errno).text());
    if (pid == 0)
        becomeFirstProcess(spec, groups, -1);
    if (const auto written = recordProcess(spec.pidFile(), pid); !written) {
        kill(pid, SIGKILL);
        return complain(written.error().text());
    }
    const int status = awaitFirstProcess(pid);
    cleanUpAfterNode(spec, groups);
    return status;
}

} // namespace qd::host
