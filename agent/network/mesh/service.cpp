// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/service.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/cluster/membership/identity.h"
#include "agent/network/mesh/directory.h"
#include "agent/network/mesh/enrollment.h"
#include "agent/network/mesh/firewall.h"
#include "agent/network/mesh/setup.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/trust.h"
#include "shared/net/security/verify.h"

namespace qd::mesh {
namespace {

class MeshService : public QObject {
public:
    MeshService(const control::FeatureContext &context, Agent agent);
    ~MeshService() override;

private:
    void startTunnel(State state);
    void publish();
    Task<api::MeshStatus> status();
    Task<api::MeshTicket> enrollMachine(Member offer);
    Task<api::MeshTicket> enrollWithToken(api::MeshJoin request);
    Task<Member> offer(api::MeshEnable request);
    Task<> startFromTicket(api::MeshTicket ticket);
    Task<> move();

    control::FeatureContext m_context;
    Agent m_agent;
    control::ClusterCollection<MeshLink> m_links;
    // Null without a mesh.
    std::unique_ptr<Tunnel> m_tunnel;
    std::unique_ptr<Firewall> m_firewall;
    std::unique_ptr<Directory> m_directory;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

MeshService::MeshService(const control::FeatureContext &context, Agent agent)
    : m_context(context)
    , m_agent(std::move(agent))
    , m_links(
          context.methods, control::NodeLookup(context), api::kMeshLinks, api::kNodeMeshLinks,
          &MeshLink::id)
{
    rpc::Methods &methods = context.methods;
    rpc::serveTask(methods, api::kMeshStatus, this, &MeshService::status, &m_tasks);
    rpc::serveTask(methods, api::kMeshEnroll, this, &MeshService::enrollMachine, &m_tasks);
    rpc::serveTask(methods, api::kMeshJoin, this, &MeshService::enrollWithToken, &m_tasks);
    rpc::serveTask(methods, api::kNodeMeshOffer, this, &MeshService::offer, &m_tasks);
    rpc::serveTask(methods, api::kNodeMeshStart, this, &MeshService::startFromTicket, &m_tasks);
    rpc::serveTask(methods, api::kNodeMeshMove, this, &MeshService::move, &m_tasks);
    rpc::serve(methods, api::kMeshEnable, [this](const auto &call) {
        enableStep(m_context, call->network).spawn(&m_tasks, call);
    });
    // The agent does not start with an unreadable state.
    if (const auto state = loadState(m_agent.config.paths.state))
        startTunnel(*state);
}

MeshService::~MeshService()
{
    if (!m_tunnel || !m_agent.wasRemoved())
        return;
    m_directory.reset();
    m_tunnel.reset();
    for (const auto &removed : {removeDevice(), m_firewall->removeNow()}) {
        if (!removed)
            qCWarning(lcNode).noquote() << "Cannot remove the mesh:" << removed.error().text();
    }
}

void MeshService::startTunnel(State state)
{
    state.self.outside = m_agent.config.outsideAddresses;
    const Subnet range = networkOf(addressOf(state.self));
    m_tunnel = std::make_unique<Tunnel>(m_agent.config.paths.state, std::move(state));
    m_firewall = std::make_unique<Firewall>(
        m_agent.firewall, range, m_tunnel->tablePlan(),
        std::bind_front(&Tunnel::setEntryConfined, m_tunnel.get()));
    m_directory = std::make_unique<Directory>(m_context, *m_tunnel);
    connect(m_tunnel.get(), &Tunnel::updated, this, &MeshService::publish);
    publish();
}

void MeshService::publish()
{
    QList<MeshLink> links = m_tunnel->links();
    links.removeIf([this](const MeshLink &link) { return m_directory->isPending(link.peer); });
    m_links.assignLocal(links);
    m_firewall->setPlan(m_tunnel->tablePlan());

    const State &state = m_tunnel->state();
    network::MeshRoutes routes{networkOf(addressOf(state.self))};
    for (const Member &peer : state.peers) {
        if (const auto former = network::parseIpv4(peer.formerAddress))
            routes.formerAddresses.insert(*former, addressOf(peer));
    }
    m_agent.status.mesh = routes;

    QStringList problems{m_tunnel->problem(), m_directory->problem()};
    if (!m_agent.config.isOnMesh)
        problems << "It has not moved onto the mesh yet; qdctl mesh enable completes that";
    problems.removeAll(QString());
    m_agent.status.setProblem(network::NodeStatus::Part::Mesh, problems.join(". "));
}

Task<api::MeshStatus> MeshService::status()
{
    if (!m_tunnel)
        co_return api::MeshStatus();
    QD_CO_TRY_ASSIGN(links, co_await m_links.list());
    QList<Member> members = m_tunnel->state().peers + QList<Member>{m_tunnel->state().self};
    std::ranges::sort(members, {}, addressOf);
    co_return api::MeshStatus{members, links->items, links->warnings};
}

Task<api::MeshTicket> MeshService::enrollMachine(Member offer)
{
    if (!m_tunnel)
        co_return fail(code::unsupported, "The cluster has no mesh. Run qdctl mesh enable");
    const Subnet range = networkOf(addressOf(m_tunnel->state().self));
    QD_CO_TRY_ASSIGN(identity, node::loadIdentity(m_agent.config.paths));
    auto ticket = co_await enroll(m_context, range, offer);
    QD_CO_TRY(ticket);
    ticket->clusterId = node::idText(identity->cluster);
    co_return ticket;
}

Task<api::MeshTicket> MeshService::enrollWithToken(api::MeshJoin request)
{
    QD_CO_TRY_ASSIGN(credentials, security::PkiFolder(m_agent.config.paths.pki()).node());
    const QString caId = security::keyId(credentials->authority);
    QD_CO_TRY(co_await checkJoinToken(m_context, request.secret, caId));
    co_return co_await enrollMachine(request.member);
}

Task<Member> MeshService::offer(api::MeshEnable request)
{
    if (m_tunnel)
        co_return m_tunnel->state().self;
    const control::NodeLookup nodes(m_context);
    const QList<control::Member> members = nodes.members();
    const QString address =
        std::ranges::find(members, nodes.self(), &control::Member::nodeId)->address;
    if (QHostAddress(address).isLoopback() || address != m_context.workloads.nodeIp)
        co_return fail(
            code::unsupported, "A node with a loopback address or --node-ip cannot use the mesh");
    if (!request.network.isEmpty())
        QD_CO_TRY(chooseFreeNetwork(request.network));
    node::Config config = m_agent.config;
    config.machineId = nodes.self();
    config.name = nodes.selfName();
    auto making = inWorker(*QThreadPool::globalInstance(), makeOffer, config);
    auto member = co_await making;
    QD_CO_TRY(member);
    member->formerAddress = address;
    co_return member;
}

Task<> MeshService::startFromTicket(api::MeshTicket ticket)
{
    const api::MeshEnable anyRange;
    QD_CO_TRY_ASSIGN(self, co_await offer(anyRange));
    QD_CO_TRY_ASSIGN(state, stateFromTicket(ticket, *self));
    if (!m_tunnel)
        startTunnel(*state);
    QStringList addresses;
    for (const Member &peer : state->peers)
        addresses << peer.address;
    co_return co_await m_tunnel->awaitLinks(addresses, addresses.size());
}

Task<> MeshService::move()
{
    if (!m_tunnel)
        co_return fail(code::conflict, "This node has no tunnel");
    if (m_agent.config.isOnMesh)
        co_return {};
    auto saving = m_tunnel->edit([](State &state) { state.hasMoved = true; });
    QD_CO_TRY(co_await saving);
    co_return m_agent.restart();
}

} // namespace

control::Feature start(const control::FeatureContext &context, Agent agent)
{
    return std::make_unique<MeshService>(context, std::move(agent));
}

} // namespace qd::mesh
