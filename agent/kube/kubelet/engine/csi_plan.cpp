// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/csi_plan.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kubelet::csi {
namespace {

QStringList accessModesOfUse(const Use &use)
{
    return use.volume ? stringsAt(use.volume->json, "spec.accessModes")
                      : QStringList{"ReadWriteOnce"};
}

AccessMode wireModeOf(const QString &mode, const Capabilities &driver)
{
    if (mode == u"ReadOnlyMany")
        return AccessMode::MultiNodeReader;
    if (mode == u"ReadWriteMany")
        return AccessMode::MultiNodeWriter;
    if (!driver.countsWriters)
        return AccessMode::SingleNodeWriter;
    return mode == u"ReadWriteOncePod" ? AccessMode::SingleNodeSingleWriter
                                       : AccessMode::SingleNodeMultiWriter;
}

bool isPublishedReadOnly(const Use &use)
{
    const auto isWritable = [&use](const QJsonObject &each) {
        return kinds::claimOfPodVolume(use.pod, each) == use.claim->key &&
               !boolAt(each, "persistentVolumeClaim.readOnly");
    };
    return boolAt(use.source(), "readOnly") ||
           (use.claim && std::ranges::none_of(objectsAt(use.pod, "spec.volumes"), isWritable));
}

} // namespace

QList<Use> usesOf(const State &state, const QJsonObject &pod)
{
    QList<Use> uses;
    for (const QJsonObject &entry : objectsAt(pod, "spec.volumes")) {
        if (entry.contains(u"csi")) {
            const QString digest =
                kinds::csiDigest(stringAt(pod, "metadata.uid") + stringAt(entry, "name"));
            uses.append({pod, entry, {stringAt(entry, "csi.driver"), "csi-" + digest}});
        }
        const ObjectPtr claim = state.find(kinds::claimOfPodVolume(pod, entry));
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        if (const auto id = volume ? kinds::CsiVolumeId::of(*volume) : std::nullopt)
            uses.append({pod, entry, *id, claim, volume});
    }
    return uses;
}

bool mountsKubeletDirectory(const QJsonObject &pod)
{
    return std::ranges::any_of(objectsAt(pod, "spec.volumes"), [](const QJsonObject &volume) {
        const QString path = stringAt(volume, "hostPath.path");
        return path.startsWith(kKubeletDirectory) && !path.contains(u"/device-plugins");
    });
}

QString targetPathOf(const QString &podUid, const QString &directory)
{
    return kKubeletDirectory + "/pods/" + podUid + "/volumes/kubernetes.io~csi/" + directory +
           "/mount";
}

QString stagingPathOf(const kinds::CsiVolumeId &id)
{
    Q_ASSERT(kinds::isCsiDriverName(id.driver));
    return kKubeletDirectory + "/plugins/kubernetes.io/csi/" + id.driver + u'/' +
           kinds::csiDigest(id.handle) + "/globalmount";
}

Result<StringMap> attachmentOf(const State &state, const Use &use)
{
    if (!use.volume || !kinds::needsAttachment(state, use.id.driver))
        return StringMap();
    const ObjectPtr attachment =
        state.find(use.id.attachmentKey(stringAt(use.pod, "spec.nodeName")));
    if (!attachment)
        return fail(
            code::notFound,
            "the volume is not attached to this node; another node may still use it");
    if (!attachment->deleting && boolAt(attachment->json, "status.attached"))
        return stringMapAt(attachment->json, "status.attachmentMetadata");
    const QString error = stringAt(
        attachment->json,
        attachment->deleting ? "status.detachError.message" : "status.attachError.message");
    if (!error.isEmpty())
        return fail(code::io, "the volume cannot be attached: " + error);
    return fail(code::notFound, "waiting for the external attacher of " + use.id.driver);
}

Result<Request> planRequest(const State &state, const Use &use, const Capabilities &driver)
{
    const QJsonObject spec = kinds::csiDriverSpec(state, use.id.driver);
    const QString lifecycle = use.volume ? "Persistent" : "Ephemeral";
    if (spec.isEmpty() ? !use.volume : !stringsAt(spec, "volumeLifecycleModes").contains(lifecycle))
        return invalid("no CSIDriver " + use.id.driver + " has the lifecycle mode " + lifecycle);
    if (!isDnsSubdomain(use.directory()) || !kinds::isCsiDriverName(use.id.driver))
        return invalid("invalid name");
    QD_TRY_ASSIGN(attachment, attachmentOf(state, use));
    const qint64 group = integerAt(use.pod, "spec.securityContext.fsGroup", -1);
    Request request{
        .handle = use.id.handle,
        .stagingPath = use.volume && driver.stages ? stagingPathOf(use.id) : QString(),
        .targetPath = targetPathOf(stringAt(use.pod, "metadata.uid"), use.directory()),
        .mode = wireModeOf(accessModesOfUse(use).value(0), driver),
        .fsType = stringAt(use.source(), "fsType"),
        .mountFlags = use.volume ? stringsAt(use.volume->json, "spec.mountOptions") : QStringList(),
        .mountGroup = driver.setsGroup && group >= 0 ? QString::number(group) : QString(),
        .readOnly = isPublishedReadOnly(use),
        .attachment = *attachment,
        .attributes = stringMapAt(use.source(), "volumeAttributes"),
        .podInfo = {}};
    if (boolAt(spec, "podInfoOnMount"))
        request.podInfo = {
            {"csi.storage.k8s.io/pod.name", stringAt(use.pod, "metadata.name")},
            {"csi.storage.k8s.io/pod.namespace", stringAt(use.pod, "metadata.namespace")},
            {"csi.storage.k8s.io/pod.uid", stringAt(use.pod, "metadata.uid")},
            {"csi.storage.k8s.io/serviceAccount.name",
             stringAt(use.pod, "spec.serviceAccountName")},
            {"csi.storage.k8s.io/ephemeral", use.volume ? "false" : "true"}};
    return request;
}

