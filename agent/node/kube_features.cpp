// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/kube_features.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/config/outside_addresses.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/containers/native/native_runtime.h"
#include "agent/kube/controllers/autoscaler.h"
#include "agent/kube/controllers/controllers.h"
#include "agent/kube/dns/cluster_dns.h"
#include "agent/kube/docker_view/view.h"
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kubelet/kubelet.h"
#include "agent/kube/nodes/nodes.h"
#include "agent/kube/policy/service.h"
#include "agent/kube/proxy/port_check.h"
#include "agent/kube/proxy/proxy.h"
#include "agent/kube/registry/registry.h"
#include "agent/kube/scheduling/scheduler.h"
#include "agent/kube/server/api_services.h"
#include "agent/kube/server/engine/node_name.h"
#include "agent/kube/server/metrics_client.h"
#include "agent/kube/server/server.h"
#include "agent/kube/streams/pod_router.h"
#include "agent/network/mesh/state.h"
#include "agent/network/overlay/cluster_settings.h"
#include "agent/node/diagnostics_feature.h"
#include "agent/node/health/start.h"
#include "agent/node/heap.h"
#include "agent/node/http_access.h"
#include "agent/node/kube_tokens.h"
#include "agent/node/kubelet_access.h"
#include "agent/node/metrics/service.h"
#include "agent/node/registered_features.h"
#include "agent/node/workers/remote_store.h"
#include "agent/operations/automations/webhook.h"
#include "agent/operations/core/context.h"
#include "agent/operations/core/feature.h"
#include "agent/operations/core/leader.h"
#include "agent/operations/deployments/service.h"
#include "agent/operations/trash/engine/records.h"
#include "agent/store/etcd_api/service.h"
#include "shared/base/log.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/labels.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

namespace qd::node {
namespace {

/// The copy that a restore drill deletes is not worth a place in the trash.
std::optional<store::WriteRequest> recordUnlessDrill(
    const kube::State &state, const kube::Object &current, const QJsonObject &next, qint64 nowMs)
{
    if (kube::drill::owns(current.key.ns, current.key.name))
        return std::nullopt;
    return trash::recordDeletion(state, current, next, nowMs);
}

/// Each member may use those above it.
struct Kubernetes : QObject {
    Kubernetes(const control::FeatureContext &agent, const QString &nodeName)
        : cache(agent.store)
        , api(kube::registry::start(
              agent.store, cache, agent.clock,
              [&store = agent.store, directory = agent.workloads.stateDirectory] {
                  return network::storeInitialServiceRange(store, directory);
              },
              agent.isWorker ? nullptr : recordUnlessDrill,
              std::bind_front(
                  kube::proxy::checkNewPorts, control::NodeLookup(agent), std::cref(cache))))
        , events(
              cache, *api, agent.clock, nodeName,
              std::bind_front(&control::EventSink::record, &agent.events))
        , context{
              cache, *api, events, agent.clock, nodeName, agent.machineId, agent.workloads.nodeIp}
    {
    }

