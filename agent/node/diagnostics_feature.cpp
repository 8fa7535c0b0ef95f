// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/diagnostics_feature.h"

#include "agent/cluster/control/interfaces.h"
#include "agent/network/overlay/engine/subnet.h"
#include "agent/node/diagnostics/service.h"
#include "agent/node/external_node.h"
#include "agent/node/firewall/host.h"

namespace qd::node {
namespace {

/// The API's Service has the first address of the Service range, and DNS the tenth.
constexpr network::Ipv4 kDnsAfterApiService = 9;

QList<api::NodeListener>
listenersOf(const control::Member &self, const Config &config, const QString &nodeIp)
{
    QList<api::NodeListener> listeners{{"control", self.address, self.controlPort}};
    if (self.worker)
        return listeners;
    if (!usesExternalEtcd(config)) {
        const Endpoint peer =
            config.etcd.advertisePeer.value(0, {QString(), self.address, config.peerPort});
        listeners.append({"raft", peer.host, peer.port});
    }
    if (config.kubePort != 0)
        listeners.append({"kubernetes", nodeIp, config.kubePort});
    return listeners;
}

} // namespace

control::Feature startDiagnostics(
    const control::FeatureContext &context, const CoreServices &core,
    nativeruntime::NativeRuntime &runtime, const kube::Cache &cache)
{
    const auto describe = [&membership = context.membership, &config = core.config, &cache,
                           self = context.machineId, nodeIp = context.workloads.nodeIp] {
        api::NodeInspection node;
        for (const control::Member &member : membership.members()) {
            if (member.nodeId == self)
                node.listeners = listenersOf(member, config, nodeIp);
        }
        const auto service = cache.state().find({kube::Kind::Service, "default", "kubernetes"});
        if (service)
            node.serviceAddress = kube::stringAt(service->json, "spec.clusterIP");
        if (const auto address = network::parseIpv4(node.serviceAddress))
            node.dnsAddress = network::formatIpv4(*address + kDnsAfterApiService);
        return node;
    };
    const auto advise = std::bind_front(firewall::missingCommands, core.config, context.isWorker);
    return diagnostics::start(context, runtime.services(), describe, advise);
}

} // namespace qd::node
