// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/adoption/data_plan.h"

#include "console/client/compose/loader.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/image_volume.h"
#include "shared/protocol/application/workloads.h"

// Every mount of an adopted container is copied, uploaded or used in place, or else it is named in
// a difference. No two volumes are copied to one place.
namespace qd::adoption {
namespace {

using kube::stringAt;

QJsonObject newClaim(const QString &name)
{
    QJsonObject claim{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
    kube::setAt(claim, "metadata.name", name);
    kube::setAt(claim, "spec.accessModes", QJsonArray{"ReadWriteOnce"});
    kube::setAt(claim, "spec.resources.requests.storage", "1Gi");
    return claim;
}

/// Empty if the workload mounts nothing there.
QJsonObject volumeAt(const QJsonObject &workload, const QString &target)
{
    const QJsonObject container = applications::mainContainerOf(workload);
    for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts")) {
        for (const QJsonObject &volume : kube::objectsAt(workload, "spec.template.spec.volumes")) {
            if (stringAt(mount, "mountPath") == target && mount["name"] == volume["name"])
                return volume;
        }
    }
    return {};
}

struct DataPlanner {
    DataPlan plan;
    QMap<QString, QString> holders; ///< of the claims that are links
    QMap<QString, int> replicas;    ///< the containers seen so far, by service
    QStringList usedVolumes;
    QStringList usedNetworks;

    /// The claim that the controllers would give this replica. Its next pod takes it.
    QString addOwnClaim(const QJsonObject &workload, int replica)
    {
        const QJsonObject pod = deploy::podOf(workload);
        QString name = kube::composepod::ownClaimPrefix(pod) + QString::number(replica);
        QJsonObject claim = newClaim(name);
        kube::setAt(claim, "spec.storageClassName", "local-path");
        kube::setAt(claim, "metadata.labels", kube::objectAt(workload, "metadata.labels"));
        for (const QString &key : {deploy::kOwnerAnnotation, deploy::kSourceAnnotation})
            kube::setEntry(claim, "metadata.annotations", key, kube::annotationOf(workload, key));
        if (kube::annotationOf(workload, kube::composepod::kFullHostnames) == u"true")
            kube::setEntry(claim, "metadata.annotations", kube::composepod::kFullHostnames, "true");
        for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
            const QString other = stringAt(volume, "persistentVolumeClaim.claimName");
            if (kube::annotationOf(plan.claims.value(other), "quarterdeck/replicated") == u"true")
                kube::setEntry(claim, "metadata.annotations", "quarterdeck/replicated", "true");
        }
        plan.claims[name] = claim;
        return name;
    }

    void addCopy(const VolumeCopy &copy, const Mount &mount)
    {
        if (!plan.claims.contains(copy.claim)) { // an external volume
            QJsonObject &claim = plan.claims[copy.claim] = newClaim(copy.claim);
            kube::setEntry(claim, "metadata.annotations", kube::sharing::kVolumeName, mount.volume);
        }
        const auto rival = std::ranges::find_if(plan.volumes, [&copy](const VolumeCopy &other) {
            return other.claim == copy.claim && other.path == copy.path;
        });
        if (mount.isTransient)
            plan.differences += copy.label + " would start empty, because its volume has a driver";
        else if (rival == plan.volumes.end())
            plan.volumes += copy;
        else if (rival->source != copy.source)
            plan.differences += copy.label + " would get the files of " + rival->label;
    }

