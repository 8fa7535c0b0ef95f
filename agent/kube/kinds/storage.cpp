// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/storage.h"
#include "agent/kube/admission/storage_spec.h"
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/replication.h"
#include "agent/kube/kinds/shared_claims.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kClaimFields = R"(
@core
PersistentVolumeClaim kind: 1 metadata ObjectMeta; 2 spec PersistentVolumeClaimSpec;
  3 status PersistentVolumeClaimStatus;
PersistentVolumeClaimStatus: 1 phase string =Pending; 2 accessModes []string; 3 capacity {}quantity;
  4 conditions []PersistentVolumeClaimCondition keys=type merge; 5 allocatedResources {}quantity;
  7 allocatedResourceStatuses {}string; 8 currentVolumeAttributesClassName *string;
  9 modifyVolumeStatus *ModifyVolumeStatus;
PersistentVolumeClaimCondition: 1 type string !; 2 status string !; 3 lastProbeTime time;
  4 lastTransitionTime time; 5 reason string; 6 message string;
ModifyVolumeStatus: 1 targetVolumeAttributesClassName string; 2 status string !;
)";

constexpr const char *kVolumeFields = R"(
@core
PersistentVolume kind: 1 metadata ObjectMeta; 2 spec PersistentVolumeSpec;
  3 status PersistentVolumeStatus;
PersistentVolumeSpec: 1 capacity {}quantity; 2 - PersistentVolumeSource; 3 accessModes []string;
  4 claimRef *ObjectReference; 5 persistentVolumeReclaimPolicy string =Retain;
  6 storageClassName string; 7 mountOptions []string; 8 volumeMode *string =Filesystem;
  9 nodeAffinity *VolumeNodeAffinity; 10 volumeAttributesClassName *string;
PersistentVolumeStatus: 1 phase string =Pending; 2 message string; 3 reason string;
  4 lastPhaseTransitionTime *time;
PersistentVolumeSource: 1 gcePersistentDisk *GCEPersistentDiskVolumeSource;
  2 awsElasticBlockStore *AWSElasticBlockStoreVolumeSource; 3 hostPath *HostPathVolumeSource;
  4 glusterfs *GlusterfsPersistentVolumeSource; 5 nfs *NFSVolumeSource;
  6 rbd *RBDPersistentVolumeSource; 7 iscsi *ISCSIPersistentVolumeSource;
  8 cinder *CinderPersistentVolumeSource; 9 cephfs *CephFSPersistentVolumeSource;
  10 fc *FCVolumeSource; 11 flocker *FlockerVolumeSource; 12 flexVolume *FlexPersistentVolumeSource;
  13 azureFile *AzureFilePersistentVolumeSource; 14 vsphereVolume *VsphereVirtualDiskVolumeSource;
  15 quobyte *QuobyteVolumeSource; 16 azureDisk *AzureDiskVolumeSource;
  17 photonPersistentDisk *PhotonPersistentDiskVolumeSource;
  18 portworxVolume *PortworxVolumeSource; 19 scaleIO *ScaleIOPersistentVolumeSource;
  20 local *LocalVolumeSource; 21 storageos *StorageOSPersistentVolumeSource;
  22 csi *CSIPersistentVolumeSource;
VolumeNodeAffinity: 1 required *NodeSelector;
GlusterfsPersistentVolumeSource: 1 endpoints string !; 2 path string !; 3 readOnly bool;
  4 endpointsNamespace *string;
RBDPersistentVolumeSource: 1 monitors []string !; 2 image string !; 3 fsType string; 4 pool string;
  5 user string; 6 keyring string; 7 secretRef *SecretReference; 8 readOnly bool;
ISCSIPersistentVolumeSource: 1 targetPortal string !; 2 iqn string !; 3 lun int32 !;
  4 iscsiInterface string; 5 fsType string; 6 readOnly bool; 7 portals []string;
  8 chapAuthDiscovery bool; 11 chapAuthSession bool; 10 secretRef *SecretReference;
  12 initiatorName *string;
