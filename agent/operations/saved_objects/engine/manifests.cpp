// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/saved_objects/engine/manifests.h"

#include "agent/kube/core/application_records.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/storage.h"
#include "shared/formats/kube/pod.h"

namespace qd::saved_objects {

using namespace kube;

namespace {

const QString kApplicationOwner = QStringLiteral("app.quarterdeck/owner");
const QString kReleaseNamespace = QStringLiteral("meta.helm.sh/release-namespace");

void dropEntries(QJsonObject &json, std::string_view path, const QStringList &keys)
{
    for (const QString &key : keys) {
        if (objectAt(json, path).contains(key))
            setEntry(json, path, key, QJsonValue::Undefined);
    }
}

void editEach(QJsonObject &json, const char *path, const std::function<void(QJsonObject &)> &edit)
{
    QJsonArray edited;
    for (QJsonObject each : objectsAt(json, path)) {
        edit(each);
        edited.append(each);
    }
    if (!edited.isEmpty())
        setAt(json, path, edited);
}

/// The endpoints controller refers to pods; a user lists bare addresses.
bool hasManualAddresses(const Object &endpoints)
{
    const QJsonObject subset = objectsAt(endpoints.json, "subsets").value(0);
    const QJsonObject address = objectsAt(subset, "addresses").value(0);
    return !address.isEmpty() && !address.contains(u"targetRef");
}

void dropGeneratedFields(Kind kind, QJsonObject &json)
{
    if (kind == Kind::Pod) {
        for (const char *path : {"spec.ephemeralContainers", "spec.overhead", "spec.priority"})
            removeAt(json, path);
        const auto isOnNode = [](const QJsonObject &volume) {
            return volume.contains(u"hostPath");
        };
        if (std::ranges::none_of(objectsAt(json, "spec.volumes"), isOnNode))
            removeAt(json, "spec.nodeName");
    } else if (kind == Kind::Job && !boolAt(json, "spec.manualSelector")) {
        removeAt(json, "spec.selector");
        for (const char *path : {"metadata.labels", "spec.template.metadata.labels"})
            dropEntries(json, path, {"controller-uid", "batch.kubernetes.io/controller-uid"});
    } else if (kind == kinds::kVolume) {
        removeAt(json, "spec.claimRef.uid");
        removeAt(json, "spec.claimRef.resourceVersion");
        // The cluster that made the backup may still use a driver's volume.
        if (kinds::CsiVolumeId::of(*makeObject(kind, json, 0)))
            setAt(json, "spec.persistentVolumeReclaimPolicy", "Retain");
    } else if (stringAt(json, "type") == u"kubernetes.io/service-account-token") {
        removeAt(json, "data");
    }
    dropEntries(
        json, "metadata.annotations",
        {"kubernetes.io/service-account.uid", "deployment.kubernetes.io/revision",
         "pv.kubernetes.io/bind-completed", "volume.kubernetes.io/selected-node"});
}

void moveToNamespace(const Key &key, QJsonObject &json, const QString &ns)
{
    if (key.kind == Kind::Namespace)
        return setAt(json, "metadata.name", ns);
    if (key.ns.isEmpty() || key.ns == ns)
        return;
    setAt(json, "metadata.namespace", ns);
    if (const QString owner = annotationOf(json, kApplicationOwner); !owner.isEmpty())
        setEntry(
            json, "metadata.annotations", kApplicationOwner, ns + u'/' + owner.section(u'/', 1));
    if (!annotationOf(json, kReleaseNamespace).isEmpty())
        setEntry(json, "metadata.annotations", kReleaseNamespace, ns);
    editEach(json, "subjects", [&](QJsonObject &subject) {
        if (stringAt(subject, "namespace") == key.ns)
            setAt(subject, "namespace", ns);
    });
    if (key.kind == Kind::Service)
        json = withoutAllocations(json, false);
}

} // namespace

Phase phaseOf(Kind kind)
{
    static const QMap<QString, Phase> phases{
        {"Namespace", Phase::Scope},
        {"CustomResourceDefinition", Phase::Scope},
        {"ServiceAccount", Phase::Accounts},
        {"PersistentVolume", Phase::Storage},
        {"PersistentVolumeClaim", Phase::Storage},
        {"Pod", Phase::Workloads},
        {"ReplicationController", Phase::Workloads},
        {"ReplicaSet", Phase::Workloads},
        {"Deployment", Phase::Workloads},
        {"DaemonSet", Phase::Workloads},
        {"StatefulSet", Phase::Workloads},
        {"Job", Phase::Workloads},
        {"CronJob", Phase::Workloads},
        {"Ingress", Phase::Served},
        {"HorizontalPodAutoscaler", Phase::Served},
        {"PodDisruptionBudget", Phase::Served},
        {"ResourceQuota", Phase::Admission},
        {"APIService", Phase::Admission},
        {"MutatingWebhookConfiguration", Phase::Admission},
        {"ValidatingAdmissionPolicyBinding", Phase::Admission},
        {"ValidatingWebhookConfiguration", Phase::Admission}};
    const Resource &resource = resourceOf(kind);
    return resource.has(Resource::Custom) ? Phase::Served
                                          : phases.value(resource.kindName, Phase::Configuration);
}

bool isRestorable(const Object &object)
{
    const bool isControlled = !object.controllerUid.isEmpty();
    switch (object.key.kind) {
    case Kind::Event:
    case Kind::Node:
        return false;
    case Kind::Pod:
        return !isControlled && !isPodTerminal(object.json) && !isStaticPodUid(object.uid);
    case Kind::Job:
        return !isControlled && !isConditionTrue(object.json, "Complete") &&
               !isConditionTrue(object.json, "Failed");
    case Kind::ReplicaSet:
    case Kind::EndpointSlice:
        return !isControlled;
    case Kind::Endpoints:
        return hasManualAddresses(object);
    case Kind::ConfigMap:
        return object.key.name != kRootCaConfigMap &&
               object.key != Key{Kind::ConfigMap, "kube-system", kinds::kProxyConfigMap};
    default:
        const Kind kind = object.key.kind;
        if (kind == kinds::kCsiNode || kind == kinds::kVolumeAttachment ||
            kind == kinds::kStorageCapacity ||
            (kind == kinds::kClaim && kinds::isEphemeralClaim(object)))
            return false;
        const QString name = resourceOf(object.key.kind).qualifiedName();
        return name != u"leases.coordination.k8s.io" && name != u"controllerrevisions.apps";
    }
}

bool isRevision(const Object &object)
{
    const QString type = stringAt(object.json, "type");
    return object.key.kind == Kind::Secret &&
           (type == u"quarterdeck/revision" || type == u"helm.sh/release.v1");
}

QString applicationOf(const Object &object)
{
    if (const QString release = annotationOf(object.json, "meta.helm.sh/release-name");
        !release.isEmpty())
        return annotationOf(object.json, kReleaseNamespace) + u'/' + release;
    if (const QString owner = annotationOf(object.json, kApplicationOwner); !owner.isEmpty())
        return owner;
    const QString name =
        object.labels.value(isRevision(object) ? "name" : "app.kubernetes.io/instance");
    return name.isEmpty() || object.key.ns.isEmpty() ? QString() : object.key.ns + u'/' + name;
}

QString describe(const Key &key)
{
    return resourceOf(key.kind).kindName + u'/' + key.name;
}

QJsonObject manifestOf(const Object &saved, const QString &ns)
{
    QJsonObject json = saved.json;
    removeAt(json, "status");
    removeAt(json, "metadata");
    for (const char *path :
         {"metadata.name", "metadata.namespace", "metadata.labels", "metadata.annotations",
          "metadata.managedFields"})
        setAt(json, path, valueAt(saved.json, path));
    setEntry(json, "metadata.annotations", kOriginAnnotation, saved.uid);
    setEntry(json, "metadata.annotations", deploy::kRemovingAnnotation, QJsonValue::Undefined);
    // A revision keeps its place in the history.
    const auto createdMs = parseTime(stringAt(saved.json, "metadata.creationTimestamp"));
    if (isApplicationRevision(saved) && createdMs &&
        annotationOf(json, deploy::kRecordedAnnotation).isEmpty())
        setEntry(
            json, "metadata.annotations", deploy::kRecordedAnnotation, QString::number(*createdMs));
    dropGeneratedFields(saved.key.kind, json);
    if (!ns.isEmpty())
        moveToNamespace(saved.key, json, ns);
    return json;
}

QJsonObject withoutAllocations(QJsonObject service, bool keepsPorts)
{
    if (stringAt(service, "spec.clusterIP") != u"None") {
        removeAt(service, "spec.clusterIP");
        removeAt(service, "spec.clusterIPs");
    }
    if (!keepsPorts) {
        removeAt(service, "spec.healthCheckNodePort");
        editEach(service, "spec.ports", [](QJsonObject &port) { removeAt(port, "nodePort"); });
    }
    return service;
}

} // namespace qd::saved_objects
