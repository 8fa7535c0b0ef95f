// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/service.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/kube/policy/engine/check.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/registry.h"

namespace qd::policy {
namespace {

class PolicyService : public QObject {
public:
    PolicyService(
        const kube::Context &context, const control::FeatureContext &agent,
        const kube::NodeView &view, CalicoSetup calico)
        : m_context(context)
        , m_store(agent.store)
        , m_nodes(agent)
        , m_rows(
              agent.methods, m_nodes, api::kPolicyEndpoints, api::kNodePolicyEndpoints,
              &PolicyEndpoint::id)
        , m_sources(agent.store, context.cache, view)
        , m_enforcer(
              agent, m_sources, *context.hostFirewall, *context.networkStatus, context.nodeName,
              [this](const QList<PolicyEndpoint> &rows) { m_rows.assignLocal(rows); })
        , m_calico(agent, m_enforcer, context.nodeName, std::move(calico))
    {
        m_rows.serveListing(agent.methods, api::kNetworkPolicyList);
        rpc::serveTask(agent.methods, api::kNetworkCheck, this, &PolicyService::answer, this);
    }

    Enforcer &enforcer() { return m_enforcer; }

private:
    /// Under the names that pods and Calico's keys use.
    QList<NodeAddresses> nodeAddresses(const network::Registry &overlay) const
    {
        QMap<QString, QString> names;
        for (const auto &[key, node] : m_context.state().all(kube::Kind::Node))
            names.insert(kube::stringAt(node->json, "status.nodeInfo.machineID"), key.name);
        QList<NodeAddresses> nodes;
        for (const control::Member &member : m_nodes.members()) {
            NodeAddresses &node = nodes.emplace_back();
            node.name = names.value(member.nodeId, member.name);
            node.address = network::parseIpv4(member.address).value_or(0);
            const auto lease = overlay.leaseOf(member.nodeId);
            if (lease) {
                const Ipv4 first = lease->subnet.address;
                node.others = {
                    node.address, first, first + 1, Ipv4(first + lease->subnet.size() / 2 + 1)};
                node.address = lease->holder.publicIp;
            }
            if (const Ipv4 address = m_sources.calico().hosts.value(node.name).address)
                node.address = address;
            const bool isTunnelled = lease && lease->holder.backend != u"host-gw";
            node.overlaySource = isTunnelled ? lease->subnet.address : node.address;
        }
        return nodes;
    }

    Task<api::NetworkVerdict> answer(api::NetworkCheck request)
    {
        const auto overlay = std::make_unique<network::Registry>(
            m_store, m_context.clock, network::kDefaultPrefix, [] {});
        const auto loaded = co_await overlay->load(true);
        if (!loaded || !m_sources.isCurrent())
            co_return fail(code::noLeader, "Cannot read the current network policy from the store");
        auto verdict = check(
            m_enforcer.inputs(), nodeAddresses(*overlay), request,
            m_context.state().serviceRange());
        QD_CO_TRY(verdict);
        QD_CO_TRY_ASSIGN(listing, co_await m_rows.list());
        verdict->warnings += listing->warnings;
        for (const PolicyEndpoint &row : listing->items) {
            const bool isInvolved = row.name == verdict->from || row.name == verdict->to;
            if (row.state == PolicyEndpoint::State::Waiting ||
                (isInvolved && row.state == PolicyEndpoint::State::Failed))
                verdict->warnings.append(row.nodeName + ": " + row.message);
        }
        co_return verdict;
    }

    kube::Context m_context;
    store::StoreClient &m_store;
    control::NodeLookup m_nodes;
    control::ClusterCollection<PolicyEndpoint> m_rows;
    Sources m_sources;
    Enforcer m_enforcer;
    CalicoServer m_calico;
};

} // namespace

Started start(
    const kube::Context &context, const control::FeatureContext &agent, const kube::NodeView &view,
    CalicoSetup calico)
{
    auto service = std::make_unique<PolicyService>(context, agent, view, std::move(calico));
    kube::PodFirewall *const firewall = &service->enforcer();
    return {std::move(service), firewall};
}

} // namespace qd::policy
