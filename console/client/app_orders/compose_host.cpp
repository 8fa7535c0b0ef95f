// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/compose_host.h"

#include "console/client/app_orders/project_origin.h"
#include "console/client/compose/host.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "shared/os/files.h"
#include "shared/os/paths.h"
#include "shared/os/text_file.h"

#include <QDir>

namespace qd::deploy {
namespace {

using kube::stringAt;
namespace sharing = kube::sharing;

/// In all namespaces; empty if the user may not list them.
Task<QList<QJsonObject>> visibleObjects(kubeclient::Client client, kube::Resource type)
{
    auto listing = client.list(type, {});
    const auto listed = co_await listing;
    if (!listed && kube::hasReason(listed.error(), "Forbidden"))
        co_return QList<QJsonObject>();
    QD_CO_TRY(listed);
    co_return listed->items;
}

compose::StoredClaim storedClaimOf(const QJsonObject &claim, const kube::StringMap &nodesByVolume)
{
    compose::StoredClaim stored{
        .ns = stringAt(claim, "metadata.namespace"),
        .name = stringAt(claim, "metadata.name"),
        .project = kube::stringMapAt(claim, "metadata.labels").value(compose::kProjectLabel),
        .volumeName = kube::annotationOf(claim, sharing::kVolumeName),
        .holder = sharing::holderOf(claim),
        .node = nodesByVolume.value(stringAt(claim, "spec.volumeName")),
        .origin = originOf(QList<QJsonObject>(1, claim)),
        .inPlaceNode = kube::annotationOf(claim, kube::composepod::kInPlace),
        .hasFullHostnames = kube::annotationOf(claim, kube::composepod::kFullHostnames) == u"true",
        .isOfCopy = kube::annotationOf(claim, compose::kOfCopy) == u"true"};
    if (const QString paths = kube::annotationOf(claim, sharing::kDirectories); !paths.isEmpty())
        stored.directories = kube::stringMapAt({{"paths", sharing::objectIn(paths)}}, "paths");
    return stored;
}

/// The namespaces that `ns`, which need not exist yet, may share with.
QStringList partnersOf(const QString &ns, const QList<QJsonObject> &namespaces)
{
    QStringList names;
    for (const QJsonObject &each : namespaces) {
        const QString name = stringAt(each, "metadata.name");
        if (sharing::isUnconfined(kube::stringMapAt(each, "metadata.labels")) &&
            !kube::drill::isNamespace(name))
            names += name;
        else if (name == ns)
            return {};
    }
    return names;
}

Task<QList<compose::StoredClaim>>
storedClaims(kubeclient::Client client, QString ns, QStringList partners)
{
    auto claims = co_await visibleObjects(client, claimResource());
    QD_CO_TRY(claims);
    kube::StringMap nodesByVolume;
    if (claims->isEmpty()) {
        auto listing = client.list(claimResource(), {.ns = ns});
        QD_CO_TRY_ASSIGN(own, co_await listing);
        *claims = own->items;
    } else {
        const kube::Resource type{{}, "PersistentVolume", {}, "persistentvolumes"};
        QD_CO_TRY_ASSIGN(volumes, co_await visibleObjects(client, type));
        for (const QJsonObject &volume : std::as_const(*volumes))
            nodesByVolume[stringAt(volume, "metadata.name")] =
                stringAt(volume, "spec.csi.volumeAttributes.node");
    }
    std::ranges::stable_sort(*claims, {}, [](const QJsonObject &claim) {
        return stringAt(claim, "metadata.creationTimestamp");
    });
    QList<compose::StoredClaim> stored;
    for (const QJsonObject &claim : std::as_const(*claims)) {
        const QString home = stringAt(claim, "metadata.namespace");
        if (home == ns ||
            (partners.contains(home) && stringAt(claim, "metadata.deletionTimestamp").isEmpty()))
            stored += storedClaimOf(claim, nodesByVolume);
    }
    co_return stored;
}

/// Version 0.3 has not recorded a claim's directories, but its services' mounts name them.
Task<> findEarlierDirectories(kubeclient::Client client, compose::StoredClaim *claim)
{
    const kubeclient::Query query{claim->ns};
    for (const kube::Kind kind : {kube::Kind::Deployment, kube::Kind::Job}) {
        const auto listed = co_await client.list(kube::resourceOf(kind), query);
        if (!listed && kube::hasReason(listed.error(), "Forbidden"))
            continue;
        QD_CO_TRY(listed);
        for (const QJsonObject &workload : listed->items) {
            kube::StringMap &paths =
                claim->directories ? *claim->directories : claim->directories.emplace();
            const QJsonObject container = containersOf(podOf(workload)).value(0);
            for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
                const QString path = stringAt(mount, "subPath");
                const QString local = compose::localPathOf(claim->origin, path);
                if (stringAt(mount, "name") == claim->name && !QFileInfo(local).isFile())
                    paths[path] = local;
            }
        }
    }
    co_return {};
}

/// Adds what the claims of these other namespaces do not say about their directories.
Task<> findOtherDirectories(kubeclient::Client client, QStringList others, compose::Host *host)
{
    for (compose::StoredClaim &claim : host->claims) {
        if (others.contains(claim.ns) && claim.name == compose::kProjectClaim &&
            !claim.directories && !claim.origin.isEmpty())
            QD_CO_TRY(co_await findEarlierDirectories(client, &claim));
    }
    QD_CO_TRY_ASSIGN(services, co_await visibleObjects(client, resourceOf(kube::Kind::Service)));
    for (const QJsonObject &service : *services) {
        const QString ns = stringAt(service, "metadata.namespace");
        const QString origin = originOf(QList<QJsonObject>(1, service));
        if (!others.contains(ns) || origin.isEmpty())
            continue;
        const QJsonObject paths =
            sharing::objectIn(kube::annotationOf(service, kube::composepod::kUnshared));
        for (const QString &path : paths.keys())
            host->unshared += compose::UnsharedDirectory{
                ns, os::joinPath(origin, "./" + path), paths[path].toBool(),
                path.startsWith(u"..")};
    }
    co_return {};
}

compose::DeployedService deployedServiceOf(const QJsonObject &workload)
{
    using namespace kube::composepod;
    const QJsonObject pod = podOf(workload);
    compose::DeployedService service{kube::stringsAt(optionsOf(pod), kAnonymousVolumes)};
    for (const QJsonObject &mount : kube::objectsAt(containersOf(pod).value(0), "volumeMounts"))
        service.volumes[stringAt(mount, "mountPath")] = stringAt(mount, "name");
    return service;
}

Task<> findWorkloads(kubeclient::Client client, QString ns, compose::Host *host)
{
    const kubeclient::Query query{ns};
    for (const kube::Kind kind : {kube::Kind::Job, kube::Kind::Deployment}) {
        const auto listed = co_await client.list(kube::resourceOf(kind), query);
        if (!listed && kind == kube::Kind::Job && kube::hasReason(listed.error(), "Forbidden"))
            continue;
        QD_CO_TRY(listed);
        for (const QJsonObject &workload : listed->items) {
            const QString name = stringAt(workload, "metadata.name");
            host->services[name] = deployedServiceOf(workload);
            if (kind == kube::Kind::Deployment && kube::dockerview::isForTraefik(workload))
                host->traefikViews +=
                    kube::dockerview::applicationOf(workload).section(u'/', 1) + u'/' + name;
        }
    }
    co_return {};
}

} // namespace

