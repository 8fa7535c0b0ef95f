// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/network_sandbox.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/bridge_firewall.h"
#include "agent/containers/native/monitor/protocol.h"
#include "agent/network/firewall/chain.h"
#include "agent/network/firewall/loopback.h"
#include "agent/network/overlay/driver/firewall.h"
#include "agent/network/overlay/driver/netlink.h"
#include "agent/network/overlay/driver/used_ranges.h"
#include "shared/async/async.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/os/bundle.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QHostAddress>
#include <QJsonArray>
#include <QJsonDocument>
#include <QStandardPaths>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <thread>

namespace qd::nativeruntime {
namespace {

using SandboxSetup = NetworkSandbox::Setup;

constexpr std::chrono::seconds kOverlayTimeout{60};
constexpr std::chrono::milliseconds kOverlayCheckInterval{100};
constexpr const char *kSandboxFiles[] = {"hostname", "hosts", "resolv.conf"};
constexpr const char *kForwardJump = "FORWARD -j QD-NATIVE";
/// The input of the portmap plugin, kept to publish the ports again.
constexpr const char *kPortMapFile = "portmap.json";

QString sandboxRunFile(const SandboxSetup &setup, const char *name)
{
    return setup.layout.sandboxRun(setup.id) + u'/' + QLatin1String(name);
}

QString sandboxDataFile(const SandboxSetup &setup, const char *name)
{
    return setup.layout.sandboxData(setup.id) + u'/' + QLatin1String(name);
}

QByteArray nodeFile(const char *path)
{
    return readTextFile(QLatin1String(path), kMaxConfigFileBytes).value_or(QByteArray());
}

Result<void> writeSandboxFiles(const SandboxSetup &setup)
{
    const QByteArray hostname = setup.spec.hostname.toUtf8();
    const bool usesHostNetwork = setup.spec.network == u"host";
    QByteArray hosts = usesHostNetwork ? nodeFile("/etc/hosts") : baseHostsFile();
    const QByteArray resolver =
        setup.spec.resolvConf ? setup.spec.resolvConf->toUtf8() : nodeResolvConf(usesHostNetwork);
    hosts.prepend(setup.spec.hostsHeader.toUtf8());
    hosts += setup.spec.extraHosts.toUtf8();
    if (setup.spec.network == u"none")
        hosts += "127.0.0.1\t" + hostname + '\n';
    return makeDirectory(setup.layout.sandboxData(setup.id))
        .and_then([&] { return writeFile(sandboxDataFile(setup, "hosts"), hosts, 0644); })
        .and_then([&] { return writeFile(sandboxDataFile(setup, "resolv.conf"), resolver, 0644); })
        .and_then(
            [&] { return writeFile(sandboxDataFile(setup, "hostname"), hostname + '\n', 0644); });
}

/// Moves the calling thread to the namespace `given` or a new one, and binds that to `path`.
Result<void> enterNewNamespace(const QString &path, const QString &given)
{
    const QByteArray target = QFile::encodeName(path);
    if ((given.isEmpty() ? unshare(CLONE_NEWNET) : setns(openFile(given).get(), 0)) != 0 ||
        mount("/proc/thread-self/ns/net", target.constData(), nullptr, MS_BIND, nullptr) != 0)
        return systemError(u"Cannot create the network namespace", path);
    const FileDescriptor control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ifreq loopback{};
    qstrcpy(loopback.ifr_name, "lo");
    loopback.ifr_flags = IFF_UP;
    if (!control.isValid() || ioctl(control.get(), SIOCSIFFLAGS, &loopback) != 0)
        return systemError(u"Cannot enable the loopback interface in", path);
    return {};
}

Result<void> createSandbox(const SandboxSetup &setup)
{
    auto done = writeSandboxFiles(setup);
    if (!done || setup.spec.network != u"bridge")
        return done;
    const QString path = sandboxRunFile(setup, "netns");
    done = makeDirectory(setup.layout.sandboxRun(setup.id)).and_then([&] {
        return writeFile(path, {});
    });
    if (done)
        std::thread([&] { done = enterNewNamespace(path, setup.givenNamespace); }).join();
    return done;
}

/// A fixed address gets a fixed MAC address, so that its neighbours' ARP entries stay valid.
QString addressArguments(const QString &address)
{
    if (address.isEmpty())
        return {};
    const quint64 mac = quint64(0x0251) << 32 | QHostAddress(address).toIPv4Address();
    const QByteArray bytes = QByteArray::fromHex(QByteArray::number(mac, 16));
    return "IgnoreUnknown=1;IP=" + address + ";MAC=" + QString::fromLatin1(bytes.toHex(':'));
}

Result<QJsonObject>
runPlugin(const SandboxSetup &setup, const char *command, const QJsonObject &config)
{
    static const QStringList directories =
        os::isPortable() ? QStringList{os::bundlePath("tools")}
                         : QStringList{"/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin"};
    const QString type = config.value(u"type").toString();
    const QString program = QStandardPaths::findExecutable(type, directories);
    if (program.isEmpty())
        return fail(
            code::unsupported,
            QStringLiteral("The CNI plugin %1 is missing; install containernetworking-plugins.")
                .arg(type));
    const QString path = sandboxRunFile(setup, "netns");
    const auto output = runProgram(
        {{program},
         compactJson(config),
         {QStringLiteral("CNI_COMMAND=") + QLatin1String(command),
          QStringLiteral("CNI_CONTAINERID=") + setup.id,
          QStringLiteral("CNI_NETNS=") + (QFile::exists(path) ? path : QString()),
          QStringLiteral("CNI_IFNAME=eth0"), "CNI_ARGS=" + addressArguments(setup.requestedAddress),
          QStringLiteral("CNI_PATH=") + directories.join(u':')}});
    if (output)
        return QJsonDocument::fromJson(*output).object();
    const QString &printed = output.error().message;
    const QString reason = QJsonDocument::fromJson(printed.toUtf8())[u"msg"].toString(printed);
    return fail(
        output.error().code, QStringLiteral("The CNI plugin %1 failed: %2").arg(type, reason));
}

/// For a node without an overlay: the range that the bridge has, or else the first that the machine
/// does not use. Podman has the same default.
Result<AddressRange> fallbackRange()
{
    const auto used = network::readUsedRanges();
    const auto addresses =
        network::Netlink::open().and_then([](const auto &netlink) { return netlink->addresses(); });
    if (!used || !addresses)
        return fail(used ? addresses.error() : used.error());
    std::optional<network::Subnet> chosen;
    for (const QStringView text : {u"10.88.0.0/16", u"10.87.0.0/16", u"172.27.0.0/16"}) {
        const network::Subnet range = network::parseSubnet(text).value_or(network::Subnet());
        const bool isInUse = std::ranges::any_of(*addresses, [&](const network::Address &each) {
            return each.label == kBridgeName && each.address == range.gateway();
        });
        if (isInUse || (!chosen && network::findConflict(range, *used).isEmpty()))
            chosen = range;
    }
    if (!chosen)
        return fail(
            code::conflict, QStringLiteral("No address range is free for this node's containers. "
                                           "Run qdctl network enable --pod-network CIDR."));
    return AddressRange{chosen->text(), network::formatIpv4(chosen->gateway().address)};
}

/// One set of rules for the whole bridge. The bridge plugin would run iptables for each container.
Result<void> installFirewall(NodeNetwork &node, const AddressRange &range)
{
    const QMutexLocker locked(&node.mutex);
    if (node.firewallRange == range)
        return {};
    static QMutex repairs; // repairFirewall() has a NodeNetwork of its own
    const QMutexLocker serialized(&repairs);
    const auto words = [](const QString &line) { return line.split(u' '); };
    auto done = runProgram(
        {words(QStringLiteral("iptables-restore --wait --noflush")), firewallRules(range)});
    const QString jump = QStringLiteral("iptables --wait -t nat %1 POSTROUTING -j QD-NATIVE");
    if (done && !runProgram({words(jump.arg(u"-C"))}))
        done = runProgram({words(jump.arg(u"-A"))});
    if (!done)
        return fail(done.error().during(QStringLiteral("Cannot install the firewall rules")));
    QD_TRY(network::setFirewallRule(kForwardJump, true));
    node.firewallRange = range;
    return {};
}

Result<void> savePortMap(const SandboxSetup &setup, const QJsonObject &config)
{
    return writeFile(sandboxRunFile(setup, kPortMapFile), QJsonDocument(config).toJson());
}

/// For the sandboxes of agents that did not save the plugin's input.
Result<void> reconstructPortMap(const SandboxSetup &setup, const QString &address)
{
    return nodeAddressRange(setup.layout).and_then([&](const AddressRange &range) {
        const QString withLength = address + u'/' + range.subnet.section(u'/', 1);
        const QJsonObject ip{{"version", "4"}, {"address", withLength}};
        const QJsonObject result{{"cniVersion", "0.4.0"}, {"ips", QJsonArray{ip}}};
        return savePortMap(setup, portMapConfig(setup.ports, result));
    });
}

Result<void> republishPorts(const SandboxSetup &setup)
{
    const QString path = sandboxRunFile(setup, kPortMapFile);
    const auto saved = readFileBytes(path, kMaxConfigFileBytes);
    const QJsonObject config = QJsonDocument::fromJson(saved.value_or(QByteArray())).object();
    if (config.isEmpty())
        return {};
    auto done = runPlugin(setup, "ADD", config);
    if (!QFile::exists(path)) // released meanwhile, perhaps by rkt's process
        done = runPlugin(setup, "DEL", config);
    if (!done)
        return fail(done.error().during("Cannot publish the ports of " + setup.id + " again"));
    return {};
}

/// Returns the address.
Result<QString> connectSandbox(const SandboxSetup &setup, NodeNetwork *node)
{
    QD_TRY_ASSIGN(range, nodeAddressRange(setup.layout));
    QD_TRY(installFirewall(*node, *range));
    QD_TRY_ASSIGN(bridged, runPlugin(setup, "ADD", bridgeConfig(*range, setup.layout.addresses())));
    if (!setup.ports.isEmpty()) {
        QD_TRY(network::guardLoopback(kBridgeName));
        const QJsonObject config = portMapConfig(setup.ports, *bridged);
        const auto mapped = runPlugin(setup, "ADD", config).and_then([&](const QJsonObject &) {
            return savePortMap(setup, config);
        });
        QD_TRY(mapped);
    }
    const QString address = assignedAddress(*bridged);
    // In place, because the file may already be mounted in the container.
    QFile hosts(sandboxDataFile(setup, "hosts"));
    const QString names = (setup.spec.fullName + u'\t' + setup.spec.hostname).trimmed();
    if (!hosts.open(QIODevice::Append | QIODevice::Unbuffered) ||
        hosts.write((address + u'\t' + names + u'\n').toUtf8()) < 0)
        return systemError(u"Cannot write", hosts.fileName());
    return writeFile(sandboxRunFile(setup, monitor::kAddressFile), address.toLatin1()).map([&] {
        return address;
    });
}

/// Keeps the data directory if a step fails, so that the next release tries again.
Result<void> releaseSandbox(const SandboxSetup &setup)
{
    if (setup.spec.network == u"bridge") {
        const QByteArray path = QFile::encodeName(sandboxRunFile(setup, "netns"));
        // Allocations are released by container ID, whatever the range.
        auto done = runPlugin(setup, "DEL", bridgeConfig({}, setup.layout.addresses()));
        umount2(path.constData(), MNT_DETACH);
        ignore(removeTree(setup.layout.sandboxRun(setup.id)));
        if (done && !setup.ports.isEmpty())
            done = runPlugin(setup, "DEL", portMapConfig(setup.ports, {}));
        if (!done && done.error().code != code::unsupported)
            return fail(done.error());
    }
    ignore(removeTree(setup.layout.sandboxData(setup.id)));
    return {};
}

Result<FileDescriptor> reservePort(const containers::PortMapping &port)
{
    const bool isTcp = port.protocol == u"tcp";
    const QString name = QStringLiteral("%1/%2").arg(port.hostPort).arg(port.protocol);
    FileDescriptor holder(socket(AF_INET, (isTcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0));
    if (!holder.isValid())
        return systemError(u"Cannot publish port", name);
    const int ignoresTimeWait = isTcp ? 1 : 0;
    setsockopt(holder.get(), SOL_SOCKET, SO_REUSEADDR, &ignoresTimeWait, sizeof ignoresTimeWait);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port.hostPort);
    address.sin_addr.s_addr = htonl(QHostAddress(port.hostAddress).toIPv4Address());
    if (bind(holder.get(), reinterpret_cast<sockaddr *>(&address), sizeof address) == 0 &&
        (!isTcp || listen(holder.get(), 0) == 0))
        return holder;
    if (errno == EADDRINUSE)
        return fail(
            code::conflict, QStringLiteral("Port %1 is already in use on this node.").arg(name));
    return systemError(u"Cannot publish port", name);
}

} // namespace

Result<void> repairFirewall(const Layout &layout)
{
    if (if_nametoindex(kBridgeName) == 0)
        return {};
    QD_TRY_ASSIGN(saved, network::readFirewall());
    Result<void> outcome;
    if (!network::ruleChanges(*saved, kForwardJump, true).isEmpty() ||
        !saved->contains("-A QD-NATIVE -i") || !saved->contains("-A POSTROUTING -j QD-NATIVE")) {
        NodeNetwork unconfigured;
        outcome = nodeAddressRange(layout).and_then(
            [&](const AddressRange &range) { return installFirewall(unconfigured, range); });
    }
    const QString sysctl = QString("/proc/sys/net/ipv4/conf/%1/route_localnet").arg(kBridgeName);
    if (outcome && readOrEmpty(sysctl, 1) == "1")
        outcome = network::guardLoopback(kBridgeName);
    const bool hasJumps = saved->count("--dst-type LOCAL -j CNI-HOSTPORT-DNAT") >= 2;
    for (const QString &id :
         QDir(layout.sandboxRun({})).entryList(QDir::Dirs | QDir::NoDotAndDotDot)) {
        // The plugin's comments contain the ID.
        if (hasJumps && saved->contains(id.toUtf8()))
            continue;
        if (auto published = republishPorts({layout, id, {}, {}}); !published)
            outcome = std::move(published);
    }
    return outcome;
}

Result<AddressRange> nodeAddressRange(const Layout &layout)
{
    const auto text = readTextFile(layout.overlayRange(), kMaxConfigFileBytes);
    if (!text && text.error().code == code::notFound)
        return fallbackRange();
    return text.and_then(parseAddressRange).map_error([&](const Error &error) {
        return error.during(QStringLiteral("Cannot use %1").arg(layout.overlayRange()));
    });
}

QByteArray nodeResolvConf(bool usesHostNetwork)
{
    if (usesHostNetwork)
        return nodeFile("/etc/resolv.conf");
    QByteArray resolver = containerResolvConf(nodeFile("/etc/resolv.conf"));
    if (!resolver.contains("nameserver")) // the node uses the stub of systemd-resolved
        resolver += containerResolvConf(nodeFile("/run/systemd/resolve/resolv.conf"));
    return resolver;
}

NetworkSandbox::NetworkSandbox(
    Layout layout, QThreadPool &workers, NodeNetwork &node, QString id, SandboxSpec spec)
    : m_setup{std::move(layout), std::move(id), std::move(spec), {}}
    , m_workers(workers)
    , m_node(node)
{
    for (const QString &text : std::as_const(m_setup.spec.ports)) {
        if (const auto port = containers::parsePort(text))
            m_setup.ports.append(*port);
    }
}

Task<> NetworkSandbox::create()
{
    // A child of the agent holds a copy of the previous run's reservation until it calls exec.
    constexpr std::chrono::milliseconds interval{50};
    const QDeadlineTimer deadline(std::chrono::seconds(2));
    auto reserved = reservePorts();
    while (!reserved && reserved.error().code == code::conflict && !deadline.hasExpired()) {
        m_reservedPorts.clear();
        co_await sleepFor(interval);
        reserved = reservePorts();
    }
    QD_CO_TRY(reserved);
    QD_CO_TRY(co_await waitForOverlay());
    const auto created = co_await inWorker(m_workers, createSandbox, m_setup);
    if (!created || !isBridged())
        co_return created;
    const QString lock = sandboxRunFile(m_setup, monitor::kNetworkLockFile);
    m_setupLock = openFile(lock, O_RDONLY | O_CREAT);
    if (!m_setupLock.isValid() || flock(m_setupLock.get(), LOCK_EX | LOCK_NB) != 0)
        co_return systemError(u"Cannot lock", lock);
    co_return {};
}

/// At boot, a node-local address would cut the container off from the other nodes.
Task<> NetworkSandbox::waitForOverlay()
{
    const QDeadlineTimer deadline(kOverlayTimeout);
    while (isBridged() && QFile::exists(m_setup.layout.overlayPending())) {
        if (deadline.hasExpired())
            co_return fail(
                code::deadline,
                QStringLiteral("Timed out: this node has no overlay subnet yet. "
                               "See qdctl network status, or use the network host or none."));
        co_await sleepFor(kOverlayCheckInterval);
    }
    co_return {};
}

Task<> NetworkSandbox::connect()
{
    if (!isBridged())
        co_return {};
    const auto address = co_await inWorker(m_workers, connectSandbox, m_setup, &m_node);
    m_setupLock.reset();
    m_address = address.value_or(QString());
    QD_CO_TRY(address);
    co_return {};
}

void NetworkSandbox::adopt()
{
    m_address = QString::fromUtf8(readOrEmpty(sandboxRunFile(m_setup, monitor::kAddressFile)));
    if (const auto reserved = reservePorts(); !reserved)
        qCWarning(lcNode).noquote() << "Container" << m_setup.id << reserved.error().text();
    if (m_setup.ports.isEmpty() || m_address.isEmpty() ||
        QFile::exists(sandboxRunFile(m_setup, kPortMapFile)))
        return;
    if (const auto saved = reconstructPortMap(m_setup, m_address); !saved)
        qCWarning(lcNode).noquote() << "Container" << m_setup.id << saved.error().text();
}

Task<> NetworkSandbox::release()
{
    m_setupLock.reset();
    Result<void> released;
    if (exists())
        released = co_await inWorker(m_workers, releaseSandbox, m_setup);
    m_address.clear();
    m_reservedPorts.clear();
    co_return released;
}

bool NetworkSandbox::exists() const
{
    return QFile::exists(m_setup.layout.sandboxData(m_setup.id));
}

SandboxAccess NetworkSandbox::access() const
{
    SandboxAccess access;
    access.hostname = m_setup.spec.hostname;
    access.usesHostNetwork = m_setup.spec.network == u"host";
    for (const char *name : kSandboxFiles)
        access.files.append(
            {sandboxDataFile(m_setup, name), QStringLiteral("/etc/") + QLatin1String(name)});
    if (isBridged()) {
        access.namespacePath = sandboxRunFile(m_setup, "netns");
        access.readyHook = QStringList{
            m_setup.layout.monitorProgram, QStringLiteral("await-network"),
            m_setup.layout.sandboxRun(m_setup.id)};
    }
    return access;
}

Result<void> NetworkSandbox::reservePorts()
{
    for (const containers::PortMapping &port : std::as_const(m_setup.ports)) {
        auto holder = reservePort(port);
        QD_TRY(holder);
        m_reservedPorts.push_back(std::move(*holder));
    }
    return {};
}

} // namespace qd::nativeruntime
