// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/diagnostics/probe_pod.h"

#include "agent/containers/native/instance.h"
#include "agent/network/mesh/device.h"
#include "agent/network/overlay/driver/socket_address.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/diagnostics/probes.h"
#include "shared/os/files.h"
#include "shared/os/socket_table.h"

#include <QDir>
#include <QNetworkInterface>
#include <fcntl.h>
#include <sched.h>

namespace qd::diagnostics {
namespace {

using nativeruntime::AddressRange;

constexpr quint16 kEchoPort = 7;

nativeruntime::SandboxSpec probeSandboxSpec(const QString &id)
{
    nativeruntime::SandboxSpec spec;
    spec.network = QStringLiteral("bridge");
    spec.hostname = id;
    return spec;
}

/// Attaching moves the bridge to the current range, which would cut off containers with addresses
/// from an earlier one. A diagnosis must not do that.
Result<void> checkAllocations(const nativeruntime::Layout &layout, const AddressRange &range)
{
    const auto subnet = network::parseSubnet(range.subnet);
    for (const QString &name : QDir(layout.addresses() + "/quarterdeck").entryList(QDir::Files)) {
        const auto address = network::parseIpv4(name);
        if (address && subnet && !subnet->contains(*address))
            return fail(
                code::conflict,
                QStringLiteral("A container still has the address %1, outside the node's subnet "
                               "%2; restart the node's pods and containers")
                    .arg(name, range.subnet));
    }
    return {};
}

} // namespace

ProbePod::ProbePod(nativeruntime::Services &runtime, const QString &id)
    : m_runtime(runtime)
    , m_id(id)
    , m_sandbox(runtime.layout, runtime.workers, runtime.network, id, probeSandboxSpec(id))
{
}

Task<api::ProbePod> ProbePod::attach()
{
    const nativeruntime::Layout &layout = m_runtime.layout;
    if (QFile::exists(layout.overlayPending()))
        co_return fail(code::unreachable, QStringLiteral("The node has no overlay subnet yet"));
    api::ProbePod pod;
    pod.hasOverlay = QFile::exists(layout.overlayRange());
    QD_CO_TRY_ASSIGN(range, nativeruntime::nodeAddressRange(layout));
    Result<void> done = checkAllocations(layout, *range);
    if (done)
        done = co_await m_sandbox.create();
    if (done)
        done = co_await m_sandbox.connect();
    if (done)
        done = listen();
    QD_CO_TRY(done);
    pod.id = m_id;
    pod.address = m_sandbox.address();
    pod.port = kEchoPort;
    auto raw = openSocket(SOCK_RAW);
    QD_CO_TRY(raw);
    auto forwarding = isForwarded(
        std::move(*raw), network::parseIpv4(pod.address).value_or(0), kEchoPort,
        network::parseIpv4(range->gateway).value_or(0));
    QD_CO_TRY_ASSIGN(hasReturned, co_await forwarding);
    pod.isForwardingBlocked = !*hasReturned;
    // WireGuard carries less than the pods' MTU, which their own node reports to them.
    const int tunnel =
        QNetworkInterface::interfaceFromName(network::kWireGuardDevice).maximumTransmissionUnit();
    QD_CO_TRY_ASSIGN(mtu, mesh::limitToPaths(range->mtu));
    pod.mtu = m_mtu = tunnel > 0 ? std::min(tunnel, *mtu) : *mtu;
    co_return pod;
}

Result<void> ProbePod::listen()
{
    auto udp = openSocket(SOCK_DGRAM);
    auto tcp = openSocket(SOCK_STREAM);
    if (!udp || !tcp)
        return fail(udp ? tcp.error() : udp.error());
    const network::SocketAddress any(0, kEchoPort);
    if (bind(udp->get(), any.get(), any.size()) != 0 ||
        bind(tcp->get(), any.get(), any.size()) != 0 || ::listen(tcp->get(), SOMAXCONN) != 0)
        return systemError(u"Cannot listen in", m_id);
    m_echoSocket = std::move(*udp);
    m_tcpListener = std::move(*tcp);
    m_echoNotifier = std::make_unique<QSocketNotifier>(m_echoSocket.get(), QSocketNotifier::Read);
    QObject::connect(m_echoNotifier.get(), &QSocketNotifier::activated, [this] {
        answerEchoes(m_echoSocket.get(), m_id.toLatin1());
    });
    return {};
}

Task<> ProbePod::detach()
{
    m_echoNotifier.reset();
    m_echoSocket.reset();
    m_tcpListener.reset();
    return m_sandbox.release();
}

Result<FileDescriptor> ProbePod::openSocket(int type) const
{
    const QString path = m_sandbox.access().namespacePath;
    FileDescriptor opened;
    const auto done = os::inNetworkNamespace(path, [&] {
        const bool isRaw = type == SOCK_RAW;
        if (!isRaw || writeKernelFile("/proc/sys/net/ipv4/conf/all/accept_local", "1"))
            opened = FileDescriptor(
                socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, isRaw ? IPPROTO_UDP : 0));
        return opened.isValid() ? Result<void>() : errnoFailure();
    });
    if (!done)
        return fail(done.error().during("Cannot open a socket in " + path));
    return opened;
}

} // namespace qd::diagnostics
