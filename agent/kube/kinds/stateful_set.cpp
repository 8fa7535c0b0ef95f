// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kinds/workloads.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kStatefulSetFields = R"(
@apps
StatefulSet kind: 1 metadata ObjectMeta; 2 spec StatefulSetSpec; 3 status StatefulSetStatus;
StatefulSetSpec: 1 replicas *int32 =1; 2 selector *LabelSelector !; 3 template PodTemplateSpec !;
  4 volumeClaimTemplates []PersistentVolumeClaim; 5 serviceName string keep;
  6 podManagementPolicy string =OrderedReady; 7 updateStrategy StatefulSetUpdateStrategy;
  8 revisionHistoryLimit *int32 =10; 9 minReadySeconds int32;
  10 persistentVolumeClaimRetentionPolicy *StatefulSetPersistentVolumeClaimRetentionPolicy ={};
  11 ordinals *StatefulSetOrdinals;
StatefulSetStatus: 1 observedGeneration int64; 2 replicas int32 !; 3 readyReplicas int32;
  4 currentReplicas int32; 5 updatedReplicas int32; 6 currentRevision string;
  7 updateRevision string; 9 collisionCount *int32;
  10 conditions []StatefulSetCondition keys=type merge; 11 availableReplicas int32 keep;
StatefulSetUpdateStrategy: 1 type string =RollingUpdate;
  2 rollingUpdate *RollingUpdateStatefulSetStrategy;
StatefulSetPersistentVolumeClaimRetentionPolicy: 1 whenDeleted string =Retain;
  2 whenScaled string =Retain;
StatefulSetOrdinals: 1 start int32 keep;
StatefulSetCondition: 1 type string !; 2 status string !; 3 lastTransitionTime time;
  4 reason string; 5 message string;
RollingUpdateStatefulSetStrategy: 1 partition *int32 =0; 2 maxUnavailable *intstr;
)";

constexpr const char *kRevisionFields = R"(
@apps
ControllerRevision kind: 1 metadata ObjectMeta; 2 data raw; 3 revision int64 !;
)";

void defaultStatefulSetSpec(QJsonObject &spec)
{
    if (stringAt(spec, "updateStrategy.type").isEmpty())
        setIfAbsent(spec, "updateStrategy.rollingUpdate", QJsonObject());
    QJsonArray claims;
    for (QJsonObject claim : objectsAt(spec, "volumeClaimTemplates")) {
        claim.insert(u"apiVersion", "v1");
        claim.insert(u"kind", "PersistentVolumeClaim");
        claims.append(claim);
    }
    if (!claims.isEmpty())
        spec.insert(u"volumeClaimTemplates", claims);
}

void validateStatefulSet(const Field &set, const QJsonObject &previous)
{
    const Field spec = set["spec"];
    set["metadata.name"].expectDnsLabel();
    admission::checkWorkload(kStatefulSet, spec, {});
    spec["serviceName"].expectDnsLabel();
    spec["podManagementPolicy"].expectOneOf({"OrderedReady", "Parallel"});
    spec["ordinals.start"].expectAtLeast(0);
    for (const char *when : {"whenDeleted", "whenScaled"})
        spec["persistentVolumeClaimRetentionPolicy"][when].expectOneOf({"Retain", "Delete"});
    spec["updateStrategy.type"].expectOneOf({"OnDelete", "RollingUpdate"});
    const Field rolling = spec["updateStrategy.rollingUpdate"];
    if (spec["updateStrategy.type"].text() == u"OnDelete" && rolling.isPresent())
        rolling.invalid("only allowed for updateStrategy 'RollingUpdate'");
    rolling["partition"].expectAtLeast(0);
    if (const Field limit = rolling["maxUnavailable"]; limit.isPresent() && limit.number() != 1)
        limit.warn("ignored: pods are updated one at a time");
    QSet<QString> names;
    for (const Field &claim : spec["volumeClaimTemplates"].elements()) {
        claim["metadata.name"].require();
        claim["metadata.name"].expectDnsLabel();
        claim["metadata.name"].expectUnique(names);
        checkClaimSpec(claim["spec"]);
    }
    for (const char *name :
         {"selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"}) {
        if (!previous.isEmpty() && spec[name].value() != valueAt(objectAt(previous, "spec"), name))
            return spec.forbidden(
                "updates to statefulset spec for fields other than 'replicas', 'ordinals', "
                "'template', 'updateStrategy', 'revisionHistoryLimit', "
                "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden");
    }
}

QJsonArray statefulSetCells(const Object &set, const QString &age, qint64)
{
    constexpr std::string_view containers = "spec.template.spec.containers";
    return {
        set.key.name,
        ratio(integerAt(set.json, "status.readyReplicas"), integerAt(set.json, "spec.replicas")),
        age, pluck(set.json, containers, "name").join(u','),
        pluck(set.json, containers, "image").join(u',')};
}

void validateRevision(const Field &revision, const QJsonObject &previous)
{
    revision["revision"].expectAtLeast(0);
    if (!revision["data"].isPresent())
        revision["data"].missing("data is mandatory");
    if (!previous.isEmpty())
        revision["data"].expectUnchanged(valueAt(previous, "data"));
}

QJsonArray revisionCells(const Object &revision, const QString &age, qint64)
{
    const QJsonObject owner = objectsAt(revision.json, "metadata.ownerReferences").value(0);
    const QString controller = stringAt(owner, "kind").toLower() + u'.' +
                               stringAt(owner, "apiVersion").section(u'/', 0, 0) + u'/' +
                               stringAt(owner, "name");
    return {
        revision.key.name, owner.isEmpty() ? "<none>" : controller,
        integerAt(revision.json, "revision"), age};
}

} // namespace

const Kind kStatefulSet = define({
    .resource =
        {.kindName = "StatefulSet",
         .group = "apps",
         .plural = "statefulsets",
         .shortName = "sts",
         .traits = Resource::Namespaced | Resource::Status | Resource::InCategoryAll |
                   Resource::Generation | Resource::Scale},
    .fields = kStatefulSetFields,
    .defaults = {{"StatefulSetSpec", defaultStatefulSetSpec}},
    .validate = validateStatefulSet,
    .columns = "Name,Ready,Age,+Containers,+Images",
    .cells = statefulSetCells,
});

const Kind kControllerRevision = define({
    .resource =
        {.kindName = "ControllerRevision",
         .group = "apps",
         .plural = "controllerrevisions",
         .traits = Resource::Namespaced},
    .fields = kRevisionFields,
    .validate = validateRevision,
    .columns = "Name,Controller,Revision#,Age",
    .cells = revisionCells,
});

} // namespace qd::kube::kinds
