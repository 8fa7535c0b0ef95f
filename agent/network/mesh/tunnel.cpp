// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/tunnel.h"

#include "agent/network/overlay/engine/lease.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

#include <QHostInfo>
#include <QNetworkDatagram>
#include <QNetworkProxy>
#include <net/if.h>

namespace qd::mesh {
namespace {

constexpr int kRoundsPerPass = 10;
constexpr int kRoundsPerReport = 5;
constexpr int kRoundsPerBeacon = 2;
constexpr int kRoundsPerLookup = 10;
constexpr int kMaxDatagramsInOneTurn = 128;
constexpr std::chrono::seconds kLinkTimeout{45};

struct LinkReport {
    DirectLinks direct;
    QString entry; ///< an address
    QD_FIELDS(direct, entry)
};
constexpr api::RecordFormat kLinkReportFormat{"a mesh peer", 1, 8 << 10};

/// The peers' pod subnets, while the cluster moves onto the mesh. WireGuard must allow a subnet
/// before its route changes, or the kernel refuses new connections to it as unreachable.
QMap<Subnet, Ipv4> podsDuringMove(const QString &stateDirectory, const State &state)
{
    const auto hasMoved = [](const Member &each) { return each.formerAddress.isEmpty(); };
    if (hasMoved(state.self) && std::ranges::all_of(state.peers, hasMoved))
        return {};
    const auto assignment =
        network::parseAssignment(readOrEmpty(stateDirectory + "/network/assignment.json"));
    if (!assignment) // the overlay is off, or reports the error
        return {};
    QMap<Subnet, Ipv4> pods;
    for (const network::Peer &lease : assignment->peers) {
        const QString holder = network::formatIpv4(lease.holder.publicIp);
        for (const Member &peer : state.peers) {
            if (holder == peer.formerAddress || holder == peer.address)
                pods.insert(lease.subnet, addressOf(peer));
        }
    }
    return pods;
}

} // namespace

Tunnel::Tunnel(QString stateDirectory, State state)
    : m_directory(std::move(stateDirectory))
    , m_state(std::move(state))
    , m_around{localAddresses()}
{
    m_worker.setMaxThreadCount(1);
    m_socket.setProxy(QNetworkProxy::NoProxy);
    connect(&m_socket, &QUdpSocket::readyRead, this, &Tunnel::receive);
    m_paths.setPeers(m_state.peers, m_state.paths);
    runRound();
}

Tunnel::~Tunnel()
{
    m_pass.cancel();
}

void Tunnel::setMembers(const QList<Member> &members)
{
    m_state.peers = peersOf(m_state.self, members);
    m_paths.setPeers(m_state.peers, {});
    m_passTimer.schedule();
}

void Tunnel::setEntryConfined(bool isConfined)
{
    if (std::exchange(m_isEntryConfined, isConfined) != isConfined)
        m_passTimer.schedule();
}

Task<> Tunnel::edit(const std::function<void(State &)> &change)
{
    change(m_state);
    return inWorker(m_worker, saveState, m_directory, m_state);
}

Task<> Tunnel::awaitLinks(QStringList addresses, qsizetype needed)
{
    QStringList causes;
    const std::function<bool()> areUp = [&] {
        causes = m_problem.isEmpty() ? QStringList() : QStringList{m_problem};
        qsizetype up = 0;
        for (const MeshLink &link : links()) {
            const auto peer = std::ranges::find(m_state.peers, link.peer, &Member::machineId);
            if (!addresses.contains(peer->address))
                continue;
            if (link.endpoint.isEmpty() && link.relay.isEmpty())
                causes << link.peerName + ": " + link.message;
            else
                ++up;
        }
        return up >= needed;
    };
    auto waiting = waitUntil(this, &Tunnel::updated, areUp, QDeadlineTimer(kLinkTimeout));
    if (const auto waited = co_await waiting; waited) {
        auto saving = edit([this](State &state) { state.paths = m_paths.known(); });
        co_return co_await saving;
    }
    co_return fail(
        code::unreachable,
        QStringLiteral("The mesh does not connect (%1). Allow UDP port %2 in the firewalls, "
                       "including the hosting company's, and ping on the interface %3")
            .arg(causes.join("; "), QString::number(api::kMeshPort), api::kMeshDevice));
}

Result<void> Tunnel::openSockets()
{
    if (!m_monitor) {
        const Ipv4 address = addressOf(m_state.self);
        const auto replied = std::bind_front(&Paths::noteReply, &m_paths);
        auto direct = Prober::open(linkAddress(address), replied);
        QD_TRY(direct);
        auto path = Prober::open(address, replied);
        QD_TRY(path);
        auto monitor = network::KernelMonitor::open([this] {
            if (m_problem.isEmpty()) // a failing pass may itself cause events
                m_passTimer.schedule();
        });
        QD_TRY(monitor);
        m_directProber = std::move(*direct);
        m_pathProber = std::move(*path);
        m_monitor = std::move(*monitor);
        m_passTimer.schedule(); // for the changes that it has missed
    }
    if (m_socket.state() == QUdpSocket::BoundState ||
        m_socket.bind(QHostAddress::AnyIPv4, api::kMeshReportPort, QUdpSocket::DontShareAddress))
        return {};
    return fail(
        code::io, QStringLiteral("Cannot listen on UDP port %1: %2")
                      .arg(QString::number(api::kMeshReportPort), m_socket.errorString()));
}

void Tunnel::runRound()
{
    m_roundTimer.start();
    if (m_reported.size() < m_state.peers.size())
        lookUpNames();
    const Paths::Round round = m_paths.nextRound(m_around);
    m_dials.insert(round.dials);
    for (const Probe &probe : m_monitor ? round.probes : QList<Probe>())
        ((probe.target & kLinkAddressBit) != 0 ? m_directProber : m_pathProber)->send(probe);

    const DirectLinks direct = m_paths.directLinks();
    const bool hasChanged = std::exchange(m_reported, direct) != direct;
    if (m_socket.state() == QUdpSocket::BoundState) {
        if (hasChanged || m_round % kRoundsPerReport == 0)
            sendReports();
        if (m_round % kRoundsPerBeacon == 0 && m_paths.needsBeacon())
            sendBeacons();
    }
    if (hasChanged || !m_dials.isEmpty() || m_applied != m_paths.plan() || !m_problem.isEmpty() ||
        m_round % kRoundsPerPass == 0)
        m_passTimer.schedule();
    ++m_round;
    m_state.self.site = m_paths.site(m_state.self);
    Q_EMIT updated();
}

/// A dynamic DNS name may have a new address. A failed lookup keeps the previous result.
void Tunnel::lookUpNames()
{
    m_around.hints = readHints(m_directory);
    QStringList hosts = m_around.hints;
    for (const Member &peer : std::as_const(m_state.peers)) {
        if (!m_reported.contains(peer.address))
            hosts << peer.outside;
    }
    for (const QString &host : std::as_const(hosts)) {
        if (!QHostAddress(host).isNull() || m_pendingLookups.contains(host) ||
            (m_around.lookups.contains(host) && m_round % kRoundsPerLookup != 0))
            continue;
        m_pendingLookups.insert(host);
        // lookupHost() would answer from Qt's cache for a minute.
        const auto lookUp = [host] { return Result<QHostInfo>(QHostInfo::fromName(host)); };
        inWorker(*QThreadPool::globalInstance(), lookUp)
            .spawn(this, [this, host](const Result<QHostInfo> &found) {
                m_pendingLookups.remove(host);
                QStringList ips;
                for (const QHostAddress &ip : found.value_or(QHostInfo()).addresses())
                    ips << ip.toString();
                m_around.lookups[host] =
                    ips.isEmpty() ? m_around.lookups.value(host) : ips.mid(0, kMaxAddresses);
            });
    }
}

void Tunnel::sendReports()
{
    const QByteArray report =
        kLinkReportFormat.encode(LinkReport{m_reported, network::formatIpv4(m_entry)});
    for (const QString &peer : m_reported.keys()) // the next report replaces a lost one
        m_socket.writeDatagram(report, QHostAddress(peer), api::kMeshReportPort);
}

void Tunnel::sendBeacons()
{
    for (const QString &local : std::as_const(m_around.local)) {
        const auto subnet = network::parseSubnet(local);
        if (!subnet || subnet->size() <= 2 || network::isPublic(subnet->address))
            continue;
        const QHostAddress broadcast(Ipv4(subnet->address | (subnet->size() - 1)));
        m_socket.writeDatagram(m_state.self.publicKey.toLatin1(), broadcast, api::kMeshReportPort);
    }
}

void Tunnel::receive()
{
    for (int i = 0; i < kMaxDatagramsInOneTurn && m_socket.hasPendingDatagrams(); ++i) {
        const QNetworkDatagram datagram = m_socket.receiveDatagram(kLinkReportFormat.maxBytes);
        const QHostAddress sender = datagram.senderAddress();
        if (datagram.senderPort() != api::kMeshReportPort)
            continue;
        if (datagram.interfaceIndex() == if_nametoindex(api::kMeshDevice)) {
            if (const auto report = kLinkReportFormat.decode<LinkReport>(datagram.data()))
                m_paths.noteReport(
                    sender.toIPv4Address(), report->direct, report->entry == m_state.self.address);
        } else if (isOnLink(sender.toString(), m_around.local)) {
            m_paths.noteBeacon(QString::fromLatin1(datagram.data()), sender.toString());
        }
    }
}

void Tunnel::runPass()
{
    if (m_pass.isRunning())
        return m_passTimer.schedule();
    m_pass = pass().spawn(this, [this](const Result<void> &done) {
        const QString problem = done ? QString() : done.error().text();
        if (std::exchange(m_problem, problem) != problem && !done)
            qCWarning(lcNode).noquote() << "Mesh:" << problem;
        Q_EMIT updated();
    });
}

Task<> Tunnel::pass()
{
    m_applied = m_paths.plan();
    const DevicePlan plan{
        addressOf(m_state.self), m_applied, std::exchange(m_dials, {}), m_isEntryConfined,
        podsDuringMove(m_directory, m_state)};
    auto syncing =
        inWorker(m_worker, syncDevice, plan, keyPath(m_directory), m_state.self.publicKey);
    const auto report = co_await syncing;
    if (!report)
        co_return fail(report.error().during(QString("Cannot set up ") + api::kMeshDevice));
    for (auto each = report->endpoints.begin(); each != report->endpoints.end(); ++each)
        m_paths.noteEndpoint(each.key(), each.value());
    m_around.local = report->local;
    m_around.tunnelled = report->pods + QList<Subnet>{networkOf(plan.address)};
    if (const Ipv4 entry = report->entry.value_or(0);
        std::exchange(m_entry, entry) != entry && m_socket.isValid())
        sendReports();
    const auto opened = openSockets();
    // Last, so that a full disk does not take the tunnel down.
    auto saving = edit([this](State &state) {
        state.self.local = m_around.local;
        state.paths = m_paths.known();
    });
    QD_CO_TRY(co_await saving);
    if (opened && !report->entry)
        co_return fail(report->entry.error().during("Cannot keep the addresses of visitors"));
    co_return opened;
}

} // namespace qd::mesh
