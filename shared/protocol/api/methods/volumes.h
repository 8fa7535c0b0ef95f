// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/volume.h"

/// Operators name a volume by its own name, or by its claim's "NAMESPACE/NAME".
namespace qd::api {

struct VolumeMove {
    QString name;
    QString node; ///< the target's name; empty: the scheduler chooses
    QD_FIELDS(name, node)
};

/// One directory of a volume.
struct VolumeCopy {
    QString name;
    QString copy; ///< its ID; empty for the directory that the volume was created with
    QByteArray description = {}; ///< for nodevolume.delete: its record in the trash
    QD_FIELDS(name, copy, description)
};

struct VolumeCopyFound {
    bool exists = false;
    QD_FIELDS(exists)
};

struct VolumeTransfer {
    QString name;
    QString copy;        ///< the ID of the new copy
    bool isLast = false; ///< the pods have stopped
    qint64 bytes = 0;    ///< the room that the receiver reserves; 0: unknown
    QD_FIELDS(name, copy, isLast, bytes)
};

struct VolumeSize {
    qint64 bytes = 0;
    QD_FIELDS(bytes)
};

struct VolumeReplicate {
    QString name;
    QString size = {}; ///< a larger capacity, such as "10Gi"
    bool undo = false;
    QD_FIELDS(name, size, undo)
};

struct ReplicaSpace {
    qint64 freeBytes = 0;
    QD_FIELDS(freeBytes)
};

struct NodeRisk {
    QString subject; ///< "cluster", "volume/NAMESPACE/CLAIM" or "pod/NAMESPACE/NAME"
    QString effect;  ///< "lost", "stops", "degrades" or "moves"
    QString message;
    QD_FIELDS(subject, effect, message)
};

inline constexpr Collection<LocalVolume> kVolumes{
    "volumes", "name", "The volumes that are directories on nodes."};
inline constexpr Method<NoParameters, Items<LocalVolume>> kVolumeList{
    "volume.list", Access::Viewer, "List the volumes that are directories on nodes."};
inline constexpr Method<VolumeMove, LocalVolume> kVolumeMove{
    "volume.move", Access::Operator, "Start moving a volume, with its pods' other volumes."};
inline constexpr Method<Name, void> kVolumeCancel{
    "volume.cancel", Access::Operator, "Cancel the requested move of a volume."};
inline constexpr Method<Name, Items<QString>> kVolumePrune{
    "volume.prune", Access::Admin,
    "Move the fenced copies of a volume to the trash, and list them."};

inline constexpr Method<VolumeReplicate, Name> kVolumeReplicate{
    "volume.replicate", Access::Operator, "Start converting a volume to two copies, or back."};
inline constexpr Method<Name, void> kVolumeAcceptLoss{
    "volume.acceptLoss", Access::Admin, "Continue with an outdated copy of a replicated volume."};
inline constexpr Method<NodeId, Items<NodeRisk>> kNodeRisks{
    "node.risks", Access::Viewer, "List what stops and what is lost if a node fails now."};

inline constexpr Method<NoParameters, ReplicaSpace> kNodeVolumeSpace{
    "nodevolume.space", Access::Node, "Check that this node can hold a replicated copy.",
    Effect::Read};
inline constexpr Method<VolumeTransfer, VolumeSize> kNodeVolumeMeasure{
    "nodevolume.measure", Access::Node, "Measure a moving volume.", Effect::Read};
inline constexpr Method<VolumeTransfer, RawBytes> kNodeVolumeReceive{
    "nodevolume.receive", Access::Node, "Write a copy of a moving volume, with rsync."};
inline constexpr Method<VolumeTransfer, RawBytes> kNodeVolumeSend{
    "nodevolume.send", Access::Node, "Read a moving volume, with rsync."};
inline constexpr Method<VolumeCopy, VolumeCopyFound> kNodeVolumeFind{
    "nodevolume.find", Access::Node, "Check that this node has a copy.", Effect::Read};
inline constexpr Method<VolumeCopy, VolumeCopyFound> kNodeVolumeFence{
    "nodevolume.fence", Access::Node, "Set an outdated copy aside."};
inline constexpr Method<VolumeCopy, void> kNodeVolumeDelete{
    "nodevolume.delete", Access::Node, "Move a copy that has been set aside to the trash."};

} // namespace qd::api
