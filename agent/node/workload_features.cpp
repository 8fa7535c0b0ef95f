// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workload_features.h"

#include "agent/cluster/config/external_etcd.h"
#include "agent/containers/docker/engine.h"
#include "agent/containers/images/image_service.h"
#include "agent/containers/native/bridge_firewall.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/native_runtime.h"
#include "agent/containers/rkt/rkt_runtime.h"
#include "agent/containers/service/machines.h"
#include "agent/containers/service/service.h"
#include "agent/containers/tracing/service.h"
#include "agent/host/trash/node_trash.h"
#include "agent/network/mesh/service.h"
#include "agent/network/overlay/driver/docker_restart.h"
#include "agent/network/overlay/service.h"
#include "agent/node/kube_features.h"
#include "agent/node/metrics/service.h"
#include "agent/node/removal.h"

#include <QFile>
#include <QUrl>
#include <unistd.h>

namespace qd::node {
namespace {

QString whyNoContainers(const Config &config)
{
    if (!config.containers)
        return QStringLiteral(
            "Containers are off on this node (--containers off). In a local cluster they need "
            "nodes with their own network: start it with ./qd run as root, or as a user who may "
            "use sudo.");
    if (geteuid() != 0)
        return QStringLiteral("Containers need an agent that runs as root.");
    return {};
}

/// What must work while the overlay's tunnel does not: SSH, and all that leads to the store. Other
/// nodes have the default ports, or most likely the same as this one.
QList<quint16> directPortsOf(const Config &config)
{
    constexpr quint16 ssh = 22;
    const Config usual;
    QList<quint16> ports{
        ssh,
        usual.controlPort,
        usual.peerPort,
        usual.kubePort,
        config.controlPort,
        config.peerPort,
        config.kubePort};
    // The agent has not come this far if it uses an external etcd and cannot read the file.
    const auto stored =
        loadExternalEtcd(config.paths.externalEtcd()).value_or(ExternalEtcdOptions());
    const QString endpoints = overridden(stored, config.externalEtcd).value("endpoints");
    for (const QString &url : endpoints.split(u',', Qt::SkipEmptyParts))
        ports << quint16(QUrl(url.trimmed()).port(usual.etcdPort));
    return ports;
}

/// Each member may use those above it.
struct Workloads : QObject {
    network::NodeStatus networkStatus;
    std::unique_ptr<network::FirewallKeeper> firewall;
    control::Feature mesh;
    control::Feature network;

    std::unique_ptr<docker::Engine> docker;

    std::unique_ptr<appc::RktRuntime> rkt;

    std::unique_ptr<images::ImageService> images;

    std::unique_ptr<nativeruntime::NativeRuntime> native;

    control::Feature containers;

    std::unique_ptr<containers::Machines> machines;

    control::Feature tracing;

    std::unique_ptr<metrics::Service> metrics;

    control::Feature kubernetes;
};

/// Docker's and the native runtime's containers, with those of Kubernetes pods.
QList<Container> containersExceptRkt(const Workloads &all)
{
    QList<Container> rows = all.docker->runtime().containers() + all.native->containers();
    for (const QString &uid : all.native->podUids()) {
        for (const nativeruntime::Instance *instance : all.native->podContainers(uid))
            rows.append(instance->container());
    }
    return rows;
}

Task<> pruneImages(images::ImageService *images, quint64 /*device*/)
{
    QD_CO_TRY(co_await images->pruneUnused());
    co_return {};
}

void startNodeTools(const control::FeatureContext &context, const Config &config, Workloads &all)
{
    all.tracing = tracing::start(
        context, [&all] { return containersExceptRkt(all) + all.rkt->containers(); });
    if (!config.registersMachines)
        return;
    all.machines = std::make_unique<containers::Machines>(
        [&all] { return containersExceptRkt(all) + all.rkt->machines(); });
    const auto follow = [&all](const auto *runtime, auto signal) {
        QObject::connect(
            runtime, signal, all.machines.get(), &containers::Machines::refresh,
            Qt::QueuedConnection);
    };
    follow(&all.docker->runtime(), &containers::Runtime::changed);
    follow(all.rkt.get(), &containers::Runtime::changed);
    follow(all.native.get(), &containers::Runtime::changed);
    follow(all.native.get(), &nativeruntime::NativeRuntime::podChanged);
}

} // namespace

control::WorkloadSettings workloadSettings(const Config &config, const QString &address)
{
    return {
        config.paths.state, config.paths.run, config.nodeIp.isEmpty() ? address : config.nodeIp,
        whyNoContainers(config), config.overlay};
}

control::Feature startWorkloads(const control::FeatureContext &context, const CoreServices &core)
{
    auto all = std::make_unique<Workloads>();
    std::vector<containers::Runtime *> runtimes;

    NodePaths paths;
    paths.state = context.workloads.stateDirectory;
    all->firewall = std::make_unique<network::FirewallKeeper>(all->networkStatus, context.events);
    const auto wasRemoved = [paths] { return isRemovedNode(paths); };
    all->mesh = mesh::start(
        context, {core.config, all->networkStatus, *all->firewall, core.restart, wasRemoved});
    all->network = network::start(
        context, all->networkStatus, *all->firewall, wasRemoved, directPortsOf(core.config));

    all->docker = std::make_unique<docker::Engine>(context);
    runtimes.push_back(&all->docker->runtime());

    const bool managesDocker = !QFile::exists(paths.state + network::kUnmanagedDockerFile);
    all->images = std::make_unique<images::ImageService>(
        context, managesDocker ? &all->docker->images() : nullptr);

    all->native = std::make_unique<nativeruntime::NativeRuntime>(context, *all->images);
    runtimes.push_back(all->native.get());
    all->native->trash().room().addSpare(
        {std::bind_front(&images::ImageService::unusedBytes, all->images.get()),
         std::bind_front(pruneImages, all->images.get())});
    if (const nativeruntime::Services *native = all->native->services())
        all->firewall->add("containers", [layout = native->layout] {
            return nativeruntime::repairFirewall(layout);
        });

    all->rkt = std::make_unique<appc::RktRuntime>(context);
    all->images->addRktImages(*all->rkt);
    runtimes.push_back(all->rkt.get());

    all->containers = std::make_unique<containers::Service>(context, runtimes);

    startNodeTools(context, core.config, *all);

    all->metrics = std::make_unique<metrics::Service>(context, runtimes);

    all->kubernetes = startKubernetes(
        context, core, *all->native, *all->images, *all->metrics, all->docker->runtime(),
        all->networkStatus, *all->firewall);

    return all;
}

} // namespace qd::node
