// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/load_balancer.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/planning/startable.h"

namespace qd::deploy {
namespace {

using kube::objectsAt;
using kube::stringAt;
using ObjectList = QList<QJsonObject>;

struct NodePort {
    QString name;    ///< "8080/TCP"
    QString address; ///< empty: all of the node's

    bool overlaps(const NodePort &other) const
    {
        return name == other.name &&
               (address.isEmpty() || other.address.isEmpty() || address == other.address);
    }
    bool operator==(const NodePort &) const = default;
};

/// The ports of a LoadBalancer Service, or the host ports of a pod or a workload.
QList<NodePort> nodePortsOf(const QJsonObject &object)
{
    const bool isBalancer = stringAt(object, "spec.type") == u"LoadBalancer";
    ObjectList entries = isBalancer ? objectsAt(object, "spec.ports") : ObjectList();
    for (const QJsonObject &container : objectsAt(podOf(object), "spec.containers"))
        entries += objectsAt(container, "ports");
    QList<NodePort> ports;
    for (const QJsonObject &entry : std::as_const(entries)) {
        const QString address = stringAt(entry, "hostIP");
        if (const qint64 number = kube::integerAt(entry, isBalancer ? "port" : "hostPort"))
            ports += NodePort{
                QString::number(number) + u'/' + entry["protocol"].toString("TCP"),
                address == u"0.0.0.0" ? QString() : address};
    }
    return ports;
}

Result<void> checkHolder(const QList<NodePort> &wanted, const QJsonObject &holder)
{
    const auto taken = std::ranges::find_first_of(wanted, nodePortsOf(holder), &NodePort::overlaps);
    if (taken == wanted.end())
        return {};
    return fail(
        code::conflict, "Port " + taken->name + " is in use by " + nameOf(holder) +
                            " in the namespace " + stringAt(holder, "metadata.namespace") +
                            "; free it, or choose another port");
}

/// Of all namespaces. Empty for a user who may not read them.
Task<ObjectList> listEverywhere(Target *cluster, QString kind)
{
    const Target::Request request{.path = "/api/v1/" + kind.toLower() + u's'};
    const auto listing = co_await cluster->send(request);
    if (!listing && kube::hasReason(listing.error(), "Forbidden"))
        co_return ObjectList();
    QD_CO_TRY(listing);
    ObjectList items = objectsAt(*listing, "items");
    for (QJsonObject &item : items)
        item["kind"] = kind;
    co_return items;
}

/// Its annotations have the cluster's settings. Empty for a user who may not read it.
Task<QJsonObject> readSystemNamespace(Target *cluster)
{
    const QJsonObject reference = referenceTo("Namespace", {}, "kube-system");
    const auto found = co_await cluster->find(reference);
    if (!found && kube::hasReason(found.error(), "Forbidden"))
        co_return QJsonObject();
    co_return found;
}

/// Whether a Service or a pod is, or belongs to, the stored object.
bool isPartOf(const QJsonObject &part, const QJsonObject &stored)
{
    if (stringAt(part, "metadata.namespace") != stringAt(stored, "metadata.namespace"))
        return false;
    if (stringAt(part, "kind") != u"Pod" || !kube::valueAt(stored, "spec.template").isObject())
        return nameOf(part) == nameOf(stored);
    const auto selector = kube::podSelectorOf(stored);
    return selector && selector->matches(kube::stringMapAt(part, "metadata.labels"));
}

/// A port may move from one of the application's services to another.
bool keepsItsPorts(const Plan &plan, const QJsonObject &holder)
{
    return stringAt(holder, "metadata.deletionTimestamp").isEmpty() &&
           !kube::isPodTerminal(holder) &&
           std::ranges::none_of(plan.changes, [&holder](const Change &change) {
               return isWrite(change) && isPartOf(holder, change.before);
           });
}

/// Otherwise it gets an address of its own, from a pool or from another controller.
bool usesNodeAddresses(const QJsonObject &service, const QJsonObject &system)
{
    const QString balancer = kube::annotationOf(service, kube::kBalancerAnnotation);
    if (balancer != u"nodes" && !(balancer + stringAt(service, "spec.loadBalancerClass")).isEmpty())
        return false;
    const QString pools = kube::annotationOf(system, kube::kPoolModeAnnotation);
    const QString pool = kube::annotationOf(service, kube::kPoolAnnotation);
    return pools.isEmpty() || pool == u"none" ||
           (pools != u"auto" && pool.isEmpty() &&
            stringAt(service, "spec.loadBalancerIP").isEmpty() &&
            !kube::isConditionTrue(service, kube::kPoolCondition));
}

Task<> checkBalancer(Target *cluster, Plan plan, QJsonObject service, QList<NodePort> wanted)
{
    QD_CO_TRY_ASSIGN(services, co_await listEverywhere(cluster, "Service"));
    for (const QJsonObject &other : *services) {
        const auto free = checkHolder(wanted, other);
        if (free || !kube::isConditionTrue(other, kube::kBalancerCondition) ||
            !keepsItsPorts(plan, other))
            continue;
        QD_CO_TRY_ASSIGN(system, co_await readSystemNamespace(cluster));
        if (!system->isEmpty() && usesNodeAddresses(service, *system))
            co_return free;
    }
    co_return {};
}

/// At least the nodes on which the workload's new pods may run.
QSet<QString> possibleNodes(const Change &change, const ObjectList &nodes, const ObjectList &pods)
{
    // The volumes of a Compose service tie it to its node.
    QSet<QString> names;
    for (const QJsonObject &pod : pods) {
        if (kube::annotationOf(change.object, kSourceAnnotation) != u"compose" ||
            kube::isPodTerminal(pod) || !isPartOf(pod, change.before))
            continue;
        for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
            if (volume.contains(u"persistentVolumeClaim"))
                names += stringAt(pod, "spec.nodeName");
        }
    }
    const auto labels = kube::stringMapAt(podOf(change.after), "spec.nodeSelector");
    if (!names.isEmpty() && labels.isEmpty())
        return names;
    names.clear();
    for (const QJsonObject &node : nodes) {
        if (kube::Selector::fromMap(labels).matches(kube::stringMapAt(node, "metadata.labels")))
            names += stringAt(node, "metadata.name");
    }
    return names;
}

Task<> checkHostPorts(Target *cluster, Plan plan, Change change, QList<NodePort> wanted)
{
    QD_CO_TRY_ASSIGN(nodes, co_await listEverywhere(cluster, "Node"));
    QD_CO_TRY_ASSIGN(pods, co_await listEverywhere(cluster, "Pod"));
    QSet<QString> remaining = possibleNodes(change, *nodes, *pods);
    for (const QJsonObject &pod : *pods) {
        const auto free = checkHolder(wanted, pod);
        if (!free && keepsItsPorts(plan, pod) && remaining.remove(stringAt(pod, "spec.nodeName")) &&
            remaining.isEmpty())
            co_return free;
    }
    co_return {};
}

} // namespace

Task<> checkPortsAreFree(Target *cluster, Plan plan)
{
    for (const Change &change : std::as_const(plan.changes)) {
        const bool isService = stringAt(change.object, "kind") == u"Service";
        QList<NodePort> wanted = nodePortsOf(change.after);
        for (const NodePort &held : nodePortsOf(change.before))
            wanted.removeAll(held);
        if (wanted.isEmpty() || (!isService && !startsPods(change)))
            continue;
        auto checking = isService ? checkBalancer(cluster, plan, change.after, wanted)
                                  : checkHostPorts(cluster, plan, change, wanted);
        const auto free = co_await checking;
        if (!free)
            co_return fail(free.error().during(nameOf(change.object)));
    }
    co_return {};
}

} // namespace qd::deploy