CinderPersistentVolumeSource: 1 volumeID string !; 2 fsType string; 3 readOnly bool;
  4 secretRef *SecretReference;
CephFSPersistentVolumeSource: 1 monitors []string !; 2 path string; 3 user string;
  4 secretFile string; 5 secretRef *SecretReference; 6 readOnly bool;
FlexPersistentVolumeSource: 1 driver string !; 2 fsType string; 3 secretRef *SecretReference;
  4 readOnly bool; 5 options {}string;
AzureFilePersistentVolumeSource: 1 secretName string !; 2 shareName string !; 3 readOnly bool;
  4 secretNamespace *string;
ScaleIOPersistentVolumeSource: 1 gateway string !; 2 system string !;
  3 secretRef *SecretReference !; 4 sslEnabled bool; 5 protectionDomain string;
  6 storagePool string; 7 storageMode string; 8 volumeName string; 9 fsType string;
  10 readOnly bool;
LocalVolumeSource: 1 path string !; 2 fsType *string;
StorageOSPersistentVolumeSource: 1 volumeName string; 2 volumeNamespace string; 3 fsType string;
  4 readOnly bool; 5 secretRef *ObjectReference;
CSIPersistentVolumeSource: 1 driver string !; 2 volumeHandle string !; 3 readOnly bool;
  4 fsType string; 5 volumeAttributes {}string; 6 controllerPublishSecretRef *SecretReference;
  7 nodeStageSecretRef *SecretReference; 8 nodePublishSecretRef *SecretReference;
  9 controllerExpandSecretRef *SecretReference; 10 nodeExpandSecretRef *SecretReference;
SecretReference atomic: 1 name string; 2 namespace string;
)";

constexpr const char *kStorageClassFields = R"(
@storage
StorageClass kind: 1 metadata ObjectMeta; 2 provisioner string !; 3 parameters {}string;
  4 reclaimPolicy *string =Delete; 5 mountOptions []string; 6 allowVolumeExpansion *bool;
  7 volumeBindingMode *string =Immediate; 8 allowedTopologies []TopologySelectorTerm;
@core
TopologySelectorTerm atomic: 1 matchLabelExpressions []TopologySelectorLabelRequirement;
TopologySelectorLabelRequirement: 1 key string !; 2 values []string !;
)";

const QString kDefaultStorageAnnotation =
    QStringLiteral("storageclass.kubernetes.io/is-default-class");
constexpr auto kRefuseStorage = admission::UnsupportedField::Verdict::Refuse;

void protectFromDeletion(const Write &write, QJsonObject &object)
{
    const QString &finalizer = write.key.kind == kClaim ? kClaimFinalizer : kVolumeFinalizer;
    QJsonArray finalizers = arrayAt(object, "metadata.finalizers");
    if (!valueAt(object, "metadata.deletionTimestamp").isString() &&
        !finalizers.contains(finalizer))
        setAt(object, "metadata.finalizers", finalizers << finalizer);
}

void completeClaim(const Write &write, QJsonObject &claim)
{
    protectFromDeletion(write, claim);
    setIfAbsent(claim, "spec.dataSourceRef", valueAt(claim, "spec.dataSource"));
    setIfAbsent(claim, "spec.dataSource", valueAt(claim, "spec.dataSourceRef"));
    if (const QString name = defaultStorageClass(write.state);
        write.previous.isEmpty() && !name.isEmpty())
        setIfAbsent(claim, "spec.storageClassName", name);
}

