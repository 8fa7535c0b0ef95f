// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

/// The data on the nodes that have outlived a cluster which was then restored from a backup.
namespace qd::api {

struct SurvivingCopy {
    QString id;     ///< "NODE:DIRECTORY"
    QString volume; ///< its claim's "NAMESPACE/NAME"; empty if the cluster has no such volume
    QString state;  ///< "ready", or "waiting" until its node has joined
    QString message;
    QD_FIELDS(id, volume, state, message)
};

struct SurvivorAdoption {
    QString id;        ///< or the name of its volume, if that has no other surviving copy
    QString into = {}; ///< the volume that gets it; empty: its own
    QD_FIELDS(id, into)
};

struct SurvivorId {
    QString id; ///< as in SurvivorAdoption
    QD_FIELDS(id)
};

struct DirectoryRename {
    QString from;
    QString to;
    QD_FIELDS(from, to)
};

inline constexpr Method<NoParameters, Items<SurvivingCopy>> kVolumeSurvivors{
    "volume.survivors", Access::Viewer, "List the copies that are newer than the restored backup."};
inline constexpr Method<SurvivorAdoption, void> kVolumeAdopt{
    "volume.adopt", Access::Admin, "Make a surviving copy the data of a volume."};
inline constexpr Method<SurvivorId, void> kVolumeDecline{
    "volume.decline", Access::Admin, "Set a surviving copy aside, and keep the backup's data."};

inline constexpr Method<NoParameters, Items<QString>> kNodeVolumeDirectories{
    "nodevolume.directories", Access::Node, "List the volumes' directories on this node.",
    Effect::Read};
inline constexpr Method<DirectoryRename, void> kNodeVolumeRename{
    "nodevolume.rename", Access::Node, "Give a directory that no volume uses to a volume."};

} // namespace qd::api