Task<std::shared_ptr<const compose::Host>>
composeHost(kubeclient::Client client, QString ns, bool hasLocalPaths)
{
    using kube::Kind;
    QD_CO_TRY_ASSIGN(namespaces, co_await visibleObjects(client, resourceOf(Kind::Namespace)));
    QStringList partners = partnersOf(ns, *namespaces);
    const auto claims = co_await storedClaims(client, ns, partners);
    if (!claims && kube::hasReason(claims.error(), "Forbidden"))
        co_return std::shared_ptr<const compose::Host>();
    QD_CO_TRY(claims);
    compose::Host host{.claims = *claims, .hasLocalPaths = hasLocalPaths};
    for (const QJsonObject &each : std::as_const(*namespaces)) {
        // Traefik gets no labels from a confined namespace, which has no partners.
        if (stringAt(each, "metadata.name") == u"kube-system" && !partners.isEmpty())
            host.traefik = kube::dockerview::traefiksOf(kube::dockerview::grantsOf(each));
    }
    partners.removeAll(ns);
    if (hasLocalPaths && !partners.isEmpty())
        QD_CO_TRY(co_await findOtherDirectories(client, partners, &host));
    QD_CO_TRY(co_await findWorkloads(client, ns, &host));
    QD_CO_TRY_ASSIGN(nodes, co_await visibleObjects(client, resourceOf(Kind::Node)));
    for (const QJsonObject &node : std::as_const(*nodes))
        host.nodes += compose::HostNode{
            kube::stringMapAt(node, "metadata.labels").value("kubernetes.io/arch"),
            kube::unitsOf(kube::objectAt(node, "status.capacity").value(compose::kGpuResource)),
            kube::stringMapAt(node, "metadata.labels")};
    co_return std::make_shared<const compose::Host>(host);
}

Task<QString> localNodeName(kubeclient::Client client)
{
    QD_CO_TRY_ASSIGN(nodes, co_await visibleObjects(client, resourceOf(kube::Kind::Node)));
    // A clone of a machine may have its ID, and a container has its host's boot.
    const QByteArray machine = readOrEmpty("/etc/machine-id").trimmed();
    for (const QJsonObject &node : *nodes) {
        if (stringAt(node, "status.nodeInfo.machineID").toLatin1() == machine &&
            stringAt(node, "status.nodeInfo.bootID").toLatin1() == QSysInfo::bootUniqueId())
            co_return stringAt(node, "metadata.name");
    }
    co_return QString();
}

} // namespace qd::deploy