void validateClaim(const Field &claim, const QJsonObject &previous)
{
    checkClaimSpec(claim["spec"]);
    if (const QString mark = annotationOf(claim.value().toObject(), kReplicatedMark);
        !mark.isEmpty() && mark != u"true" && mark != u"false")
        claim["metadata.annotations"].invalid(kReplicatedMark + " must be true or false");
    if (previous.isEmpty())
        return;
    const QJsonObject spec = claim["spec"].value().toObject();
    QJsonObject allowed = objectAt(previous, "spec");
    for (const char *name : {"volumeName", "storageClassName"})
        setIfAbsent(allowed, name, valueAt(spec, name));
    const Field size = claim["spec.resources.requests.storage"];
    // An expansion that cannot complete may be reduced, and withdrawn unless a driver has begun it.
    const qint64 reached = unitsOf(valueAt(previous, "status.capacity.storage"));
    const bool hasBegun = !objectAt(previous, "status.allocatedResourceStatuses").isEmpty();
    const bool isRecovery =
        valueAt(previous, "status.allocatedResources").isObject() &&
        (unitsOf(size.value()) > reached || (unitsOf(size.value()) == reached && !hasBegun));
    if (!isRecovery &&
        unitsOf(size.value()) < unitsOf(valueAt(allowed, "resources.requests.storage")))
        size.forbidden("field can not be less than previous value");
    if (stringAt(previous, "status.phase") == u"Bound") {
        setAt(allowed, "resources.requests.storage", size.value());
        setAt(allowed, "volumeAttributesClassName", valueAt(spec, "volumeAttributesClassName"));
    }
    if (spec != allowed)
        claim["spec"].forbidden(
            "spec is immutable after creation except resources.requests for bound claims");
}

Result<void> admitClaim(const Write &write)
{
    QD_TRY(admitLink(write));
    if (const QString obstacle = builtInObstacle(write.object); !obstacle.isEmpty()) {
        const ObjectPtr next = makeObject(kClaim, write.object, 0);
        const ObjectPtr bound = boundVolumeOf(write.state, *next);
        const QString provisioner = provisionerOf(write.state, *next);
        if (builtInObstacle(write.previous).isEmpty() &&
            (bound ? !CsiVolumeId::of(*bound)
                   : provisioner == kLocalDriver || provisioner == kReplicatedProvisioner))
            return fail(forbiddenError(write.key, obstacle));
    }
    constexpr std::string_view size = "spec.resources.requests.storage";
    if (write.previous.isEmpty() ||
        unitsOf(valueAt(write.object, size)) == unitsOf(valueAt(write.previous, size)))
        return {};
    const ObjectPtr claim = makeObject(kClaim, write.previous, 0);
    const ObjectPtr volume = boundVolumeOf(write.state, *claim);
    const ObjectPtr storageClass = classOf(write.state, *claim);
    if (volume && valueAt(volume->json, "spec.csi").isObject() && storageClass &&
        boolAt(storageClass->json, "allowVolumeExpansion"))
        return {};
    return fail(forbiddenError(
        write.key, "only dynamically provisioned pvc can be resized and the storageclass that "
                   "provisions the pvc must support resize"));
}

/// An edit of claimRef must not release the data. A second apply of an export brings back the UID
/// of a claim that is gone, and the phase Released was about the previous claim.
void completeVolume(const Write &write, QJsonObject &volume)
{
    protectFromDeletion(write, volume);
    const QString uid = stringAt(volume, "spec.claimRef.uid");
    if (write.previous.isEmpty() || uid.isEmpty() ||
        uid == stringAt(write.previous, "spec.claimRef.uid"))
        return;
    const ObjectPtr claim = write.state.find(claimKeyOf(*makeObject(kVolume, volume, 0)));
    if (claim && claim->uid == uid)
        setAt(volume, "status.phase", "Available");
    else if (valueAt(volume, "spec.csi").isObject())
        setAt(volume, "spec.claimRef", valueAt(write.previous, "spec.claimRef"));
}

