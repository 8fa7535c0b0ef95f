// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/network_switch.h"

#include "agent/localcluster/node_host.h"
#include "agent/localcluster/ports.h"
#include "agent/localcluster/process.h"
#include "shared/base/clock.h"

#include "shared/os/files.h"
#include "shared/os/process.h"
#include <QCoreApplication>
#include <QFile>
#include <csignal>
#include <cstdio>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/wait.h>

namespace qd::host {

namespace {

/// The switch process holds its namespace at this descriptor, where the nodes open it.
constexpr int kSwitchDescriptor = 100;
constexpr int kSwitchTimeoutMs = 60'000;
constexpr time_t kMaxSlirpDelaySeconds = 300;

QString switchPidFile(const QString &clusterDirectory)
{
    return clusterDirectory + QStringLiteral("/switch.pid");
}

QString switchLogFile(const QString &clusterDirectory)
{
    return clusterDirectory + QStringLiteral("/switch.log");
}

Result<void> configureBridge(const NetworkNamespace &space)
{
    const auto configured = space.configure(
        {"link set lo up", "link add br0 address 02:71:64:00:00:01 type bridge",
         QStringLiteral("address add %1/24 dev br0").arg(kSwitchAddress), "link set br0 up",
         // Fail here, not in each node, if the kernel lacks something that the nodes need.
         "link add probe type veth", "link delete probe",
         "rule add pref 1 ipproto tcp dport 1 lookup main", "rule delete pref 1"});
    return configured ? space.setSysctls(
                            {"ipv4/ip_forward=1", "ipv4/conf/all/route_localnet=0",
                             "ipv4/conf/br0/route_localnet=0"})
                      : configured;
}

/// The tap device is routed, not bridged. The kernel then drops packets for 127.0.0.0/8 and
/// 0.0.0.0, which slirp4netns would deliver to the host's loopback services.
Result<void> configureUplink(const NetworkNamespace &space)
{
    const auto configured = space.configure(
        {"tuntap add tap0 mode tap", QStringLiteral("address add %1/24 dev tap0").arg(kSlirpClient),
         "link set tap0 up", QStringLiteral("route add default via %1").arg(kSlirpGateway)});
    return configured
               ? space.setSysctls({"ipv4/conf/tap0/proxy_arp=1", "ipv4/neigh/tap0/proxy_delay=0"})
               : configured;
}

/// On a host that is offline, slirp4netns answers a DNS query with "network unreachable". Go's
/// resolver ignores that, so each `docker pull` would wait for its timeouts, even for an imported
/// image. This rewrites the answer, if nft is installed, to "port unreachable".
void failDnsFastWhenOffline(const NetworkNamespace &space)
{
    // The two offsets are the protocol and the destination port of the packet that ICMP quotes.
    const QString rules =
        QStringLiteral("add table ip uplink; "
                       "add chain ip uplink forward { type filter hook forward priority 0; }; "
                       "add rule ip uplink forward iifname tap0 icmp type destination-unreachable "
                       "icmp code { net-unreachable, host-unreachable } @th,136,8 17 @th,240,16 53 "
                       "icmp code set port-unreachable");
    const os::Command nft{{"/usr/sbin/nft", rules}, kSwitchTimeoutMs};
    space.call([&] { return os::runBlocking(nft).has_value(); });
}

void reportNoUplink(const Error &error)
{
    fprintf(stderr, "the nodes have no outbound network: %s\n", qPrintable(error.text()));
}

/// slirp4netns exits when the other end of `exitPipe` closes. Returns 0 if it cannot be started.
pid_t startSlirp(const QString &clusterDirectory, const NetworkNamespace &space, int exitPipe)
{
    const auto started = start(
        {"slirp4netns", "--cidr", kSlirpNetwork, "--disable-host-loopback", "--enable-sandbox",
         "--enable-seccomp", "--exit-fd", QString::number(exitPipe), "--netns-type=path",
         space.path(), "tap0"},
        switchLogFile(clusterDirectory), false);
    if (!started)
        reportNoUplink(started.error());
    return started.value_or(0);
}

/// Keeps slirp4netns running until a signal of `signalSet` other than SIGCHLD arrives.
void superviseSlirp(
    const QString &clusterDirectory, const NetworkNamespace &space, const sigset_t &signalSet)
{
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) != 0)
        reportNoUplink(errnoFailure(QStringLiteral("cannot create a pipe")).value());
    const FileDescriptor readEnd(ends[0]);
    const FileDescriptor writeEnd(ends[1]);
    fcntl(readEnd.get(), F_SETFD, 0);
    pid_t slirp = startSlirp(clusterDirectory, space, readEnd.get());
    timespec delay{1, 0};
    for (;;) {
        const int received = sigtimedwait(&signalSet, nullptr, slirp > 0 ? nullptr : &delay);
        if (received == SIGTERM || received == SIGINT)
            break;
        if (slirp > 0 && waitpid(slirp, nullptr, WNOHANG) == slirp) {
            slirp = 0;
        } else if (slirp == 0 && received < 0) {
            delay.tv_sec = std::min(delay.tv_sec * 2, kMaxSlirpDelaySeconds);
            slirp = startSlirp(clusterDirectory, space, readEnd.get());
        }
    }
    if (slirp > 0) {
        kill(slirp, SIGKILL);
        waitpid(slirp, nullptr, 0);
    }
}

