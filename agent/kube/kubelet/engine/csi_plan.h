// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kubelet/engine/csi_messages.h"

/// What a node requests of a CSI driver, and what it reports.
namespace qd::kube::kubelet::csi {

/// Drivers' charts have this path.
inline const QString kKubeletDirectory = QStringLiteral("/var/lib/kubelet");

/// One CSI volume of one pod.
struct Use {
    QJsonObject pod;
    QJsonObject entry; ///< of the pod's volumes
    kinds::CsiVolumeId id;
    ObjectPtr claim = {}; ///< both are null for an inline volume
    ObjectPtr volume = {};

    QString name() const { return stringAt(entry, "name"); }
    QJsonObject source() const
    {
        return volume ? objectAt(volume->json, "spec.csi") : objectAt(entry, "csi");
    }
    /// The last but one name in the target path. Volumes of a pod that have one claim share it.
    QString directory() const { return volume ? volume->key.name : name(); }
};

/// Without the claims that are not bound.
QList<Use> usesOf(const State &state, const QJsonObject &pod);
/// Whether the pod has a hostPath that a driver would have.
bool mountsKubeletDirectory(const QJsonObject &pod);

QString targetPathOf(const QString &podUid, const QString &directory);
QString stagingPathOf(const kinds::CsiVolumeId &id);

/// The publish context. Fails with code::notFound while the volume is being attached.
Result<StringMap> attachmentOf(const State &state, const Use &use);
Result<Request> planRequest(const State &state, const Use &use, const Capabilities &driver);
/// `field` is "nodeStageSecretRef" or one of its siblings.
Result<StringMap> secretsOf(const State &state, const Use &use, const char *field);
/// Whether the kubelet gives the files to the pod's fsGroup.
bool takesFsGroup(const State &state, const Use &use, const Request &request);

/// The resizer has grown the volume, and left the rest to a node.
bool awaitsExpansion(const Use &use);
void markExpanded(QJsonObject &claim, const QJsonValue &size);

using NodeInfos = QMap<QString, NodeInfo>; ///< by driver
/// A CSINode's spec.drivers.
QJsonArray driverEntriesOf(const NodeInfos &drivers);
/// Adds the drivers' IDs and topology. Fails if a label has another value.
Result<void> describeDrivers(QJsonObject &node, const NodeInfos &drivers);

} // namespace qd::kube::kubelet::csi