void validateVolume(const Field &volume, const QJsonObject &previous)
{
    const Field spec = volume["spec"];
    admission::checkStorageSpec(spec, spec["capacity.storage"]);
    if (spec["capacity"].value().toObject().size() > 1)
        spec["capacity"].invalid("may only have the resource storage");
    if (spec["nodeAffinity"].isPresent() && spec["nodeAffinity.required"].require())
        admission::checkNodeSelector(spec["nodeAffinity.required"]);
    admission::checkHostPathType(spec["hostPath.type"]);
    spec["persistentVolumeReclaimPolicy"].expectOneOf({"Delete", "Retain"});
    QJsonObject sources = spec.value().toObject();
    for (const char *name : {"capacity", "claimRef", "nodeAffinity"})
        removeAt(sources, name);
    QStringList types = sources.keys();
    types.removeIf([&](const QString &name) { return !sources.value(name).isObject(); });
    if (types.isEmpty())
        return spec.missing("must specify a volume type");
    const std::string type = types.last().toStdString();
    const Field source = spec[type];
    for (const QString &name : std::as_const(types)) {
        if (types.size() > 1)
            spec[name.toStdString()].forbidden("may not specify more than 1 volume type");
    }
    const bool hasDriver = type == "csi" && source["driver"].text() != kLocalDriver;
    if (type == "nfs")
        source["server"].require();
    else if (!hasDriver)
        spec.expectSupported(
            {{"mountOptions", kRefuseStorage, "only NFS and CSI volumes have options"}});
    if (!hasDriver)
        spec["volumeAttributesClassName"].expectAbsent("it needs a CSI driver");
    if (type == "hostPath" || type == "local" || type == "nfs")
        source["path"].expectAbsolutePath();
    else if (hasDriver)
        checkCsiSource(source);
    else if (type != "csi")
        return source.forbidden("not supported: use csi, hostPath, local or nfs");
    else if (
        source["volumeAttributes.node"].require() &&
        source["volumeHandle"].text() != volume["metadata.name"].text())
        source["volumeHandle"].invalid("must be the volume's name");
    if (type != "hostPath" && type != "nfs" && !hasDriver &&
        spec["nodeAffinity.required.nodeSelectorTerms"].isEmpty())
        spec["nodeAffinity"].missing("Local volume requires node affinity");
    if (!previous.isEmpty())
        source.expectUnchanged(valueAt(previous, "spec." + type));
    if (const QJsonValue affinity = valueAt(previous, "spec.nodeAffinity"); affinity.isObject())
        spec["nodeAffinity"].expectUnchanged(affinity);
}

void validateStorageClass(const Field &object, const QJsonObject &previous)
{
    const Field provisioner = object["provisioner"];
    if (provisioner.require() && !isQualifiedName(provisioner.text().toLower()))
        provisioner.invalid("must be a name with an optional DNS subdomain prefix");
    object["reclaimPolicy"].expectOneOf({"Delete", "Retain"});
    if (object["allowedTopologies"].value() != valueAt(previous, "allowedTopologies"))
        checkAllowedTopologies(object.strict()["allowedTopologies"]);
    const QStringList aliases{kLocalDriver, kK3sProvisioner};
    if (provisioner.text() == kK3sProvisioner && !object["parameters"].isEmpty())
        object["parameters"].warn("ignored, unless you run local-path-provisioner");
    if (!previous.isEmpty() && !(aliases.contains(provisioner.text()) &&
                                 aliases.contains(stringAt(previous, "provisioner"))))
        provisioner.expectUnchanged(valueAt(previous, "provisioner"));
    if (provisioner.text() == kLocalDriver || provisioner.text() == kReplicatedProvisioner) {
        if (!object["allowedTopologies"].isEmpty())
            object["allowedTopologies"].warn(
                "ignored: a volume is created on its first pod's node");
        object["volumeBindingMode"].expectOneOf({"WaitForFirstConsumer"});
        object.expectSupported(
            {{"parameters", kRefuseStorage, "this provisioner has none"},
             {"mountOptions", kRefuseStorage, "volumes are directories"}});
    } else {
        object["volumeBindingMode"].expectOneOf({"Immediate", "WaitForFirstConsumer"});
    }
    for (const char *name : {"parameters", "reclaimPolicy", "volumeBindingMode"}) {
        if (!previous.isEmpty())
            object[name].expectUnchanged(valueAt(previous, name));
    }
}

/// It has the name of k3s's class, which many values files give.
QList<QJsonObject> initialStorageClasses(const State &state)
{
    if (!state.all(kStorageClass).empty())
        return {};
    QJsonObject object = storageClassFor("local-path", kLocalDriver);
    setEntry(object, "metadata.annotations", kDefaultStorageAnnotation, "true");
    return {object, storageClassFor(kReplicatedClass, kReplicatedProvisioner)};
}