/// The other nodes' loopback addresses are routed through eth0. The HTTP ports stay local, where
/// the relay accepts them, because only the relay can pass on the caller's uid. The source is
/// eth0's address, because a container behind a published port cannot reply to a loopback address.
QStringList peerRoutes(const NodeNetwork &network)
{
    QStringList commands;
    for (const NodeAddresses &peer : network.peers)
        commands << QStringLiteral("route add %1 via %2 src %3 table 127")
                        .arg(peer.loopback, peer.ip, network.self.ip);
    for (const quint16 port : kHttpPorts)
        commands << QStringLiteral("rule add pref 10 to 127.0.0.0/8 ipproto tcp dport %1 lookup "
                                   "local")
                        .arg(port);
    return commands << "rule add pref 20 to 127.0.0.0/8 lookup 127"
                    << "rule add pref 30 lookup local"
                    << "rule delete pref 0";
}

} // namespace

bool isSwitchRunning(const QString &clusterDirectory)
{
    return recordedProcess(switchPidFile(clusterDirectory)) != 0;
}

Result<void> startSwitch(const QString &clusterDirectory)
{
    const QString log = switchLogFile(clusterDirectory);
    QFile::remove(log);
    const auto started = start(
        {QCoreApplication::applicationFilePath(), "local", "switch", "--dir", clusterDirectory},
        log, true);
    QD_TRY(started);
    const SystemClock clock;
    const qint64 end = clock.monotonicMs() + kSwitchTimeoutMs;
    while (!isSwitchRunning(clusterDirectory) && isAlive(*started) && clock.monotonicMs() < end)
        poll(nullptr, 0, 10);
    const QString output = QString::fromUtf8(readOrEmpty(log, 4096)).trimmed();
    if (!isSwitchRunning(clusterDirectory)) {
        kill(*started, SIGKILL);
        return fail(
            code::unsupported,
            QStringLiteral("cannot create the nodes' network; use --network shared\n") + output);
    }
    if (output.startsWith(u"the nodes have no outbound network"))
        fprintf(stderr, "quarterdeckd: warning: %s\n", qPrintable(output.section(u'\n', 0, 0)));
    return {};
}

void stopSwitch(const QString &clusterDirectory)
{
    const pid_t pid = recordedProcess(switchPidFile(clusterDirectory));
    if (pid == 0)
        return;
    kill(pid, SIGTERM);
    if (!awaitGone(pid, kSwitchTimeoutMs))
        kill(pid, SIGKILL);
}

Result<void> runSwitch(const QString &clusterDirectory)
{
    sigset_t signalSet;
    sigemptyset(&signalSet);
    for (const int number : {SIGTERM, SIGINT, SIGCHLD})
        sigaddset(&signalSet, number);
    sigprocmask(SIG_BLOCK, &signalSet, nullptr);
    const FileDescriptor lock = openFile(clusterDirectory);
    if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
        return fail(code::conflict, QStringLiteral("the cluster's switch is already running"));
    // slirp4netns unmounts the old root of its sandbox. Where mounts are shared, as they are under
    // systemd, that would propagate to the host and unmount its /dev/pts and /sys/fs/cgroup.
    if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return errnoFailure(QStringLiteral("cannot isolate the switch's mounts"));
    QD_TRY_ASSIGN(space, NetworkNamespace::create());
    if (dup3(space->descriptor(), kSwitchDescriptor, O_CLOEXEC) < 0)
        return errnoFailure(QStringLiteral("cannot keep the switch's network namespace"));
    QD_TRY(configureBridge(*space));
    const auto uplink = configureUplink(*space);
    if (uplink)
        failDnsFastWhenOffline(*space);
    else
        reportNoUplink(uplink.error());
    QD_TRY(recordProcess(switchPidFile(clusterDirectory), getpid()));
    if (uplink)
        superviseSlirp(clusterDirectory, *space, signalSet);
    for (int received = 0; !uplink && received != SIGTERM && received != SIGINT;)
        sigwait(&signalSet, &received);
    QFile::remove(switchPidFile(clusterDirectory));
    return {};
}

Result<NetworkNamespace> connectToSwitch(const NodeNetwork &network)
{
    const pid_t pid = recordedProcess(switchPidFile(network.clusterDirectory));
    if (pid == 0)
        return fail(code::notFound, QStringLiteral("the cluster's switch is not running"));
    const auto hub =
        NetworkNamespace::open(QStringLiteral("/proc/%1/fd/%2").arg(pid).arg(kSwitchDescriptor));
    QD_TRY(hub);
    auto node = NetworkNamespace::create();
    QD_TRY(node);
    const NodeAddresses &self = network.self;
    // The kernel destroys the namespace of the previous boot, and with it this link, lazily.
    ignore(hub->configure({QStringLiteral("link delete %1").arg(self.name)}));
    auto done = hub->configure(
        {QStringLiteral("link add %1 type veth peer name eth0 address %2 netns %3")
             .arg(self.name, self.mac, node->path()),
         QStringLiteral("link set %1 master br0 up").arg(self.name)});
    if (done)
        done = node->setSysctls(
            {"ipv4/conf/eth0/route_localnet=1", "ipv4/conf/eth0/arp_announce=2",
             "ipv4/conf/eth0/arp_notify=1",
             QStringLiteral("ipv4/ip_local_reserved_ports=%1").arg(kFleetPort)});
    if (done)
        done = node->configure(
            QStringList{
                "link set lo up", QStringLiteral("address add %1/24 dev eth0").arg(self.ip),
                "link set eth0 up",
                QStringLiteral("route add default via %1").arg(kSwitchAddress)} +
            peerRoutes(network));
    QD_TRY(done);
    return node;
}

} // namespace qd::host
