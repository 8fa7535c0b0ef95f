// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/holder.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/node_links.h"
#include "agent/cluster/control/peers.h"
#include "agent/fleet/service.h"
#include "agent/kube/nodes/mesh_members.h"
#include "agent/network/overlay/node_status.h"
#include "agent/operations/addresses/engine/pool_site.h"
#include "shared/async/async.h"
#include "shared/async/timeout.h"
#include "shared/base/effect.h"

#include <QNetworkProxy>
#include <QTcpSocket>

namespace qd::addresses {
namespace {

constexpr std::chrono::seconds kPortTimeout{2};
constexpr qint64 kCheckIntervalMs = 1'000;
/// Then a kept address gets short renewals again, before its long lifetime ends.
constexpr qint64 kKeepMs = 9'000;
constexpr std::chrono::milliseconds kKeepPoll{10};

} // namespace

QD_EFFECT Task<> connectLocally(quint16 port)
{
    // The task resumes inside the socket's signals, so the socket is deleted later.
    const QScopedPointer<QTcpSocket, QScopedPointerDeleteLater> socket(new QTcpSocket);
    auto connected = fromCallback<void>([&](const auto &done) {
        QObject::connect(socket.get(), &QTcpSocket::connected, [done] { done(Result<void>()); });
        QObject::connect(socket.get(), &QTcpSocket::errorOccurred, [done] {
            done(fail(code::unreachable, "Cannot connect"));
        });
        socket->setProxy(QNetworkProxy::NoProxy);
        socket->connectToHost(QHostAddress(QHostAddress::LocalHost), port);
    });
    co_return co_await connected;
}

bool isVacating(const operations::Context &context, const QString &machineId)
{
    const FleetTask task = context.fleet.state().tasks().value(machineId);
    return task.kind == FleetTask::Kind::Drain && task.cordonsNode();
}

Holder::Holder(
    const operations::Context &context, const Table &table, LocalVote voteHere,
    LocalReserve reserveHere)
    : m_context(context)
    , m_table(table)
    , m_voteHere(std::move(voteHere))
    , m_reserveHere(std::move(reserveHere))
    , m_interfaces(context.agent.clock)
{
    m_requestTimer.setTimerType(Qt::PreciseTimer);
    m_worker.setMaxThreadCount(1);
    connect(&context.fleet, &fleet::Service::stopping, this, [this](const auto &delay) {
        if (m_isKeptForSuccessor)
            return;
        m_isStopping = true;
        m_stopDelay = m_held.isEmpty() ? nullptr : delay;
        m_kernel.wake();
    });
}

Holder::~Holder()
{
    m_worker.waitForDone();
    if (m_isActive && !m_isKeptForSuccessor)
        ignore(m_interfaces.sync({})); // otherwise they expire
}

/// Every voter must confirm: one that is cut off from the store would otherwise vote for another
/// node.
Task<> Holder::keep()
{
    if (m_held.isEmpty())
        co_return {};
    const qint64 requestedMs = nowMs();
    const api::AddressReservation request{
        QString::number(SystemRandom().next(), 16).rightJustified(16, u'0'), m_held.values()};
    m_keeping = {request.addresses, requestedMs};
    m_claimant.noteReservation(request.id);

    const control::NodeLookup nodes(m_context.agent);
    QStringList voters = control::votingPeersOf(nodes);
    if (!m_context.agent.isWorker)
        voters += nodes.self();
    const std::function<Task<>()> here = std::bind_front(m_reserveHere, request);
    auto reserving = withTimeout(
        control::callEach(nodes, voters, api::kAddressReserve, request, int(kKeepWindowMs), here),
        std::chrono::milliseconds(kKeepWindowMs));
    const auto replies = co_await reserving;
    Result<void> reserved = replies.map([](const auto &) {});
    for (const auto &[voter, reply] : replies.value_or(KeyedResults<QString, void>())) {
        if (!reply)
            reserved = fail(reply.error().during(nodes.nameOf(voter)));
    }

    const auto isCurrent = [&] { return m_keeping && m_keeping->requestedMs == requestedMs; };
    if (reserved && isCurrent())
        m_keeping->isReserved = true;
    m_kernel.wake();
    while (reserved && isCurrent() && !m_keeping->isInKernel &&
           nowMs() < requestedMs + kKeepWindowMs)
        co_await sleepFor(kKeepPoll);
    if (isCurrent() && m_keeping->isInKernel)
        co_return {};
    if (isCurrent())
        m_keeping->addresses.clear(); // sync() ends it
    co_return reserved ? fail(code::deadline, "The addresses were not renewed in time") : reserved;
}

Task<> Holder::keepForSuccessor()
{
    const bool hasAddresses = !m_held.isEmpty();
    QD_CO_TRY(co_await keep());
    m_isKeptForSuccessor = hasAddresses;
    co_return {};
}

QList<Allocation> Holder::candidacies() const
{
    QList<Allocation> own = m_table.allocations;
    own.removeIf([&agent = m_context.agent](const Allocation &each) {
        return !each.allows(agent.machineId, agent.isWorker);
    });
    return own;
}

QString Holder::obstacleTo(const Allocation &allocation) const
{
    using Part = network::NodeStatus::Part;
    const control::WorkloadSettings &node = m_context.agent.workloads;
    if (node.nodeIp.startsWith(u"127.")) // it shares the machine's network with other nodes
        return "the node has a loopback address";
    if (m_isStopping)
        return "the agent is stopping";
    if (QString apart = m_siteObstacles.value(allocation.pool); !apart.isEmpty())
        return apart;
    // The voters refuse to renew it, so release it before the votes expire.
    if (m_held.contains(allocation.address) && isVacating(m_context, m_context.agent.machineId) &&
        m_claimant.isRefused(allocation.address))
        return "the node is drained";
    if (allocation.port != 0 && !m_openPorts.contains(allocation.port))
        return QStringLiteral("port %1 accepts no connections").arg(allocation.port);
    if (!allocation.isService())
        return {};
    const network::NodeStatus &status = *m_context.kubernetes.networkStatus;
    for (const QString &problem :
         {node.unavailable, status.problem(Part::PodNetwork), status.problem(Part::Services)}) {
        if (!problem.isEmpty())
            return problem;
    }
    return {};
}

/// Repeats the action while this node is a candidate, and until it has released its addresses.
operations::Controller::Spec Holder::specFor(const QString &name, Task<> (Holder::*action)())
{
    return {
        .name = "address " + name,
        .scope = operations::Scope::EveryNode,
        .needsQuorum = false,
        .step = [this, action](operations::Step &step) {
            if (!m_isActive && candidacies().isEmpty())
                return;
            step.act({}, (this->*action)(), operations::Step::kForever);
            step.repeatIn(kCheckIntervalMs);
        }};
}

void Holder::checkSites()
{
    const MeshMembers members = kube::nodes::meshMembers(m_context.agent.store);
    m_siteObstacles.clear();
    for (const auto &[name, pool] : m_table.pools.asKeyValueRange())
        m_siteObstacles.insert(name, siteObstacle(pool, members, m_context.agent.machineId));
}

void Holder::noteTableChange()
{
    checkSites();
    m_ports.wake();
    m_kernel.wake();
}

Task<> Holder::probePorts()
{
    checkSites();
    QSet<int> open;
    const QList<Allocation> own = candidacies();
    for (const Allocation &each : own) {
        if (each.port == 0)
            continue;
        auto probe = withTimeout(connectLocally(quint16(each.port)), kPortTimeout);
        const auto connected = co_await probe;
        if (connected)
            open.insert(each.port);
    }
    if (std::exchange(m_openPorts, open) != open)
        m_kernel.wake();
    co_return {};
}

Task<> Holder::sync()
{
    m_isActive = true;
    if (m_keeping &&
        (m_keeping->addresses.isEmpty() || nowMs() >= m_keeping->requestedMs + kKeepMs))
        m_keeping.reset();
    const Keeping keeping = m_keeping && m_keeping->isReserved ? *m_keeping : Keeping();
    bool keepsAll = keeping.isReserved;
    Obstacles obstacles;
    Interfaces::Placements placements;
    const QList<Allocation> own = candidacies();
    for (const Allocation &each : own) {
        if (const QString obstacle = obstacleTo(each); !obstacle.isEmpty())
            obstacles.insert(each.address, obstacle);
        else
            placements.insert(
                each.address, {m_table.pools.value(each.pool).settings.device,
                               m_claimant.renewableUntilMs(each.address)});
    }
    for (const QString &address : keeping.addresses) {
        if (placements.contains(address))
            placements[address].keepableUntilMs = keeping.requestedMs + kKeepWindowMs;
        keepsAll = keepsAll && nowMs() < placements.value(address).renewableUntilMs;
    }
    auto syncing = inWorker(m_worker, &Interfaces::sync, &m_interfaces, placements);
    const auto found = co_await syncing;
    if (!found) // what may be left in the kernel must expire before it is released
        co_await sleepFor(std::chrono::milliseconds(kVoteMs));
    QSet<QString> wanted;
    for (const QString &address : placements.keys()) {
        if (found && !found->contains(address))
            wanted.insert(address);
        else
            obstacles.insert(address, found ? found->value(address) : found.error().text());
    }
    m_obstacles = obstacles;
    if (m_keeping && m_keeping->requestedMs == keeping.requestedMs) {
        m_keeping->isInKernel |= keepsAll && m_interfaces.hasKept();
        if (std::ranges::any_of(
                keeping.addresses, [&](const auto &each) { return !wanted.contains(each); }))
            m_keeping->addresses.clear(); // so that another node can take that one
    }
    m_claimant.setKeeps(m_keeping || m_interfaces.hasKept());
    m_claimant.setWanted(wanted);
    reportHeld();
    m_isActive = !own.isEmpty();
    if (m_isActive)
        scheduleRequest();
    else
        requestVotes(); // releases them
    co_return {};
}

void Holder::reportHeld()
{
    QSet<QString> held;
    for (const Allocation &each : m_table.allocations) {
        if (nowMs() >= m_claimant.renewableUntilMs(each.address) + kMaxKernelLingerMs)
            continue;
        held.insert(each.address);
        if (!m_held.contains(each.address)) {
            m_context.agent.events.record(
                {.severity = ClusterEvent::Severity::Info,
                 .kind = "address.moved",
                 .subject = each.owner,
                 .message = each.address + " is now on " + m_context.agent.nodeName});
        }
    }
    m_held = held;
}

void Holder::requestVotes()
{
    api::AddressLease request = m_claimant.takeRequest(nowMs());
    request.obstacles = m_obstacles;
    const control::FeatureContext &agent = m_context.agent;
    const QCborMap params = api::toMap(request);
    // A stopping agent stays until the voters have the request that releases its addresses.
    const auto delay = m_held.isEmpty() ? std::exchange(m_stopDelay, {}) : nullptr;
    for (const control::Member &member : agent.membership.members()) {
        if (member.worker || member.nodeId == agent.machineId)
            continue;
        agent.links.call(
            member.nodeId, api::kAddressLease.name, params, int(kVoteMs),
            [self = QPointer<Holder>(this), voter = member.nodeId, delay,
             sequence = request.sequence](const Result<QCborMap> &reply) {
                if (self && reply)
                    self->noteReply(voter, sequence, api::fromCbor<api::AddressLeaseReply>(*reply));
            });
    }
    noteReply(agent.machineId, request.sequence, m_voteHere(request));
}

/// A failure counts as a missing vote. The voters report an address that has no holder.
void Holder::noteReply(
    const QString &voter, qint64 sequence, const Result<api::AddressLeaseReply> &reply)
{
    const bool isExtended = reply && m_claimant.noteReply(voter, sequence, *reply, nowMs());
    if (isExtended || (!m_held.isEmpty() && isVacating(m_context, m_context.agent.machineId)))
        m_kernel.wake();
    scheduleRequest();
}

void Holder::scheduleRequest()
{
    if (m_isActive)
        m_requestTimer.start(int(std::max<qint64>(0, m_claimant.nextRequestMs() - nowMs())));
}

} // namespace qd::addresses
