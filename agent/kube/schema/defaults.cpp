// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/structural.h"
#include "agent/kube/schema/table.h"
#include "shared/formats/kube/json.h"

#include <limits>

namespace qd::kube::schema {
namespace {

/// Leaves unchanged values alone, so that they stay shared with other versions of the object.
template <class Edit>
void editObjects(QJsonObject &parent, const QString &name, const Edit &edit)
{
    const QJsonValue value = parent.value(name);
    if (value.isObject()) {
        QJsonObject object = value.toObject();
        edit(object);
        if (object != value.toObject())
            parent.insert(name, object);
    } else if (value.isArray()) {
        QJsonArray items = value.toArray();
        bool changed = false;
        for (qsizetype i = 0; i < items.size(); ++i) {
            QJsonObject item = items.at(i).toObject();
            edit(item);
            if (item != items.at(i).toObject()) {
                items.replace(i, item);
                changed = true;
            }
        }
        if (changed)
            parent.insert(name, items);
    }
}

void defaultContainer(QJsonObject &container)
{
    if (container.contains(u"imagePullPolicy"))
        return;
    const QString image = stringAt(container, "image");
    const QString tag = image.section(u'@', 0, 0).section(u'/', -1).section(u':', 1);
    const bool isLatest =
        tag == u"latest" || (tag.isEmpty() && !image.isEmpty() && !image.contains(u'@'));
    container.insert(u"imagePullPolicy", isLatest ? "Always" : "IfNotPresent");
}

void defaultPodSpec(QJsonObject &spec)
{
    // serviceAccount is a deprecated alias.
    setIfAbsent(spec, "serviceAccountName", spec.value(u"serviceAccount"));
    if (spec.value(u"serviceAccount") != spec.value(u"serviceAccountName"))
        spec.insert(u"serviceAccount", spec.value(u"serviceAccountName"));
}

/// These apply to pods, but not to pod templates.
void defaultPod(QJsonObject &pod)
{
    QJsonObject spec = objectAt(pod, "spec");
    const bool hostNetwork = boolAt(spec, "hostNetwork");
    const auto edit = [hostNetwork](QJsonObject &container) {
        if (QJsonObject requests = objectAt(container, "resources.limits"); !requests.isEmpty()) {
            const QJsonObject given = objectAt(container, "resources.requests");
            for (auto it = given.begin(); it != given.end(); ++it)
                requests.insert(it.key(), *it);
            if (requests != given)
                setAt(container, "resources.requests", requests);
        }
        if (hostNetwork) {
            editObjects(container, "ports", [](QJsonObject &port) {
                setIfAbsent(port, "hostPort", port.value(u"containerPort"));
            });
        }
    };
    editObjects(spec, QStringLiteral("containers"), edit);
    editObjects(spec, QStringLiteral("initContainers"), edit);
    setIfAbsent(spec, "enableServiceLinks", true);
    if (integerAt(spec, "terminationGracePeriodSeconds") < 0)
        spec.insert(u"terminationGracePeriodSeconds", 1);
    pod.insert(u"spec", spec);
}

void defaultVolume(QJsonObject &volume)
{
    if (volume.size() == (volume.contains(u"name") ? 1 : 0))
        volume.insert(u"emptyDir", QJsonObject());
}

void defaultServiceSpec(QJsonObject &spec)
{
    if (stringAt(spec, "sessionAffinity") == u"ClientIP")
        setIfAbsent(spec, "sessionAffinityConfig.clientIP.timeoutSeconds", 10800);
    else
        spec.remove(u"sessionAffinityConfig");
    const QString type = stringAt(spec, "type");
    if (type == u"ExternalName")
        return;
    setIfAbsent(spec, "internalTrafficPolicy", "Cluster");
    if (type == u"NodePort" || type == u"LoadBalancer" || spec.contains(u"externalIPs"))
        setIfAbsent(spec, "externalTrafficPolicy", "Cluster");
    if (type == u"LoadBalancer")
        setIfAbsent(spec, "allocateLoadBalancerNodePorts", true);
}

void defaultServicePort(QJsonObject &port)
{
    const QJsonValue target = port.value(u"targetPort");
    if (target.toInteger() == 0 && target.toString().isEmpty())
        port.insert(u"targetPort", integerAt(port, "port"));
}

void defaultSecret(QJsonObject &secret)
{
    const QJsonObject texts = secret.take(u"stringData").toObject();
    if (texts.isEmpty())
        return;
    StringMap data = stringMapAt(secret, "data");
    for (auto it = texts.begin(); it != texts.end(); ++it)
        data.insert(it.key(), QString::fromLatin1(it->toString().toUtf8().toBase64()));
    secret.insert(u"data", toJsonObject(data));
}

void defaultNamespace(QJsonObject &object)
{
    if (const QString name = stringAt(object, "metadata.name"); !name.isEmpty())
        setEntry(object, "metadata.labels", "kubernetes.io/metadata.name", name);
}

void defaultNodeStatus(QJsonObject &status)
{
    setIfAbsent(status, "allocatable", status.value(u"capacity"));
}

void defaultReplicationController(QJsonObject &controller)
{
    const QJsonValue labels = valueAt(controller, "spec.template.metadata.labels");
    setIfAbsent(controller, "spec.selector", labels);
    setIfAbsent(controller, "metadata.labels", labels);
}

void defaultStrategy(QJsonObject &strategy)
{
    if (strategy.value(u"type").toString("RollingUpdate") == u"RollingUpdate")
        setIfAbsent(strategy, "rollingUpdate", QJsonObject());
}

/// These apply to Jobs, but not to the template of a CronJob.
void defaultJob(QJsonObject &job)
{
    const QJsonObject spec = objectAt(job, "spec");
    if (!spec.contains(u"parallelism"))
        setIfAbsent(job, "spec.completions", 1);
    if (spec.contains(u"backoffLimitPerIndex"))
        setIfAbsent(job, "spec.backoffLimit", std::numeric_limits<qint32>::max());
    if (spec.contains(u"podFailurePolicy"))
        setIfAbsent(job, "spec.podReplacementPolicy", "Failed");
    setIfAbsent(job, "spec.parallelism", 1);
    setIfAbsent(job, "spec.backoffLimit", 6);
    setIfAbsent(job, "spec.manualSelector", false);
    setIfAbsent(job, "spec.completionMode", "NonIndexed");
    setIfAbsent(job, "spec.suspend", false);
    setIfAbsent(job, "spec.podReplacementPolicy", "TerminatingOrFailed");
    setIfAbsent(job, "metadata.labels", valueAt(spec, "template.metadata.labels"));
}

void defaultConditionPattern(QJsonObject &pattern)
{
    if (stringAt(pattern, "status").isEmpty())
        pattern.insert(u"status", "True");
}

void defaultNetworkPolicy(QJsonObject &policy)
{
    QJsonArray types{"Ingress"};
    if (!arrayAt(policy, "spec.egress").isEmpty())
        types.append("Egress");
    setIfAbsent(policy, "spec.policyTypes", types);
}

void defaultMessage(const Message &message, QJsonObject &object)
{
    // A rule runs before the table's defaults for its message.
    static const QHash<const Message *, void (*)(QJsonObject &)> rules{
        {findMessage("Container"), defaultContainer},
        {findMessage("EphemeralContainer"), defaultContainer},
        {findMessage("PodSpec"), defaultPodSpec},
        {findMessage("Pod"), defaultPod},
        {findMessage("Volume"), defaultVolume},
        {findMessage("ServiceSpec"), defaultServiceSpec},
        {findMessage("ServicePort"), defaultServicePort},
        {findMessage("Secret"), defaultSecret},
        {findMessage("Namespace"), defaultNamespace},
        {findMessage("NodeStatus"), defaultNodeStatus},
        {findMessage("ReplicationController"), defaultReplicationController},
        {findMessage("DeploymentStrategy"), defaultStrategy},
        {findMessage("DaemonSetUpdateStrategy"), defaultStrategy},
        {findMessage("Job"), defaultJob},
        {findMessage("PodFailurePolicyOnPodConditionsPattern"), defaultConditionPattern},
        {findMessage("NetworkPolicy"), defaultNetworkPolicy},
    };
    if (const auto rule = rules.value(&message, addedDefaultRules().value(message.name)))
        rule(object);
    for (const Field *field : message.defaulted) {
        const QJsonValue &fallback =
            field->defaultValue.isUndefined() ? field->unsetValue : field->defaultValue;
        if (!fallback.isUndefined() && !object.contains(field->name))
            object.insert(field->name, fallback);
        if (!field->message)
            continue;
        const auto complete = [field](QJsonObject &child) {
            defaultMessage(*field->message, child);
        };
        editObjects(object, field->name, [&](QJsonObject &child) {
            if (field->shape != Shape::Map)
                return complete(child);
            for (const QString &key : child.keys())
                editObjects(child, key, complete);
        });
    }
}

} // namespace

void applyDefaults(const TypeInfo &type, QJsonObject &object)
{
    defaultMessage(messageOf(type.kind), object);
    if (type.custom)
        object = withCustomDefaults(*type.custom, object);
}

} // namespace qd::kube::schema
