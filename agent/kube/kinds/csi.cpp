// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/csi.h"

#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kCsiDriverFields = R"(
@storage
CSIDriver kind: 1 metadata ObjectMeta; 2 spec CSIDriverSpec !;
CSIDriverSpec: 1 attachRequired *bool; 2 podInfoOnMount *bool; 3 volumeLifecycleModes []string set;
  4 storageCapacity *bool; 5 fsGroupPolicy *string =ReadWriteOnceWithFSType;
  6 tokenRequests []CSITokenRequest; 7 requiresRepublish *bool; 8 seLinuxMount *bool;
  9 nodeAllocatableUpdatePeriodSeconds *int64;
CSITokenRequest: 1 audience string !; 2 expirationSeconds *int64;
)";

constexpr const char *kCsiNodeFields = R"(
@storage
CSINode kind: 1 metadata ObjectMeta; 2 spec CSINodeSpec !;
CSINodeSpec: 1 drivers []CSINodeDriver ! keys=name merge;
CSINodeDriver: 1 name string !; 2 nodeID string !; 3 topologyKeys []string keep;
  4 allocatable *VolumeNodeResources;
VolumeNodeResources: 1 count *int32;
)";

constexpr const char *kAttachmentFields = R"(
@storage
VolumeAttachment kind: 1 metadata ObjectMeta; 2 spec VolumeAttachmentSpec !;
  3 status VolumeAttachmentStatus;
VolumeAttachmentSpec: 1 attacher string !; 2 source VolumeAttachmentSource !; 3 nodeName string !;
VolumeAttachmentSource: 1 persistentVolumeName *string; 2 inlineVolumeSpec *PersistentVolumeSpec;
VolumeAttachmentStatus: 1 attached bool !; 2 attachmentMetadata {}string;
  3 attachError *VolumeError; 4 detachError *VolumeError;
VolumeError: 1 time time; 2 message string; 3 errorCode *int32;
)";

constexpr const char *kStorageCapacityFields = R"(
@storage
CSIStorageCapacity kind: 1 metadata ObjectMeta; 2 nodeTopology *LabelSelector;
  3 storageClassName string !; 4 capacity *quantity; 5 maximumVolumeSize *quantity;
)";

constexpr const char *kAttributesClassFields = R"(
@storage
VolumeAttributesClass kind: 1 metadata ObjectMeta; 2 driverName string !; 3 parameters {}string;
)";

void expectFixedStorageFields(
    const Field &object, const QJsonObject &previous, std::initializer_list<const char *> paths)
{
    for (const char *path : paths) {
        if (!previous.isEmpty())
            object[path].expectUnchanged(valueAt(previous, path));
    }
}

void completeCsiDriver(const Write &, QJsonObject &driver)
{
    setIfAbsent(driver, "spec.attachRequired", true);
    for (const char *path :
         {"spec.podInfoOnMount", "spec.storageCapacity", "spec.requiresRepublish",
          "spec.seLinuxMount"})
        setIfAbsent(driver, path, false);
    setIfAbsent(driver, "spec.volumeLifecycleModes", QJsonArray{"Persistent"});
}

void validateCsiDriver(const Field &driver, const QJsonObject &previous)
{
    const Field spec = driver["spec"];
    spec["fsGroupPolicy"].expectOneOf({"File", "None", "ReadWriteOnceWithFSType"});
    for (const Field &mode : spec["volumeLifecycleModes"].elements())
        mode.expectOneOf({"Persistent", "Ephemeral"});
    QSet<QString> audiences;
    for (const Field &request : spec["tokenRequests"].elements()) {
        request["audience"].expectUnique(audiences);
        request["expirationSeconds"].expectBetween(kMinTokenSeconds, qint64(1) << 32);
    }
    if (const Field period = spec["nodeAllocatableUpdatePeriodSeconds"]; period.isPresent())
        period.warn("ignored: the limit is read when the driver registers");
    expectFixedStorageFields(
        driver, previous, {"spec.attachRequired", "spec.volumeLifecycleModes"});
}

void validateCsiNode(const Field &node, const QJsonObject &previous)
{
    QSet<QString> names;
    for (const Field &driver : node["spec.drivers"].elements()) {
        checkCsiDriverName(driver["name"]);
        driver["name"].expectUnique(names);
        driver["nodeID"].require();
        driver["nodeID"].expectMaxLength(256);
        driver["allocatable.count"].expectAtLeast(0);
        QSet<QString> keys;
        for (const Field &key : driver["topologyKeys"].elements()) {
            key.require();
            key.expectQualifiedName();
            key.expectUnique(keys);
        }
        for (const QJsonObject &old : objectsAt(previous, "spec.drivers")) {
            if (stringAt(old, "name") == driver["name"].text())
                driver.expectUnchanged(old);
        }
    }
}

void validateAttachment(const Field &attachment, const QJsonObject &previous)
{
    const Field spec = attachment["spec"];
    checkCsiDriverName(spec["attacher"]);
    spec["nodeName"].require();
    spec["nodeName"].expectDnsSubdomain();
    const Field volume = spec["source.persistentVolumeName"];
    if (volume.isPresent() == spec["source.inlineVolumeSpec"].isPresent())
        spec["source"].missing(
            "must specify exactly one of inlineVolumeSpec and persistentVolumeName");
    else if (volume.isPresent() && volume.require())
        volume.expectDnsSubdomain();
    expectFixedStorageFields(attachment, previous, {"spec"});
}