Result<StringMap> secretsOf(const State &state, const Use &use, const char *field)
{
    const QJsonObject reference = objectAt(use.source(), field);
    if (reference.isEmpty())
        return StringMap();
    const Key key{
        Kind::Secret,
        use.volume ? stringAt(reference, "namespace") : stringAt(use.pod, "metadata.namespace"),
        stringAt(reference, "name")};
    const ObjectPtr secret = state.find(key);
    if (!secret)
        return fail(code::notFound, "secret \"" + key.ns + u'/' + key.name + "\" not found");
    StringMap values = stringMapAt(secret->json, "data");
    for (QString &value : values) {
        const QByteArray bytes = QByteArray::fromBase64(value.toLatin1());
        if (!bytes.isValidUtf8())
            return invalid("secret \"" + key.name + "\" has a value that is not UTF-8");
        value = QString::fromUtf8(bytes);
    }
    return values;
}

bool takesFsGroup(const State &state, const Use &use, const Request &request)
{
    const QString policy = stringAt(kinds::csiDriverSpec(state, use.id.driver), "fsGroupPolicy");
    if (request.readOnly || !request.mountGroup.isEmpty() || policy == u"None")
        return false;
    return policy == u"File" ||
           (!request.fsType.isEmpty() && !accessModesOfUse(use).filter("Once").isEmpty());
}

bool awaitsExpansion(const Use &use)
{
    if (!use.claim || isPublishedReadOnly(use))
        return false;
    const QJsonObject &claim = use.claim->json;
    return unitsOf(valueAt(use.volume->json, "spec.capacity.storage")) >
               unitsOf(valueAt(claim, "status.capacity.storage")) &&
           (isConditionTrue(claim, "FileSystemResizePending") ||
            stringAt(claim, "status.allocatedResourceStatuses.storage") == u"NodeResizePending");
}

void markExpanded(QJsonObject &claim, const QJsonValue &size)
{
    setAt(claim, "status.capacity.storage", size);
    removeAt(claim, "status.allocatedResourceStatuses");
    QJsonArray others;
    for (const QJsonObject &condition : objectsAt(claim, "status.conditions")) {
        if (!stringAt(condition, "type").contains(u"Resiz"))
            others.append(condition);
    }
    setAt(
        claim, "status.conditions", others.isEmpty() ? QJsonValue(QJsonValue::Undefined) : others);
}

QJsonArray driverEntriesOf(const NodeInfos &drivers)
{
    QJsonArray entries;
    for (auto driver = drivers.begin(); driver != drivers.end(); ++driver) {
        QJsonObject entry{
            {"name", driver.key()}, {"nodeID", driver->id}, {"topologyKeys", QJsonValue()}};
        if (!driver->topology.isEmpty())
            setAt(entry, "topologyKeys", QJsonArray::fromStringList(driver->topology.keys()));
        if (driver->maxVolumes > 0)
            setAt(entry, "allocatable.count", driver->maxVolumes);
        entries.append(entry);
    }
    return entries;
}

Result<void> describeDrivers(QJsonObject &node, const NodeInfos &drivers)
{
    QJsonObject ids = parseJsonObject(annotationOf(node, kinds::kCsiNodeIdAnnotation).toUtf8())
                          .value_or(QJsonObject());
    for (auto driver = drivers.begin(); driver != drivers.end(); ++driver) {
        for (auto label = driver->topology.begin(); label != driver->topology.end(); ++label) {
            if (stringMapAt(node, "metadata.labels").value(label.key(), *label) != *label)
                return invalid(
                    "the node's label " + label.key() + " differs from the driver's " + *label);
            setEntry(node, "metadata.labels", label.key(), *label);
        }
        ids.insert(driver.key(), driver->id);
        setEntry(
            node, "metadata.annotations", kinds::kCsiNodeIdAnnotation,
            QString::fromUtf8(toCompactJson(ids)));
    }
    return {};
}

} // namespace qd::kube::kubelet::csi