    kube::Cache cache;
    kube::NodeView view{cache};
    std::unique_ptr<kube::Api> api;
    kube::EventRecorder events;
    kube::Context context;
    std::unique_ptr<kube::Leadership> leadership;
    control::Feature diagnostics;
    control::Feature nodes;
    control::Feature scheduler;
    std::unique_ptr<kube::controllers::Controllers> controllers;
    control::Feature policy;
    std::unique_ptr<kube::kubelet::NodePods> kubelet;
    std::unique_ptr<kube::streams::PodReader> streams;
    std::optional<kube::dockerview::View> dockerView;
    control::Feature autoscaler;
    control::Feature proxy;
    control::Feature dns;
    std::optional<kube::stats::NodePages> pages;
    std::unique_ptr<kube::server::Server> server;
    std::optional<kube::stats::KubeletPort> kubeletPort;
    operations::Features operations;
    control::Feature health;
    SingleShotTimer heapTrim{[] {
        kube::Document::dropRecentTrees();
        returnFreeMemory();
        letGoOfStartPages();
    }};
};

QString addressBeforeMesh(const Config &config)
{
    const auto state = mesh::loadState(config.paths.state); // the mesh reports a damaged one
    return state ? state->firstAddress.value_or(state->self.formerAddress) : QString();
}

QString deriveNodeName(const control::FeatureContext &agent)
{
    QStringList others;
    for (const control::Member &member : agent.membership.members()) {
        if (member.nodeId != agent.machineId)
            others.append(member.name);
    }
    return kube::server::nodeNameOf(agent.nodeName, agent.machineId, others);
}

/// Once pods are in use, the name must not change when a member of the same name comes or goes.
void saveNodeNameWhenActive(kube::Cache &cache, const QString &path, const QString &name)
{
    auto *const pending = new QObject(&cache);
    QObject::connect(&cache, &kube::Cache::changed, pending, [&cache, pending, path, name] {
        if (!cache.isActive())
            return;
        cache.disconnect(pending);
        if (const auto saved = replaceFile(path, name.toLatin1() + '\n'); !saved)
            qCWarning(lcNode).noquote() << saved.error().text();
    });
}

void publishRootCa(access::Service &access, kube::controllers::Controllers &controllers)
{
    const auto publish = [&access, &controllers] {
        if (const Result<security::Authority> &authority = access.installedCa())
            controllers.setRootCa(QString::fromLatin1(authority->certificatePem()));
    };
    QObject::connect(&access, &access::Service::caInstalled, &controllers, publish);
    publish();
}

/// Writing a definition or starting a pod takes many times its size, which would stay with the
/// process.
void trimHeapAfterBursts(kube::Cache &cache, QTimer &timer)
{
    // A burst that never ends postpones the trim by no more than a minute.
    auto postpone = [&timer, latest = QDeadlineTimer()](const kube::Change &change) mutable {
        if (change.kind() != kube::kinds::kDefinition && change.kind() != kube::Kind::Pod)
            return;
        if (!timer.isActive())
            latest.setRemainingTime(std::chrono::minutes(1));
        if (!latest.hasExpired())
            timer.start(std::chrono::seconds(5));
    };
    QObject::connect(&cache, &kube::Cache::changed, &timer, postpone);
}

kube::controllers::ReadMetrics
metricsReaderOf(const kube::Context &context, const CoreServices &core)
{
    return [state = &context.state(),
            access = core.access](kube::ObjectPtr service, QByteArray target) {
        return kube::server::readMetricsApi(
            state, access ? access->installedCa() : fail(code::notFound, "this node has no CA"),
            std::move(service), std::move(target));
    };
}

/// The kubelet starts first, but its sockets receive nothing until the event loop runs.
kube::kubelet::DockerHandler dockerHandlerOf(Kubernetes &all)
{
    return
        [&all](const kube::Key &pod, const QString &uid, const auto &request, const auto &answer) {
            all.dockerView->serve({pod, uid}, request, answer);
        };
}

void startDockerView(
    Kubernetes &all, const control::FeatureContext &agent, images::ImageService &images)
{
    kube::dockerview::View::VoterLink voter;
    if (const auto *store = dynamic_cast<const workers::RemoteStore *>(&agent.store))
        voter = [store] { return store->connection(); };
    all.dockerView.emplace(all.context, agent, *all.streams, images, voter);
}

void startApiServer(Kubernetes &all, const control::FeatureContext &agent, const CoreServices &core)
{
    const Config &config = core.config;
    if (all.controllers)
        publishRootCa(*core.access, *all.controllers);
    const kube::server::Server::Setup setup{
        core.address,
        config.kubePort,
        config.kubeInsecurePort,
        accessPolicy(config),
        {core.access->gate(), [access = core.access] { return access->installedCa(); }},
        core.audit,
        [&fleet = core.fleet] { return fleet.state().lease().has_value(); },
        std::bind_front(&kube::stats::NodePages::get, &*all.pages),
        [access = core.access] { return access->credentials(); },
        config.outsideAddresses,
        listensOnAllAddresses(config, core.address)};
    all.server =
        std::make_unique<kube::server::Server>(all.context, agent, setup, all.streams.get());
    all.server->isWebhook = [&all](QByteArrayView path) {
        return automations::findWebhook(all.context.state(), path) != nullptr;
    };
    all.server->serveWebhook =
        std::bind_front(automations::serveWebhook, std::ref(agent.store), all.context);
    QObject::connect(
        core.access, &access::Service::rulesChanged, all.server.get(),
        &kube::server::Server::recheck);
}

/// The API server's work on the leader. Both parts issue credentials that depend on the CA.
operations::FeaturePtr startApiControllers(
    const operations::Context &context, kube::server::Authenticator &authenticator,
    access::Service &access)
{
    constexpr qint64 kAvailabilityPeriodMs = 5'000;
    const kube::Context kubernetes = context.kubernetes;
    auto feature = std::make_unique<operations::Feature>();
    const auto add = [&](operations::Controller::Spec spec) {
        spec.scope = operations::Scope::LeaderWithPods;
        spec.needsQuorum = false; // they delete nothing, and most steps write nothing
        auto *const controller = new operations::Controller(context.runtime, std::move(spec));
        controller->setParent(feature.get());
        QObject::connect(
            &access, &access::Service::caInstalled, controller, &operations::Controller::wake);
    };
    add(
        {.name = "API services",
         .isRelevant =
             std::bind_front(kube::server::concernsApiServices, std::cref(kubernetes.state())),
         .step = [kubernetes, &authenticator](operations::Step &step) {
             step.act({}, kube::server::checkApiServices(kubernetes, authenticator.authority()));
             if (!kubernetes.state().all(kube::kinds::kApiService).empty())
                 step.repeatIn(kAvailabilityPeriodMs);
         }});
    add(
        {.name = "token Secrets",
         .isRelevant = kube::server::concernsTokenSecrets,
         .reportsFailures = false, // one user's immutable Secret is no fault of the cluster
         .step = [kubernetes, &authenticator](operations::Step &step) {
             step.act({}, kube::server::fillTokenSecrets(kubernetes, &authenticator.tokens()));
         }});
    return feature;
}

void startOperations(
    Kubernetes &all, const control::FeatureContext &agent, const CoreServices &core,
    images::ImageService &images, const metrics::Service &metrics, trash::NodeTrash &trash)
{
    auto runtime = std::make_unique<operations::Runtime>(all.cache, agent.clock);
    operations::followLeader(*runtime, core.fleet.engine(), *all.leadership);
    operations::Context context{agent,          all.context,       core.config,       core.fleet,
                                &images,        all.kubelet.get(), all.streams.get(), core.access,
                                all.operations, core.saveStore,    all.view,          *all.kubelet,
                                trash,          *runtime};
    all.operations.add(std::move(runtime));
    context.figures = {
        std::bind_front(&etcd::Service::metricsPage, &core.etcd),
        std::bind_front(&metrics::Service::usage, &metrics),
        std::bind_front(&metrics::Service::archiveError, &metrics)};
    for (const FeatureStarter &starter : registeredFeatures()) {
        if (const auto *start = std::get_if<OperationsStarter>(&starter))
            all.operations.add((*start)(context));
    }
    if (all.server)
        all.operations.add(startApiControllers(context, all.server->authenticator(), *core.access));
    all.operations.add(deployments::start(
        context, all.server ? &all.server->authenticator() : nullptr,
        all.server ? &all.server->deployments : nullptr, core.audit));
}

} // namespace

control::Feature startKubernetes(
    const control::FeatureContext &agent, const CoreServices &core,
    nativeruntime::NativeRuntime &runtime, images::ImageService &images, metrics::Service &metrics,
    containers::Runtime &docker, network::NodeStatus &networkStatus,
    network::FirewallKeeper &firewall)
{
    const Config &config = core.config;
    const QString namePath = config.paths.state + "/kube_node_name";
    const QString saved =
        QString::fromLatin1(readFileBytes(namePath, kMaxConfigFileBytes).value_or("")).trimmed();
    const bool isSaved = kube::isDnsSubdomain(saved);
    auto all = std::make_unique<Kubernetes>(agent, isSaved ? saved : deriveNodeName(agent));
    all->context.networkStatus = &networkStatus;
    all->context.hostFirewall = &firewall;
    const kube::Context &context = all->context;
    if (!isSaved)
        saveNodeNameWhenActive(all->cache, namePath, context.nodeName);

    auto policy = policy::start(
        context, agent, all->view, {{&docker, &runtime}, accessPolicy(config), core.audit});
    all->policy = std::move(policy.feature);
    all->context.firewall = policy.firewall;

    all->diagnostics = startDiagnostics(agent, core, runtime, all->cache);
    all->leadership = kube::nodes::startLeadership(context, core.fleet);
    const auto devices = std::make_shared<kube::nodes::DeviceSupply>();
    all->nodes = kube::nodes::start(
        context, agent, *all->leadership, core.fleet, agent.isWorker ? 0 : config.kubePort,
        devices);
    if (!agent.isWorker) {
        all->scheduler = kube::scheduling::start(context, *all->leadership, core.fleet);
        all->controllers = kube::controllers::start(context, *all->leadership);
    }
    all->kubelet = kube::kubelet::start(
        context, agent, runtime, images, core.fleet,
        {config.podManifestPath, config.evictionHard, devices, dockerHandlerOf(*all)},
        startPodTokens(context, agent, core.access));
    if (all->kubelet)
        all->streams = kube::streams::start(context, agent, *all->kubelet);
    startDockerView(*all, agent, images);
    if (all->streams && !agent.isWorker)
        all->autoscaler = kube::controllers::startAutoscaler(
            context, *all->leadership, *all->streams, metricsReaderOf(context, core));
    all->proxy = kube::proxy::start(context, agent, all->view, addressBeforeMesh(config));
    all->dns = kube::dns::start(context, agent, all->view, core.fleet);
    metrics.followPods(context);
    trimHeapAfterBursts(all->cache, all->heapTrim);
    all->pages.emplace(context, agent, runtime, *all->kubelet);
    if (core.access)
        startApiServer(*all, agent, core);
    const auto voter = startKubeletAccess(
        context, agent, all->server ? &all->server->authenticator() : nullptr, all->server.get());
    if (config.kubePort != 0)
        all->kubeletPort.emplace(context, *all->pages, voter);
    startOperations(*all, agent, core, images, metrics, runtime.trash());
    all->health = health::start(
        {agent, context, all->kubelet.get(), all->operations, core.fleet, {&docker, &runtime}},
        core.etcd);
    return all;
}

} // namespace qd::node
