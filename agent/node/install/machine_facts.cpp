// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/machine_facts.h"

#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/node/firewall/host.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/base/user_namespace.h"
#include "shared/os/bundle.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QFile>
#include <QHostInfo>
#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QRegularExpression>
#include <QStandardPaths>
#include <QTcpServer>
#include <QUdpSocket>
#include <cerrno>
#include <sys/mount.h>
#include <sys/timex.h>

namespace qd::install {
namespace {

constexpr int kProbeTimeoutMs = 30'000;
constexpr quint16 kVxlanPort = 8472;
constexpr quint16 kWireGuardPort = 8285;
/// Reserved for documentation, so only a default route leads there. Nothing is sent to it.
constexpr const char *kBeyondDefaultRoute = "198.51.100.1";
/// The kernel's limit for the error of a clock that it reports as synchronized.
constexpr long kMaxClockErrorUs = 16'000'000;

bool succeeds(const QStringList &command)
{
    const auto finished = os::runBlocking({command, kProbeTimeoutMs});
    return finished && finished->exitCode == 0;
}

bool succeedsInNewNetwork(const QString &line)
{
    QStringList words = line.split(u' ');
    words.first() = os::findProgram(words.first());
    return succeeds(QStringList{"unshare", "--net"} + words);
}

QString outputOf(const QStringList &command)
{
    const auto finished = os::runBlocking({command, kProbeTimeoutMs});
    return finished ? QString::fromUtf8(finished->output) : QString();
}

QString networkOf(const QHostAddress &address)
{
    for (const QNetworkInterface &device : QNetworkInterface::allInterfaces()) {
        for (const QNetworkAddressEntry &entry : device.addressEntries()) {
            const auto subnet = QHostAddress::parseSubnet(
                entry.ip().toString() + u'/' + QString::number(entry.prefixLength()));
            if (entry.ip() == address || (address.isLoopback() && address.isInSubnet(subnet)))
                return subnet.first.toString() + u'/' + QString::number(subnet.second);
        }
    }
    return {};
}

QStringList missingPackages()
{
    QStringList missing;
    for (const auto &[program, package] :
         {std::pair{"runc", "runc"},
          {"skopeo", "skopeo"},
          {"umoci", "umoci"},
          {"ip", "iproute2"},
          {"iptables", "iptables"},
          {"nft", "nftables"}}) {
        if (os::findProgram(program).isEmpty())
            missing << package;
    }
    if (!os::isPortable() &&
        QStandardPaths::findExecutable("bridge", {"/usr/lib/cni", "/opt/cni/bin"}).isEmpty())
        missing << "containernetworking-plugins";
    return missing;
}

QStringList missingKernelFeatures()
{
    QStringList missing;
    if (!readOrEmpty("/proc/filesystems").contains("\toverlay\n") &&
        !succeeds({"modprobe", "overlay"}))
        missing << "overlayfs";
    for (const auto &[feature, probe] :
         {std::pair{"bridges", "ip link add probe type bridge"},
          {"veth", "ip link add probe type veth"},
          {"VXLAN", "ip link add probe type vxlan id 1 dstport 8472"},
          {"nftables", "nft add table ip probe"}}) {
        if (!succeedsInNewNetwork(probe))
            missing << feature;
    }
    return missing;
}

Port probePort(Port port, const QHostAddress &address)
{
    QTcpServer tcp;
    QUdpSocket udp;
    tcp.setProxy(QNetworkProxy::NoProxy);
    udp.setProxy(QNetworkProxy::NoProxy);
    port.isInUse = port.isUdp ? !udp.bind(address, port.number, QUdpSocket::DontShareAddress)
                              : !tcp.listen(address, port.number);
    if (port.isInUse) {
        static const QRegularExpression user(QStringLiteral("users:\\(\\(\"([\\w.-]+)\""));
        const QString filter = "sport = :" + QString::number(port.number);
        port.user =
            user.match(outputOf({"ss", port.isUdp ? "-Hlnpu" : "-Hlnpt", filter})).captured(1);
    }
    return port;
}

QList<Port> probePorts(const node::Config &config, const QString &address, bool asWorker)
{
    QList<Port> ports;
    const auto add = [&ports](const Port &port, const QString &at) {
        if (port.number != 0)
            ports.append(probePort(port, QHostAddress(at)));
    };
    const QString local = node::etcdAddress(config, address);
    add({config.controlPort, false, "control-port"}, address);
    add({config.etcdPort, false, "etcd-port"}, local);
    add({config.etcdOldPort, false, "etcd-old-port"}, local);
    if (!asWorker) {
        add({config.peerPort, false, "peer-port"}, address);
        add({config.peerOldPort, false, "peer-old-port"}, address);
        add({config.kubePort, false, "kube-port"}, address);
    }
    if (!config.isOnMesh && config.containers && config.overlay != u"off") {
        add({kVxlanPort, true, {}}, "0.0.0.0");
        add({kWireGuardPort, true, {}}, "0.0.0.0");
    }
    return ports;
}

firewall::Needs expectedNeeds(const node::Config &config, bool asWorker)
{
    network::Assignment overlay;
    overlay.config.backend = network::Backend::Vxlan;
    overlay.config.port = kVxlanPort;
    overlay.config.listenPort = kWireGuardPort;
    overlay.config.isSwitching = true; // the cluster may have either back end
    const bool hasPods = config.containers && config.overlay != u"off";
    return firewall::needsOf(
        config, asWorker, config.isOnMesh, hasPods ? std::optional(overlay) : std::nullopt);
}

} // namespace

Result<QString> findAddress(const QString &peer)
{
    if (!peer.isEmpty()) {
        QD_TRY_ASSIGN(target, parseHostPort(peer, 0));
        const QHostAddress ip(target->host);
        for (const QHostAddress &candidate :
             ip.isNull() ? QHostInfo::fromName(target->host).addresses() : QList{ip}) {
            if (const QString own = node::localAddressTowards(candidate.toString()); !own.isEmpty())
                return own;
        }
        return fail(code::unreachable, QStringLiteral("this machine has no route to %1").arg(peer));
    }
    if (const QString own = node::localAddressTowards(kBeyondDefaultRoute); !own.isEmpty())
        return own;
    QStringList candidates;
    for (const QHostAddress &address : QNetworkInterface::allAddresses()) {
        if (address.protocol() == QAbstractSocket::IPv4Protocol && address.isGlobal())
            candidates << address.toString();
    }
    if (candidates.size() == 1)
        return candidates.first();
    return invalid(
        QStringLiteral("this machine has no default route; specify --address (available: %1)")
            .arg(
                candidates.isEmpty() ? "none; with only IPv6, use --mesh on"
                                     : candidates.join(u", ")));
}

MachineFacts gatherFacts(const node::Config &config, const QString &address, bool asWorker)
{
    MachineFacts facts;
    facts.address = address;
    facts.network = config.isOnMesh ? QString(address + "/32") : networkOf(QHostAddress(address));
    if (config.containers) {
        facts.missingPackages = missingPackages();
        if (facts.missingPackages.isEmpty()) { // the probes need the tools
            facts.missingKernelFeatures = missingKernelFeatures();
            facts.hasIptablesMatches = succeedsInNewNetwork(
                "iptables --wait -t nat -A POSTROUTING -m comment --comment probe -j MASQUERADE");
        }
    }
    facts.distributions =
        outputOf({"sh", "-c", ". /etc/os-release; echo $ID $ID_LIKE"}).trimmed().split(u' ');
    // The call is invalid and changes nothing. Unlike the version number, it detects a backport.
    facts.hasMountSetattr = mount_setattr(-1, "", 0, nullptr, 0) == 0 || errno != ENOSYS;
    facts.isPortable = os::isPortable();
    facts.isRaspberryPi = readOrEmpty("/proc/device-tree/model").startsWith("Raspberry Pi");
    facts.enforcesSelinux = readOrEmpty("/sys/fs/selinux/enforce").startsWith('1');
    facts.hasCloudSetup =
        succeeds({"systemctl", "is-enabled", "nm-cloud-setup.service", "nm-cloud-setup.timer"});
    facts.hasMemoryController =
        readOrEmpty("/sys/fs/cgroup/cgroup.controllers").contains("memory") ||
        QFile::exists("/sys/fs/cgroup/memory");
    facts.ports = probePorts(config, address, asWorker);
    timex clock = {};
    facts.isClockSynchronized = adjtimex(&clock) >= 0 && clock.maxerror < kMaxClockErrorUs;
    facts.firewallRules = firewall::readHostRules();
    facts.firewallNeeds = expectedNeeds(config, asWorker);
    facts.opensFirewall = config.openFirewall == u"auto" || config.openFirewall == u"on";
    facts.lacksPodUplink = config.containers && config.nodeIp.isEmpty() && address.contains(u':');
    facts.isInUserNamespace = config.containers && isInUserNamespace();
    facts.allowsNesting =
        !facts.isInUserNamespace ||
        succeedsInNewNetwork("unshare --pid --fork --mount-proc mount -t sysfs -o ro sysfs /sys");
    return facts;
}

} // namespace qd::install
