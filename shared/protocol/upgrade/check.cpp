// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/check.h"

#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/node_role.h"
#include "shared/formats/kube/outside_services.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/upgrade/applications.h"
#include "shared/protocol/upgrade/migration.h"
#include "shared/protocol/upgrade/units.h"

#include <QUrl>
#include <algorithm>

namespace qd::upgrade {
namespace {

using Objects = QList<QJsonObject>;

/// The object that a user edits to change a pod.
struct Workload {
    QString name;
    QJsonObject pod; ///< or its template
};

Objects ofKind(Objects objects, QStringView kind)
{
    objects.removeIf([kind](const auto &each) { return kube::stringAt(each, "kind") != kind; });
    return objects;
}

QString findingNameOf(const QJsonObject &object)
{
    QStringList parts{
        kube::stringAt(object, "kind"), kube::stringAt(object, "metadata.namespace"),
        kube::stringAt(object, "metadata.name")};
    parts.removeAll(QString());
    return parts.join(u'/');
}

/// Empty if the object makes no pods, or never will again.
QJsonObject podOfWorkload(const QJsonObject &object)
{
    const QString kind = kube::stringAt(object, "kind");
    if (kind == u"Pod")
        return kube::isPodTerminal(object) ? QJsonObject() : object;
    if (kind == u"CronJob")
        return kube::objectAt(object, "spec.jobTemplate.spec.template");
    if (kind == u"Job" &&
        (kube::isConditionTrue(object, "Complete") || kube::isConditionTrue(object, "Failed")))
        return {};
    return kube::objectAt(object, "spec.template");
}

QList<Workload> workloadsIn(const Objects &objects)
{
    QSet<QString> owners;
    for (const QJsonObject &object : objects) {
        if (kube::stringAt(object, "kind") != u"Node") // it owns the mirrors of static pods
            owners += kube::stringAt(object, "metadata.uid");
    }
    const auto isListed = [&owners](const QJsonObject &reference) {
        return kube::boolAt(reference, "controller") &&
               owners.contains(kube::stringAt(reference, "uid"));
    };

    QList<Workload> workloads;
    for (const QJsonObject &object : objects) {
        const QJsonObject pod = podOfWorkload(object);
        if (!pod.isEmpty() &&
            std::ranges::none_of(kube::objectsAt(object, "metadata.ownerReferences"), isListed))
            workloads += {findingNameOf(object), pod};
    }
    return workloads;
}

Objects everyContainerOf(const QJsonObject &pod)
{
    return kube::objectsAt(pod, "spec.initContainers") + kube::objectsAt(pod, "spec.containers");
}

bool hasDiskLimit(const QJsonObject &pod)
{
    const auto limitsLayer = [](const QJsonObject &container) {
        return kube::objectAt(container, "resources.limits").contains(u"ephemeral-storage");
    };
    const auto limitsVolume = [](const QJsonObject &volume) {
        return kube::objectAt(volume, "emptyDir").contains(u"sizeLimit") &&
               kube::stringAt(volume, "emptyDir.medium") != u"Memory";
    };
    return std::ranges::any_of(everyContainerOf(pod), limitsLayer) ||
           std::ranges::any_of(kube::objectsAt(pod, "spec.volumes"), limitsVolume);
}

bool usesKubeletPort(const QJsonObject &pod)
{
    constexpr int kubeletPort = 10250;
    const char *field = kube::boolAt(pod, "spec.hostNetwork") ? "containerPort" : "hostPort";
    Objects ports;
    for (const QJsonObject &container : everyContainerOf(pod))
        ports += kube::objectsAt(container, "ports");
    return std::ranges::any_of(ports, [field](const QJsonObject &port) {
        return kube::integerAt(port, field) == kubeletPort;
    });
}

bool isPlacedByRole(const QJsonObject &pod)
{
    return kube::objectAt(pod, "spec.nodeSelector").contains(kube::kControlPlaneLabel) ||
           kube::toCompactJson(kube::objectAt(pod, "spec.affinity.nodeAffinity"))
               .contains(kube::kControlPlaneLabel);
}

/// A spec does not show which system calls a program makes. But one with SYS_ADMIN usually mounts,
/// which the AppArmor profile denies.
bool mayMount(const QJsonObject &pod)
{
    const QString podProfile = kube::stringAt(pod, "spec.securityContext.appArmorProfile.type");
    const bool hasComposeProfile = kube::composepod::optionsOf(pod).contains(u"appArmor");
    return std::ranges::any_of(everyContainerOf(pod), [&](const QJsonObject &container) {
        const QJsonObject context = kube::objectAt(container, "securityContext");
        const QStringList added = kube::stringsAt(context, "capabilities.add");
        const bool isExempt = kube::boolAt(context, "privileged") || hasComposeProfile ||
                              podProfile == u"Unconfined" ||
                              kube::stringAt(context, "appArmorProfile.type") == u"Unconfined";
        return !isExempt && (added.contains(u"ALL") || !added.filter("SYS_ADMIN").isEmpty());
    });
}

qint64 priorityOfWorkload(const QJsonObject &pod, const Objects &classes)
{
    const QString name = kube::stringAt(pod, "spec.priorityClassName");
    const auto chosen = std::ranges::find_if(classes, [&name](const QJsonObject &each) {
        return name.isEmpty() ? kube::boolAt(each, "globalDefault")
                              : kube::stringAt(each, "metadata.name") == name;
    });
    const qint64 ofClass = chosen == classes.end() ? 0 : kube::integerAt(*chosen, "value");
    return kube::integerAt(pod, "spec.priority", ofClass);
}

Findings checkWorkloads(const History &history, const Objects &objects)
{
    const QList<Workload> workloads = workloadsIn(objects);
    const Objects classes = ofKind(objects, u"PriorityClass");
    const bool labelsVoters = std::ranges::any_of(ofKind(objects, u"Node"), lacksControlPlaneLabel);
    qint64 topPriority = std::numeric_limits<qint64>::min();
    for (const Workload &workload : workloads)
        topPriority = std::max(topPriority, priorityOfWorkload(workload.pod, classes));

    Findings found;
    for (const auto &[name, pod] : workloads) {
        if (history.lacked(Rule::DiskLimits) && hasDiskLimit(pod))
            found +=
                {"disk-limits", name, "A pod that exceeds its disk limits will be evicted",
                 "Remove its ephemeral-storage limit or sizeLimit, or see that it fits and accept "
                 "this"};
        if (history.lacked(Rule::Preemption) && priorityOfWorkload(pod, classes) < topPriority)
            found +=
                {"preemption", name,
                 "Its pods may be evicted for a pod of higher priority that fits nowhere",
                 "Give the workloads the same PriorityClass"};
        if (history.lacked(Rule::KubeletPort) && usesKubeletPort(pod))
            found +=
                {"kubelet-port", name, "The kubelet will take its port 10250",
                 "Give it another host port"};
        if (history.lacked(Rule::ContainerConfinement) && mayMount(pod))
            found +=
                {"confinement", name,
                 "From its next start, AppArmor will deny it mounts, despite SYS_ADMIN",
                 "If it mounts, set security_opt: [apparmor:unconfined], or appArmorProfile: "
                 "{type: Unconfined}"};
        const QString profile = kube::stringAt(kube::composepod::optionsOf(pod), "appArmor");
        if (history.lacked(Rule::ContainerConfinement) && !profile.isEmpty() &&
            profile != u"unconfined")
            found +=
                {"apparmor-profile", name,
                 "Its next start will fail on a node without the AppArmor profile " + profile,
                 "Remove its security_opt, or load the profile on its nodes and accept this"};
        if (labelsVoters && isPlacedByRole(pod))
            found +=
                {"control-plane-label", name,
                 QString("It selects or avoids ") + kube::kControlPlaneLabel +
                     ", which the voters will get",
                 "Place it by another label"};
    }
    return found;
}

/// Under release 0.5, a restart could leave the deployed image. The next one would return to it.
Findings checkImages(const Objects &objects)
{
    Findings found;
    for (const QJsonObject &pod : ofKind(objects, u"Pod")) {
        const QJsonObject pins = kube::imagePinsOf(pod);
        QStringList moved;
        for (const QJsonObject &status : kube::objectsAt(pod, "status.containerStatuses")) {
            const QString image = kube::stringAt(status, "image");
            const QString running = kube::stringAt(status, "imageID");
            const QString deployed = pins[image].toString().section(u' ', 0, 0);
            if (!running.isEmpty() && !deployed.isEmpty() && running != deployed)
                moved += image;
        }
        // A pod of another architecture differs for good, so an acceptance must outlast it.
        const QJsonObject owner = kube::objectsAt(pod, "metadata.ownerReferences").value(0);
        const QString name = owner.isEmpty() ? findingNameOf(pod)
                                             : owner["kind"].toString() + u'/' +
                                                   kube::stringAt(pod, "metadata.namespace") +
                                                   u'/' + owner["name"].toString();
        if (!moved.isEmpty() && !kube::isPodTerminal(pod) &&
            std::ranges::count(found, name, &Finding::object) == 0)
            found +=
                {"moved-image", name,
                 "Its next start will return to the deployed version of " + moved.join(", "),
                 "Replace it by a deployment, such as qdctl compose up --force-recreate"};
    }
    return found;
}

/// Release 0.5 dropped an imported image when its name was imported again, and no registry has it.
Findings checkLostImages(const Objects &objects, const QSet<QString> &present)
{
    Findings found;
    for (const auto &[name, pod] : workloadsIn(objects)) {
        const QJsonObject pins = kube::imagePinsOf(pod);
        QStringList lost = pins.keys();
        lost.removeIf([&](const QString &image) {
            const QString pin = pins[image].toString();
            return pin.contains(u' ') || present.contains(pin);
        });
        if (!lost.isEmpty())
            found +=
                {"lost-image", name,
                 "It cannot start again, because the deployed version of " + lost.join(", ") +
                     " is gone",
                 "Deploy today's, with qdctl compose up or qdctl app update"};
    }
    return found;
}

Findings checkService(const QJsonObject &service)
{
    QStringList nodePorts;
    for (const QJsonObject &port : kube::objectsAt(service, "spec.ports")) {
        if (const qint64 number = kube::integerAt(port, "nodePort"); number != 0)
            nodePorts += QString::number(number);
    }

    Findings found;
    if (kube::forgoesNodePorts(service) && !nodePorts.isEmpty())
        found +=
            {"node-ports", findingNameOf(service),
             "Node ports that its source does not ask for will close: " + nodePorts.join(", "),
             "Point their clients at the published ports, and accept this"};
    const QString ranges = kube::annotationOf(service, kube::kSourceRangesAnnotation);
    if (!ranges.isEmpty() && kube::stringsAt(service, "spec.loadBalancerSourceRanges").isEmpty())
        found +=
            {"source-ranges", findingNameOf(service), "Its ports will admit only " + ranges,
             "Remove its annotation " + kube::kSourceRangesAnnotation};
    return found;
}

Findings checkRestrictedPorts(const Objects &objects)
{
    Findings found;
    for (const kube::Bypass &bypass : kube::bypassesIn(objects)) {
        const QString port = QString::number(bypass.port);
        found +=
            {"restricted-port", findingNameOf(bypass.object) + u'/' + port,
             "Its port " + port + " avoids the restrictions of " + bypass.host +
                 (bypass.canClose() ? ", and will close"
                                    : ", so its next deployment will be refused"),
             "To keep it open, give that domain the option open-ports=" + port +
                 ". Otherwise stop publishing it"};
    }
    return found;
}

/// The Services that the ingress reaches over TLS for this Ingress, as in findingNameOf().
QStringList tlsServicesOf(const QJsonObject &ingress)
{
    const QString ns = kube::stringAt(ingress, "metadata.namespace");
    Objects backends(1, kube::objectAt(ingress, "spec.defaultBackend"));
    for (const QJsonObject &rule : kube::objectsAt(ingress, "spec.rules")) {
        for (const QJsonObject &path : kube::objectsAt(rule, "http.paths"))
            backends += kube::objectAt(path, "backend");
    }
    QStringList names;
    for (const QJsonObject &backend : kube::usesTlsToBackend(ingress) ? backends : Objects())
        names += "Service/" + ns + u'/' + kube::stringAt(backend, "service.name");
    for (const char *key : {"quarterdeck/auth-url", "nginx.ingress.kubernetes.io/auth-url"}) {
        const QUrl verifier(kube::annotationOf(ingress, key));
        const QStringList labels = verifier.host().split(u'.');
        if (verifier.scheme() == u"https")
            names += "Service/" + labels.value(1, ns) + u'/' + labels.first();
    }
    return names;
}

Findings checkOutsideCertificates(const Objects &objects)
{
    QStringList used;
    for (const QJsonObject &ingress : ofKind(objects, u"Ingress"))
        used += tlsServicesOf(ingress);
    Findings found;
    for (const QJsonObject &service : ofKind(objects, u"Service")) {
        if (used.contains(findingNameOf(service)) && kube::lacksBackendTrust(service))
            found +=
                {"backend-certificate", findingNameOf(service),
                 kube::isForwardService(service)
                     ? "Its certificate stays unverified, until you forward the domain again with "
                       "--option backend-ca="
                     : "Its routes will respond with 503, because its certificate is not verified",
                 "Annotate it with " + kube::kBackendCaAnnotation + " or " +
                     kube::kBackendNameAnnotation};
    }
    return found;
}

Findings checkPortsAndRoutes(const History &history, const Objects &objects)
{
    Findings found = checkRestrictedPorts(objects) + checkOutsideCertificates(objects);
    if (history.lacked(Rule::PublishedPorts)) {
        for (const QJsonObject &service : ofKind(objects, u"Service"))
            found += checkService(service);
    }
    if (history.lacked(Rule::NginxAnnotations)) {
        for (const QJsonObject &ingress : ofKind(objects, u"Ingress")) {
            if (const QStringList keys = nginxLimitsOf(ingress); !keys.isEmpty())
                found +=
                    {"nginx-annotations", findingNameOf(ingress),
                     "The ingress will obey " + keys.join(", "), "Remove those annotations"};
        }
    }
    return found;
}

bool admitsByAddress(const QJsonObject &policy)
{
    for (const QJsonObject &rule : kube::objectsAt(policy, "spec.ingress")) {
        for (const QJsonObject &peer : kube::objectsAt(rule, "from")) {
            if (peer.contains(u"ipBlock") && peer[u"ipBlock"] != QJsonObject{{"cidr", "0.0.0.0/0"}})
                return true;
        }
    }
    return false;
}

Findings checkPodNetwork(const Objects &objects)
{
    QSet<QString> withPods;
    QSet<QString> withVisitors;
    for (const QJsonObject &object : objects) {
        const QString ns = kube::stringAt(object, "metadata.namespace");
        if (!podOfWorkload(object).isEmpty())
            withPods += ns;
        if (kube::stringAt(object, "kind") == u"Service" && kube::isolation::isPublished(object))
            withVisitors += ns;
    }

    Findings found;
    for (const QString &ns : kube::confined::namespacesToConfine(objects)) {
        if (withPods.contains(ns))
            found +=
                {"confined-network", "Namespace/" + ns,
                 "Its pods will reach other namespaces and the nodes only where those are open to "
                 "them",
                 "Connect the applications that it uses and accept this, or label it " +
                     kube::confined::kNetworkLabel + u'=' + kube::confined::kOpenNetwork};
    }
    const bool hasOtherNodes = ofKind(objects, u"Node").size() > 1;
    for (const QJsonObject &policy : ofKind(objects, u"NetworkPolicy")) {
        if (hasOtherNodes && admitsByAddress(policy) &&
            withVisitors.contains(kube::stringAt(policy, "metadata.namespace")))
            found +=
                {"visitor-address", findingNameOf(policy),
                 "Its ipBlock will not admit visitors who enter at another node",
                 "Admit all to the published port, and give its Service an address list"};
    }
    for (const QJsonObject &service : ofKind(objects, u"Service")) {
        if (hasOtherNodes && kube::isolation::isPublished(service) &&
            kube::stringAt(service, "spec.externalTrafficPolicy") != u"Local")
            found +=
                {"visitor-address", findingNameOf(service),
                 "Clients that enter at another node, also from the LAN, will come from the public "
                 "address 192.88.99.200",
                 "If its program admits clients by address, as pg_hba.conf can, give the port an "
                 "address list and admit 192.88.99.200 there. Then accept this"};
    }
    return found;
}

Findings checkScripts(const Facts &facts)
{
    Findings found;
    for (const auto &[name, used] : facts.scriptAdditions.asKeyValueRange()) {
        if (!used.isEmpty())
            found +=
                {"script-additions", "Automation/" + name,
                 "Its script will fail where it uses " + used.join(", "),
                 "Use standard JavaScript there, and create it again with --replace"};
    }
    for (const auto &[name, calls] : facts.unconsentedCalls.asKeyValueRange()) {
        if (!calls.isEmpty())
            found +=
                {"script-consent", "Automation/" + name,
                 "Its script will fail if these calls would lose data or leave a site down: " +
                     calls.join(", "),
                 "After the upgrade, pass {yes: true} there, and create it again with --replace"};
    }
    return found;
}

Findings checkUpdateTasks(const Facts &facts)
{
    Findings found;
    for (const QString &application : facts.blockedUpdates)
        found +=
            {"update-backup", "Application/" + application,
             "Its automatic updates will fail while its backups are inconsistent",
             "Remove the cause that qdctl backup list names, or run qdctl app autoupdate with "
             "--no-backup"};
    return found;
}

} // namespace

QStringList inconsistentApplications(const Objects &objects, const QList<Backup> &backups)
{
    QHash<QString, bool> isFlawed; // by NAMESPACE/CLAIM
    for (const Backup &backup : backups) {
        // Release 0.5 names the inconsistent volumes only in this message.
        for (const QString &claim : backup.volumes)
            isFlawed[claim] = backup.state == u"inconsistent" &&
                              backup.message.contains("volume " + claim + u':');
    }

    QStringList applications;
    for (const QJsonObject &object : objects) {
        const QString ns = kube::stringAt(object, "metadata.namespace");
        for (const QJsonObject &volume : kube::objectsAt(object, "spec.template.spec.volumes")) {
            const QString claim = kube::stringAt(volume, "persistentVolumeClaim.claimName");
            if (isFlawed.value(ns + u'/' + claim))
                applications += deploy::ownerOf(object);
        }
    }
    applications.removeAll(QString());
    applications.removeDuplicates();
    return applications;
}

bool needsCheck(const QJsonObject &system)
{
    return system.isEmpty() || !historyOf(system).isMigrated();
}

Findings check(const Facts &facts)
{
    if (!needsCheck(facts.system))
        return {};

    const History history = historyOf(facts.system);
    Findings found = checkWorkloads(history, facts.objects) +
                     checkPortsAndRoutes(history, facts.objects) +
                     checkApplications(history, facts.objects) + checkScripts(facts) +
                     checkPodNetwork(facts.objects);
    found += checkImages(facts.objects) + checkUpdateTasks(facts);
    if (facts.images)
        found += checkLostImages(facts.objects, *facts.images);
    for (const auto &[name, text] : facts.unitFiles.asKeyValueRange())
        found += checkUnitFile(name, text);
    found.removeIf([&facts](const Finding &each) { return facts.accepted.contains(each.id()); });
    std::ranges::stable_sort(found, {}, &Finding::id);
    return found;
}

} // namespace qd::upgrade
