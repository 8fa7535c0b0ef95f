// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/default_subjects.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/cluster_defaults.h"

#include <algorithm>
#include <limits>

namespace qd::kube::defaults {
namespace {

template <class Predicate>
Objects keepIf(Objects objects, Predicate isKept)
{
    objects.removeIf([&isKept](const QJsonObject &object) { return !isKept(object); });
    return objects;
}

Objects allContainersOf(const QJsonObject &pod)
{
    return objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers");
}

} // namespace

Objects unservedBalancers(Objects services)
{
    return keepIf(std::move(services), [](const QJsonObject &service) {
        return stringAt(service, "spec.type") == u"LoadBalancer" &&
               stringAt(service, "spec.loadBalancerClass").isEmpty() &&
               annotationOf(service, "quarterdeck/load-balancer").isEmpty();
    });
}

Objects servingVisitors(Objects servicesAndIngresses)
{
    return keepIf(std::move(servicesAndIngresses), [](const QJsonObject &object) {
        const QString type = stringAt(object, "spec.type");
        return type != u"ClusterIP" && type != u"ExternalName";
    });
}

Objects withNginxLimits(Objects ingresses)
{
    return keepIf(std::move(ingresses), [](const QJsonObject &ingress) {
        return std::ranges::any_of(
            objectAt(ingress, "metadata.annotations").keys(),
            [](const QString &name) { return matchesWhole(name, kNginxLimits); });
    });
}

Objects earlierComposeServices(Objects services)
{
    return keepIf(std::move(services), [](const QJsonObject &service) {
        return annotationOf(service, "app.quarterdeck/source") == u"compose" &&
               !isAdopted(service, "docker-defaults"); // a project's Services repeat its choice
    });
}

Objects fromComposeOrForm(Objects objects)
{
    return keepIf(std::move(objects), [](const QJsonObject &object) {
        const QString source = annotationOf(object, "app.quarterdeck/source");
        return source == u"compose" || source == u"form";
    });
}

Objects unlabelledVoters(Objects nodes)
{
    return keepIf(std::move(nodes), [](const QJsonObject &node) {
        return !annotationOf(node, "quarterdeck/api-port").isEmpty() &&
               !stringMapAt(node, "metadata.labels").contains(kRoleLabel);
    });
}

Objects volumesKeepingGroups(Objects volumes)
{
    return keepIf(std::move(volumes), [](const QJsonObject &volume) {
        return valueAt(volume, "spec.local").isObject() &&
               stringAt(volume, "status.phase") == u"Bound" &&
               annotationOf(volume, "quarterdeck/fs-group").isEmpty();
    });
}

Objects templatesNamingNodes(Objects workloads)
{
    return keepIf(std::move(workloads), [](const QJsonObject &workload) {
        return !stringAt(workload, "spec.template.spec.nodeName").isEmpty() ||
               !stringAt(workload, "spec.jobTemplate.spec.template.spec.nodeName").isEmpty();
    });
}

Objects podsPlacedByRole(Objects pods)
{
    return keepIf(std::move(pods), [](const QJsonObject &pod) {
        return stringMapAt(pod, "spec.nodeSelector").contains(kRoleLabel) ||
               toCompactJson(objectAt(pod, "spec.affinity.nodeAffinity")).contains(kRoleLabel);
    });
}

Objects podsWithDiskLimits(Objects pods)
{
    const auto limitsLayer = [](const QJsonObject &container) {
        return objectAt(container, "resources.limits").contains(u"ephemeral-storage");
    };
    const auto limitsVolume = [](const QJsonObject &volume) {
        return objectAt(volume, "emptyDir").contains(u"sizeLimit") &&
               stringAt(volume, "emptyDir.medium") != u"Memory";
    };
    return keepIf(std::move(pods), [&](const QJsonObject &pod) {
        return std::ranges::any_of(allContainersOf(pod), limitsLayer) ||
               std::ranges::any_of(objectsAt(pod, "spec.volumes"), limitsVolume);
    });
}

Objects podsBelowTopPriority(Objects pods)
{
    qint64 top = std::numeric_limits<qint64>::min();
    for (const QJsonObject &pod : std::as_const(pods))
        top = std::max(top, integerAt(pod, "spec.priority"));
    return keepIf(std::move(pods), [top](const QJsonObject &pod) {
        return integerAt(pod, "spec.priority") < top;
    });
}

Objects podsOnKubeletPort(Objects pods)
{
    constexpr int kubeletPort = 10250;
    return keepIf(std::move(pods), [](const QJsonObject &pod) {
        const char *field = boolAt(pod, "spec.hostNetwork") ? "containerPort" : "hostPort";
        Objects ports;
        for (const QJsonObject &container : allContainersOf(pod))
            ports += objectsAt(container, "ports");
        return std::ranges::any_of(ports, [field](const QJsonObject &port) {
            return integerAt(port, field) == kubeletPort;
        });
    });
}

} // namespace qd::kube::defaults
