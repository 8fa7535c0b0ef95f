// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/exposure/service.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/core/published_ports.h"
#include "agent/kube/proxy/published_ports.h"
#include "agent/node/exposure/machine.h"
#include "shared/async/async.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/mesh.h"

namespace qd::exposure {
namespace {

constexpr int kNodeDeadlineMs = 8'000;

QMap<QString, QString> ownPorts(const node::Config &config)
{
    const auto tcp = [](int port) -> QString { return QString::number(port) + "/tcp"; };
    const auto udp = [](int port) -> QString { return QString::number(port) + "/udp"; };
    const QString dns = "Cluster DNS; answers only this node and its pods";
    return {
        {tcp(config.controlPort), "Control protocol; needs a certificate or a token"},
        {tcp(config.kubePort), "Kubernetes API; needs a certificate or a token"},
        {tcp(config.peerPort), "Raft; needs a node's certificate"},
        {tcp(config.peerOldPort), "Raft's legacy port; peer-old-port = 0 closes it"},
        {tcp(config.etcdPort), "etcd API"},
        {tcp(config.etcdOldPort), "etcd API"},
        {tcp(config.fleetPort), "fleet API"},
        {tcp(10'250), "Kubelet; needs a certificate or a token"},
        {tcp(kube::proxy::kDnsListenPort), dns},
        {udp(kube::proxy::kDnsListenPort), dns},
        {udp(7443), "The search for nodes with new addresses"},
        {udp(8285), "Overlay network"},
        {udp(8472), "Overlay network (vxlan)"},
        {udp(api::kMeshPort), "Mesh; needs a node's key"},
        {udp(api::kMeshReportPort), "The mesh's search for nodes on the LAN"}};
}

QList<Listener> serviceListeners(const operations::Context &context)
{
    namespace proxy = kube::proxy;
    const kube::State &state = context.view.state();
    const bool isExcluded =
        kube::publishesNoPorts(state.find({kube::Kind::Node, {}, context.kubernetes.nodeName}));
    const QString cededFile = context.agent.workloads.stateDirectory + proxy::kCededPortsFile;
    const QStringList ceded = QString::fromLatin1(readOrEmpty(cededFile)).toLower().split(u'\n');
    proxy::ServiceTracker tracker;
    tracker.noteAll(state);
    QList<Listener> listeners;
    for (const proxy::Service &service : tracker.takeChanges(state)) {
        for (const proxy::ServicePort &port : service.ports) {
            const QString protocol = port.protocol == proxy::Protocol::Tcp ? "tcp" : "udp";
            const bool isServing = !proxy::usableBackends(port, std::nullopt).empty();
            const QString reason = "Service " + service.key.ns + u'/' + service.key.name +
                                   (isServing ? "" : ", once it has a ready pod");
            const auto add = [&](int number, const QHostAddress &address, Listener::Path path) {
                if (number != 0 && !port.isClosed)
                    listeners.append({protocol, number, address, reason, path, service.allowed});
            };
            for (const network::Ipv4 address : service.externalIps)
                add(port.port, QHostAddress(address), Listener::Path::ToPod);
            add(port.nodePort, QHostAddress::AnyIPv4, Listener::Path::ToPod);
            if (isExcluded || ceded.contains(QString("%1/%2").arg(port.published).arg(protocol)))
                continue;
            add(port.published, QHostAddress::AnyIPv4, Listener::Path::ToPod);
            add(port.published, QHostAddress::AnyIPv6, Listener::Path::Input);
        }
    }
    return listeners;
}

class Exposure final : public operations::Feature {
public:
    explicit Exposure(const operations::Context &context)
        : m_context(context)
    {
        m_worker.setMaxThreadCount(1);
        rpc::Methods &methods = context.agent.methods;
        rpc::serveTask(methods, api::kOpenPorts, this, &Exposure::listAll, &m_tasks);
        rpc::serveTask(methods, api::kNodeOpenPorts, this, &Exposure::listOwn, &m_tasks);
    }

private:
    Task<api::OpenPorts> listOwn()
    {
        Known known{.ownPorts = ownPorts(m_context.config)};
        if (m_context.agent.workloads.unavailable.isEmpty())
            known.services = serviceListeners(m_context);
        for (const auto &[key, pod] : m_context.view.state().all(kube::Kind::Pod)) {
            if (kube::stringAt(pod->json, "status.phase") == u"Running")
                known.pods[kube::stringAt(pod->json, "status.podIP")] = key.ns + u'/' + key.name;
        }
        return inWorker(m_worker, listOpenPorts, known);
    }

    Task<api::OpenPorts> listAll()
    {
        const control::NodeLookup nodes(m_context.agent);
        QStringList ids;
        for (const control::Member &member : nodes.members())
            ids << member.nodeId;
        auto all = control::callEach(
            nodes, ids, api::kNodeOpenPorts, {}, kNodeDeadlineMs, [this] { return listOwn(); });
        QD_CO_TRY_ASSIGN(results, co_await all);
        api::OpenPorts total;
        for (const auto &[node, reply] : *results) {
            const QString name = nodes.nameOf(node);
            if (!reply) {
                total.warnings << name + " is not listed: " + reply.error().text();
                continue;
            }
            for (api::OpenPort row : reply->items) {
                row.id.prepend(name + u' ');
                row.nodeName = name;
                total.items << row;
            }
            for (const QString &warning : reply->warnings)
                total.warnings << name + ": " + warning;
        }
        co_return total;
    }

    operations::Context m_context;
    QThreadPool m_worker;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return std::make_unique<Exposure>(context);
}

} // namespace qd::exposure
