// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/upgrade/migration.h"

#include "shared/formats/kube/load_balancer.h"
#include "shared/formats/kube/node_role.h"
#include "shared/formats/kube/outside_services.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/protocol/upgrade/applications.h"

#include <QRegularExpression>

namespace qd::upgrade {
namespace {

void annotateIfAbsent(QJsonObject &object, const QString &key, const QString &value)
{
    if (kube::annotationOf(object, key).isEmpty())
        kube::setEntry(object, "metadata.annotations", key, value);
}

void keepAddresses(const History &history, QJsonObject &service)
{
    const QString type = kube::stringAt(service, "spec.type");
    const bool isBalancer = type == u"LoadBalancer";

    // Only a Service of 0.1 lacks this annotation. It has no ports on the nodes.
    if (isBalancer && kube::stringAt(service, "spec.loadBalancerClass").isEmpty() &&
        kube::annotationOf(service, kube::kPoolAnnotation).isEmpty())
        annotateIfAbsent(service, kube::kBalancerAnnotation, "none");

    const bool isPublished = isBalancer || (type == u"NodePort" && kube::hasDockerPorts(service));
    if (isPublished && history.lacked(Rule::PublishedPorts))
        annotateIfAbsent(service, kube::kPublishedAddressesAnnotation, "node");
}

/// Only a volume that 0.2 or earlier has bound lacks this annotation. Its workload may depend on
/// the groups and modes of its files.
void keepFileModes(QJsonObject &volume)
{
    const QString phase = kube::stringAt(volume, "status.phase");
    if (kube::valueAt(volume, "spec.local").isObject() &&
        (phase == u"Bound" || phase == u"Released"))
        annotateIfAbsent(volume, "quarterdeck/fs-group", "false");
}

bool predatesMigration(const History &history, const QJsonObject &object)
{
    const auto createdMs = kube::parseTime(kube::stringAt(object, "metadata.creationTimestamp"));
    return !history.migratedAtMs || createdMs.value_or(0) <= *history.migratedAtMs;
}

} // namespace

QJsonObject migrated(const History &history, QJsonObject object)
{
    if (!predatesMigration(history, object))
        return object;

    const QString kind = kube::stringAt(object, "kind");
    if (kind == u"Service")
        keepAddresses(history, object);
    else if (kind == u"PersistentVolume")
        keepFileModes(object);
    else if (kind == u"Node" && lacksControlPlaneLabel(object))
        kube::setEntry(object, "metadata.labels", kube::kControlPlaneLabel, "true");
    if (kind == u"Service" && kube::isForwardService(object) && kube::lacksBackendTrust(object))
        annotateIfAbsent(object, kube::kBackendCaAnnotation, kube::kUnverified);
    migrateApplicationObject(history, object);
    return object;
}

QJsonObject untilMigration(const History &history, QJsonObject object)
{
    if (history.awaits(Rule::PublishedPorts)) {
        keepAddresses(history, object);
        kube::setEntry(
            object, "metadata.annotations", kube::kSourceRangesAnnotation, QJsonValue::Undefined);
    }
    if (history.awaits(Rule::NginxAnnotations)) {
        for (const QString &key : nginxLimitsOf(object))
            kube::setEntry(object, "metadata.annotations", key, QJsonValue::Undefined);
    }
    return object;
}

QStringList nginxLimitsOf(const QJsonObject &ingress)
{
    static const QRegularExpression limits(
        R"(\Anginx\.ingress\.kubernetes\.io/)"
        R"((limit-rp[sm]|proxy-body-size|proxy-connect-timeout|rewrite-target)\z)");
    return kube::objectAt(ingress, "metadata.annotations").keys().filter(limits);
}

bool lacksControlPlaneLabel(const QJsonObject &node)
{
    const bool isVoter = !kube::annotationOf(node, "quarterdeck/api-port").isEmpty();
    return isVoter && !kube::objectAt(node, "metadata.labels").contains(kube::kControlPlaneLabel);
}

} // namespace qd::upgrade