void validateStorageCapacity(const Field &object, const QJsonObject &previous)
{
    admission::checkLabelSelector(object["nodeTopology"]);
    object["storageClassName"].require();
    object["storageClassName"].expectDnsSubdomain();
    if (milliOf(object["capacity"].value()) < 0)
        object["capacity"].invalid("must be greater than or equal to 0");
    expectFixedStorageFields(object, previous, {"nodeTopology", "storageClassName"});
}

void validateAttributesClass(const Field &object, const QJsonObject &previous)
{
    if (const Field name = object["driverName"]; name.require())
        name.with(name.text().toLower()).expectQualifiedName();
    if (object["parameters"].require() && object["parameters"].value().toObject().contains(u""))
        object["parameters"].invalid("a key may not be empty");
    expectFixedStorageFields(object, previous, {"driverName", "parameters"});
}

QJsonArray csiDriverCells(const Object &driver, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(driver.json, "spec");
    return {
        driver.key.name,
        boolAt(spec, "attachRequired"),
        boolAt(spec, "podInfoOnMount"),
        boolAt(spec, "storageCapacity"),
        orNone(pluck(spec, "tokenRequests", "audience").join(u','), "<unset>"),
        boolAt(spec, "requiresRepublish"),
        stringsAt(spec, "volumeLifecycleModes").join(u','),
        age};
}

QJsonArray attachmentCells(const Object &attachment, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(attachment.json, "spec");
    return {
        attachment.key.name,
        stringAt(spec, "attacher"),
        stringAt(spec, "source.persistentVolumeName"),
        stringAt(spec, "nodeName"),
        boolAt(attachment.json, "status.attached"),
        age};
}

} // namespace

const Kind kCsiDriver = define({
    .resource = {.kindName = "CSIDriver", .group = "storage.k8s.io", .plural = "csidrivers"},
    .fields = kCsiDriverFields,
    .complete = completeCsiDriver,
    .validate = validateCsiDriver,
    .columns = "Name,AttachRequired,PodInfoOnMount,StorageCapacity,TokenRequests,RequiresRepublish,"
               "Modes,Age",
    .cells = csiDriverCells,
});

const Kind kCsiNode = define({
    .resource = {.kindName = "CSINode", .group = "storage.k8s.io", .plural = "csinodes"},
    .fields = kCsiNodeFields,
    .validate = validateCsiNode,
    .columns = "Name,Drivers,Age",
    .cells =
        [](const Object &node, const QString &age, qint64) {
            return QJsonArray{node.key.name, arrayAt(node.json, "spec.drivers").size(), age};
        },
});

const Kind kVolumeAttachment = define({
    .resource =
        {.kindName = "VolumeAttachment",
         .group = "storage.k8s.io",
         .plural = "volumeattachments",
         .traits = Resource::Status},
    .fields = kAttachmentFields,
    .validate = validateAttachment,
    .columns = "Name,Attacher,PV,Node,Attached,Age",
    .cells = attachmentCells,
});

const Kind kStorageCapacity = define({
    .resource =
        {.kindName = "CSIStorageCapacity",
         .group = "storage.k8s.io",
         .plural = "csistoragecapacities",
         .traits = Resource::Namespaced},
    .fields = kStorageCapacityFields,
    .validate = validateStorageCapacity,
    .columns = "Name,StorageClassName,Capacity",
    .cells =
        [](const Object &object, const QString &, qint64) {
            return QJsonArray{
                object.key.name, stringAt(object.json, "storageClassName"),
                cellAt(object.json, "capacity", "<unset>")};
        },
});

const Kind kVolumeAttributesClass = define({
    .resource =
        {.kindName = "VolumeAttributesClass",
         .group = "storage.k8s.io",
         .plural = "volumeattributesclasses",
         .shortName = "vac"},
    .fields = kAttributesClassFields,
    .validate = validateAttributesClass,
    .columns = "Name,DriverName,Age",
    .cells =
        [](const Object &object, const QString &age, qint64) {
            return QJsonArray{object.key.name, stringAt(object.json, "driverName"), age};
        },
});

bool isCsiDriverName(const QString &name)
{
    return name.size() <= 63 && isDnsSubdomain(name.toLower());
}

void checkCsiDriverName(const Field &name)
{
    if (name.require() && !isCsiDriverName(name.text()))
        name.invalid("must be a DNS subdomain of at most 63 characters");
}

void checkCsiSource(const Field &source)
{
    checkCsiDriverName(source["driver"]);
    source["volumeHandle"].require();
    for (const char *field :
         {"controllerPublishSecretRef", "controllerExpandSecretRef", "nodeStageSecretRef",
          "nodePublishSecretRef", "nodeExpandSecretRef"}) {
        const Field secret = source[field];
        if (secret.isPresent() && secret["name"].require())
            secret["name"].expectDnsSubdomain();
        if (secret.isPresent() && secret["namespace"].require())
            secret["namespace"].expectDnsLabel();
    }
}

void checkAllowedTopologies(const Field &terms)
{
    QSet<QString> seen;
    for (const Field &term : terms.elements()) {
        const Field expressions = term["matchLabelExpressions"];
        expressions.with(QString::fromUtf8(toCompactJson(term.value().toObject())))
            .expectUnique(seen);
        QSet<QString> keys;
        for (const Field &expression : expressions.elements()) {
            expression["key"].require();
            expression["key"].expectQualifiedName();
            expression["key"].expectUnique(keys);
            expression["values"].require();
            QSet<QString> values;
            for (const Field &value : expression["values"].elements())
                value.expectUnique(values);
        }
    }
}

} // namespace qd::kube::kinds
