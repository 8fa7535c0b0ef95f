// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/generated_fields.h"

#include "agent/kube/core/service_ports.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/runtime_class.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/formats/kube/quantity.h"

#include <QUuid>

namespace qd::kube::registry {
namespace {

QString randomUid(Random &random)
{
    const std::array<quint64, 2> words{random.next(), random.next()};
    QByteArray bytes(reinterpret_cast<const char *>(words.data()), sizeof(words));
    bytes[6] = char((bytes[6] & 0x0f) | 0x40);
    bytes[8] = char((bytes[8] & 0x3f) | 0x80);
    return QUuid::fromRfc4122(bytes).toString(QUuid::WithoutBraces);
}

QString qosClassOf(const QJsonObject &pod)
{
    bool any = false;
    bool isGuaranteed = true;
    for (const QJsonObject &container :
         objectsAt(pod, "spec.containers") + objectsAt(pod, "spec.initContainers")) {
        for (const char *name : {"cpu", "memory"}) {
            const qint64 request =
                milliOf(valueAt(objectAt(container, "resources.requests"), name));
            const qint64 limit = milliOf(valueAt(objectAt(container, "resources.limits"), name));
            any = any || request > 0 || limit > 0;
            isGuaranteed = isGuaranteed && limit > 0 && request == limit;
        }
    }
    return !any ? "BestEffort" : isGuaranteed ? "Guaranteed" : "Burstable";
}

void completePodSpec(QJsonObject &pod)
{
    setIfAbsent(pod, "spec.serviceAccountName", "default");
    setIfAbsent(pod, "spec.serviceAccount", valueAt(pod, "spec.serviceAccountName"));
}

/// A Job selects its pods by its own UID, unless it says otherwise.
void generateJobSelector(QJsonObject &job)
{
    if (boolAt(job, "spec.manualSelector"))
        return;
    const QJsonValue uid = valueAt(job, "metadata.uid");
    const char *labels = "spec.template.metadata.labels";
    for (const QString prefix : {"", "batch.kubernetes.io/"}) {
        setEntry(job, labels, prefix + "controller-uid", uid);
        setEntry(job, labels, prefix + "job-name", valueAt(job, "metadata.name"));
    }
    setEntry(job, "spec.selector.matchLabels", "batch.kubernetes.io/controller-uid", uid);
    setIfAbsent(job, "metadata.labels", valueAt(job, labels));
}

QJsonObject initialStatus(Kind kind, const QJsonObject &object)
{
    switch (kind) {
    case Kind::Namespace:
        return {{"phase", "Active"}};
    case Kind::Node:
        return objectAt(object, "status");
    case Kind::Pod:
        return {{"phase", "Pending"}, {"qosClass", qosClassOf(object)}};
    case Kind::ReplicationController:
    case Kind::ReplicaSet:
        return {{"replicas", 0}};
    case Kind::DaemonSet:
        return {
            {"currentNumberScheduled", 0},
            {"desiredNumberScheduled", 0},
            {"numberMisscheduled", 0},
            {"numberReady", 0}};
    case Kind::Service:
        return {{"loadBalancer", QJsonObject()}};
    default:
        return {};
    }
}

void chooseBalancer(QJsonObject &service, const QJsonObject &previous)
{
    const auto isBalancer = [](const QJsonObject &each) {
        return stringAt(each, "spec.type") == u"LoadBalancer";
    };
    const QString choice =
        isBalancer(previous) ? annotationOf(previous, kBalancerAnnotation) : "nodes";
    if (isBalancer(service) && !choice.isEmpty() &&
        annotationOf(service, kBalancerAnnotation).isEmpty() &&
        stringAt(service, "spec.loadBalancerClass").isEmpty())
        setEntry(service, "metadata.annotations", kBalancerAnnotation, choice);
    // Replacing a Service with its manifest must not open it at further addresses.
    if (const QString addresses = annotationOf(previous, kPublishedAddressesAnnotation);
        !addresses.isEmpty() && annotationOf(service, kPublishedAddressesAnnotation).isEmpty())
        setEntry(service, "metadata.annotations", kPublishedAddressesAnnotation, addresses);
    // With other ports, it must not outrank the Services that have them.
    if (isConditionTrue(service, kBalancerCondition) &&
        !servicePortsOf(previous).contains(servicePortsOf(service)))
        setAt(service, "status", initialStatus(Kind::Service, service));
}

/// A client that does not know `observedGeneration` must not clear it when it writes the status.
void keepObservedGenerations(const QJsonObject &current, QJsonObject &pod)
{
    setIfAbsent(pod, "status.observedGeneration", valueAt(current, "status.observedGeneration"));
    QJsonArray conditions;
    for (QJsonObject condition : objectsAt(pod, "status.conditions")) {
        const QJsonObject old = findCondition(current, stringAt(condition, "type"));
        setIfAbsent(condition, "observedGeneration", valueAt(old, "observedGeneration"));
        conditions.append(condition);
    }
    if (!conditions.isEmpty())
        setAt(pod, "status.conditions", conditions);
}

void completeByKind(const Key &key, QJsonObject &object, const QJsonObject &previous)
{
    if (key.kind == Kind::Service)
        chooseBalancer(object, previous);
    else if (key.kind == Kind::Pod)
        completePodSpec(object);
    else if (key.kind == Kind::Job)
        generateJobSelector(object);
    else if (key.kind == Kind::Namespace)
        setEntry(object, "metadata.labels", "kubernetes.io/metadata.name", key.name);
}

} // namespace

void initializeObject(const Inputs &in, QJsonObject &object)
{
    const Resource &resource = resourceOf(in.key.kind);
    QJsonObject metadata = objectAt(object, "metadata");
    for (const char *name :
         {"deletionTimestamp", "deletionGracePeriodSeconds", "generation", "selfLink"})
        removeAt(metadata, name);
    // A Job's labels already have the UID that the webhooks saw.
    if (!in.mutated)
        setAt(metadata, "uid", randomUid(in.random));
    setAt(metadata, "creationTimestamp", formatTime(in.nowMs));
    if (resource.has(Resource::Generation))
        setAt(metadata, "generation", 1);
    setAt(object, "metadata", metadata);
    if (resource.has(Resource::Status))
        setAt(object, "status", initialStatus(in.key.kind, object));
    if (QJsonArray finalizers = arrayAt(object, "spec.finalizers");
        in.key.kind == Kind::Namespace && !finalizers.contains("kubernetes")) {
        finalizers.append("kubernetes");
        setAt(object, "spec.finalizers", finalizers);
    }
    if (in.key == systemNamespaceKey()) // it cannot be deleted, so there is nothing to migrate
        upgrade::recordMigration(object, {in.nowMs, {}});
    completeByKind(in.key, object, {});
}

void keepGeneratedFields(const Object &current, QJsonObject &next)
{
    const QJsonObject old = objectAt(current.json, "metadata");
    QJsonObject metadata = objectAt(next, "metadata");
    for (const char *name :
         {"uid", "resourceVersion", "creationTimestamp", "generation", "deletionTimestamp",
          "deletionGracePeriodSeconds"})
        setAt(metadata, name, valueAt(old, name));
    setAt(next, "metadata", metadata);
    if (current.key.kind == Kind::Namespace)
        setAt(next, "spec", valueAt(current.json, "spec"));
    if (current.key.kind == Kind::Pod && !stringAt(current.json, "spec.runtimeClassName").isEmpty())
        setEntry(
            next, "metadata.annotations", kinds::kRuntimeHandlerAnnotation,
            annotationOf(current.json, kinds::kRuntimeHandlerAnnotation));
    if (current.key.kind == Kind::Pod)
        keepObservedGenerations(current.json, next);
    // Without it, the cluster would count as one of 0.2 that has yet to be migrated.
    if (current.key == systemNamespaceKey())
        upgrade::keepRecord(current.json, next);
    completeByKind(current.key, next, current.json);
}

} // namespace qd::kube::registry
