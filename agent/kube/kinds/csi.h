// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/pod_tokens.h"
#include "agent/kube/kinds/storage.h"

/// The kinds of the Container Storage Interface, and the volumes of its drivers.
namespace qd::kube::kinds {

extern const Kind kCsiDriver;
extern const Kind kCsiNode;
extern const Kind kVolumeAttachment;
extern const Kind kStorageCapacity;
extern const Kind kVolumeAttributesClass;

/// On a claim: the node for which an external provisioner creates its volume.
inline const QString kSelectedNodeAnnotation = QStringLiteral("volume.kubernetes.io/selected-node");
/// On a Node: its ID for each driver, as JSON.
inline const QString kCsiNodeIdAnnotation = QStringLiteral("csi.volume.kubernetes.io/nodeid");
/// "true" on a `local` volume whose files get their pods' fsGroup.
inline const QString kFsGroupAnnotation = QStringLiteral("quarterdeck/fs-group");
/// On the volume of an ephemeral claim, which is gone when the data enters the trash.
inline const QString kEphemeralAnnotation = QStringLiteral("quarterdeck/ephemeral");
/// An alias of kLocalDriver, unless the cluster runs that provisioner.
inline const QString kK3sProvisioner = QStringLiteral("rancher.io/local-path");

bool isCsiDriverName(const QString &name);
void checkCsiDriverName(const admission::Field &name);
/// The field `csi` of a PersistentVolume.
void checkCsiSource(const admission::Field &source);
void checkAllowedTopologies(const admission::Field &terms);

/// A volume as its driver knows it.
struct CsiVolumeId {
    QString driver;
    QString handle;

    /// Empty unless the PersistentVolume belongs to a driver other than kLocalDriver.
    static std::optional<CsiVolumeId> of(const Object &volume);
    /// Its entry in a Node's status.volumesInUse.
    QString uniqueName() const { return "kubernetes.io/csi/" + driver + u'^' + handle; }
    Key attachmentKey(const QString &node) const;
    bool operator==(const CsiVolumeId &) const = default;
};

/// SHA-256 in hexadecimal, as in the names that Kubernetes derives for CSI.
QString csiDigest(const QString &text);
/// Empty if the driver has no CSIDriver object.
QJsonObject csiDriverSpec(const State &state, const QString &driver);
bool needsAttachment(const State &state, const QString &driver);
/// The driver's entry in a CSINode; empty if it is not registered there.
QJsonObject csiRegistration(const State &state, const QString &node, const QString &driver);
/// The Secrets of a PersistentVolume that a node passes to the driver.
QList<Key> nodeSecretsOf(const Object &volume);
/// The tokens that the drivers of a pod's volumes request.
QList<TokenSpec> csiTokenSpecsOf(const State &state, const QJsonObject &pod);

/// The claim of one of a pod's volumes. Its name is empty if the volume has none.
Key claimOfPodVolume(const QJsonObject &pod, const QJsonObject &volume);
/// Whether the claim was made for a pod's `ephemeral` volume.
bool isEphemeralClaim(const Object &claim);
/// Why the built-in provisioners cannot serve the claim; empty if they can.
QString builtInObstacle(const QJsonObject &claim);

} // namespace qd::kube::kinds