    void addContainer(const DockerContainer &container, const QJsonObject &workload)
    {
        const QJsonObject pod = deploy::podOf(workload);
        const QString service = kube::composepod::serviceOf(pod);
        const int replica = replicas[service]++;
        const QStringList ownVolumes =
            container.imageVolumes +
            kube::stringsAt(kube::composepod::optionsOf(pod), kube::composepod::kAnonymousVolumes);
        usedNetworks += container.networks;
        // Only a claim keeps a service near its paths, and its ports at this machine's addresses.
        if (!kube::composepod::nodeDataOf(pod).isEmpty() || kube::boolAt(pod, "spec.hostNetwork") ||
            applications::mainContainerOf(workload).contains(u"ports"))
            addOwnClaim(workload, replica);
        for (const Mount &mount : container.mounts) {
            usedVolumes += mount.volume;
            const QJsonObject volume = volumeAt(workload, mount.target);
            VolumeCopy copy{
                container.name + u':' + mount.target, mount.source,
                stringAt(volume, "persistentVolumeClaim.claimName")};
            if (volume.isEmpty() && ownVolumes.contains(mount.target)) {
                copy.claim = addOwnClaim(workload, replica);
                copy.path = "./" + kube::composepod::imageVolumeName(service, mount.target);
                addCopy(copy, mount);
            } else if (volume.isEmpty()) {
                plan.differences += copy.label + " is mounted, but not in the files";
            } else if (holders.contains(copy.claim)) {
                plan.differences += copy.label + " would get the files of " + holders[copy.claim];
            } else if (copy.claim.isEmpty()) {
                if (mount.isWritable && (volume.contains(u"hostPath") || volume.contains(u"nfs")))
                    plan.warnings +=
                        copy.label + " is used in place, so Docker keeps no earlier copy of it";
            } else if (copy.claim != compose::kProjectClaim) {
                addCopy(copy, mount);
            }
        }
    }

    /// A container that stays sees neither the project's new files nor its services' names.
    void checkOtherUser(const DockerContainer &other)
    {
        for (const QString &network : other.networks) {
            if (usedNetworks.contains(network))
                plan.differences +=
                    "The container " + other.name + " would no longer share the network " + network;
        }
        for (const VolumeCopy &copy : plan.volumes + plan.directories) {
            const auto overlaps = [&copy](const Mount &mount) {
                return isPathWithin(mount.source, copy.source) ||
                       (mount.isWritable && isPathWithin(copy.source, mount.source));
            };
            if (std::ranges::any_of(other.mounts, overlaps))
                plan.differences +=
                    "The container " + other.name + " would no longer share " + copy.label;
        }
    }
};

} // namespace

compose::Host withExternalVolumes(compose::Host host, const QString &ns, const QStringList &names)
{
    for (const QString &name : names) {
        const QString own = compose::objectName(name);
        const auto holdsIt = [&](const compose::StoredClaim &claim) {
            return claim.volumeName == name ||
                   compose::objectName(claim.project + u'_' + claim.name) == own;
        };
        if (std::ranges::none_of(host.claims, holdsIt))
            host.claims += compose::StoredClaim{.ns = ns, .name = own, .volumeName = name};
    }
    return host;
}

Result<DataPlan> planData(
    const Original &original, const deploy::Application &app, const compose::Project &project,
    const QString &node)
{
    DataPlanner planner;
    DataPlan &plan = planner.plan;
    plan.node = node;
    for (const QJsonObject &object : app.objects) {
        const QString name = stringAt(object, "metadata.name");
        if (const QString holder = kube::sharing::holderOf(object); !holder.isEmpty())
            planner.holders[name] = holder;
        else if (stringAt(object, "kind") == u"PersistentVolumeClaim")
            plan.claims[name] = object;
        const QJsonObject pod = deploy::podOf(object);
        const QString named = kube::stringMapAt(pod, "spec.nodeSelector")["kubernetes.io/hostname"];
        plan.node = plan.node.isEmpty() ? named : plan.node;
        if (!named.isEmpty() && named != plan.node)
            return invalid(name + " names " + named + ", but the data goes to " + plan.node);
        for (const QString &path : kube::composepod::nodeDataOf(pod)) {
            if (node.isEmpty())
                plan.differences += path + " is not copied, and this Docker is no node's";
        }
    }
    for (const DockerContainer &each : original.containers) {
        const QString service = compose::objectName(each.service);
        if (const qsizetype at = applications::indexOfWorkload(app.objects, service); at >= 0)
            planner.addContainer(each, app.objects[at]);
    }
    for (const compose::Upload &each : project.uploads) {
        const auto surrounds = [&each](const compose::Upload &other) {
            return each.source.startsWith(other.source + u'/');
        };
        if (std::ranges::none_of(project.uploads, surrounds) &&
            std::ranges::count(plan.directories, each.source, &VolumeCopy::source) == 0)
            plan.directories +=
                VolumeCopy{each.source, each.source, compose::kProjectClaim, "./" + each.path};
    }
    for (const DockerContainer &other : original.others)
        planner.checkOtherUser(other);
    for (const QString &name : original.volumes) {
        if (!planner.usedVolumes.contains(name))
            plan.warnings += "The volume " + name + " is not copied: no adopted container uses it";
    }
    return plan;
}

} // namespace qd::adoption