QString accessModesCell(const QJsonObject &json, std::string_view path)
{
    return stringsAt(json, path)
        .join(u',')
        .replace("ReadWrite", "RW")
        .replace("ReadOnly", "RO")
        .replace("Once", "O")
        .replace("Many", "X")
        .replace("Pod", "P");
}

QString storagePhaseCell(const Object &object)
{
    return object.deleting ? QStringLiteral("Terminating") : stringAt(object.json, "status.phase");
}

QJsonArray claimCells(const Object &claim, const QString &age, qint64)
{
    const QJsonObject &json = claim.json;
    return {
        claim.key.name,
        storagePhaseCell(claim),
        stringAt(json, "spec.volumeName"),
        stringAt(json, "status.capacity.storage"),
        accessModesCell(json, "status.accessModes"),
        stringAt(json, "spec.storageClassName"),
        cellAt(json, "spec.volumeAttributesClassName", "<unset>"),
        age,
        stringAt(json, "spec.volumeMode")};
}

QJsonArray volumeCells(const Object &volume, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(volume.json, "spec");
    const Key claim = claimKeyOf(volume);
    return {
        volume.key.name,
        stringAt(spec, "capacity.storage"),
        accessModesCell(spec, "accessModes"),
        stringAt(spec, "persistentVolumeReclaimPolicy"),
        storagePhaseCell(volume),
        claim.name.isEmpty() ? QString() : claim.ns + u'/' + claim.name,
        stringAt(spec, "storageClassName"),
        cellAt(spec, "volumeAttributesClassName", "<unset>"),
        stringAt(volume.json, "status.reason"),
        age,
        stringAt(spec, "volumeMode")};
}

QJsonArray storageClassCells(const Object &object, const QString &age, qint64)
{
    const QJsonObject &json = object.json;
    const bool isDefault = annotationOf(json, kDefaultStorageAnnotation) == u"true";
    return {
        object.key.name + (isDefault ? " (default)" : ""),
        stringAt(json, "provisioner"),
        stringAt(json, "reclaimPolicy"),
        stringAt(json, "volumeBindingMode"),
        boolAt(json, "allowVolumeExpansion"),
        age};
}

} // namespace

const Kind kClaim = define({
    .resource =
        {.kindName = "PersistentVolumeClaim",
         .plural = "persistentvolumeclaims",
         .shortName = "pvc",
         .traits = Resource::Namespaced | Resource::Status},
    .fields = kClaimFields,
    .complete = completeClaim,
    .validate = validateClaim,
    .admit = admitClaim,
    .columns = "Name,Status,Volume,Capacity,Access "
               "Modes,StorageClass,VolumeAttributesClass,Age,+VolumeMode",
    .cells = claimCells,
});

const Kind kVolume = define({
    .resource =
        {.kindName = "PersistentVolume",
         .plural = "persistentvolumes",
         .shortName = "pv",
         .traits = Resource::Status},
    .fields = kVolumeFields,
    .complete = completeVolume,
    .validate = validateVolume,
    .columns = "Name,Capacity,Access Modes,Reclaim Policy,Status,Claim,StorageClass,"
               "VolumeAttributesClass,Reason,Age,+VolumeMode",
    .cells = volumeCells,
});

const Kind kStorageClass = define({
    .resource =
        {.kindName = "StorageClass",
         .group = "storage.k8s.io",
         .plural = "storageclasses",
         .shortName = "sc"},
    .fields = kStorageClassFields,
    .validate = validateStorageClass,
    .columns = "Name,Provisioner,ReclaimPolicy,VolumeBindingMode,AllowVolumeExpansion,Age",
    .cells = storageClassCells,
    .initialObjects = initialStorageClasses,
});

void checkClaimSpec(const Field &spec)
{
    admission::checkClaimRequest(spec);
}

QString defaultStorageClass(const State &state)
{
    return defaultClassOf(state, kStorageClass, kDefaultStorageAnnotation);
}

} // namespace qd::kube::kinds
