// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/backup.h"

/// The steps of a backup that a voter requests from another node.
namespace qd::api {

struct BackupProbe {
    QString directory; ///< of a local repository; empty for a remote one
    QString sha256;    ///< of its configuration file
    QD_FIELDS(directory, sha256)
};

struct VolumeSnapshot {
    QString snapshot;  ///< restic's ID
    QString directory; ///< the snapshot's only top-level entry, which is the volume's root
    qint64 sizeBytes = 0;
    QString flaw = {};        ///< why it may differ from the volume at every instant; usually empty
    bool wasIdle = false;     ///< it was read in place, and nothing changed meanwhile
    bool hasRawLinks = false; ///< its tags hold symbolic links whose targets are not UTF-8
    qint64 pauseMs = 0;       ///< how long its pods were paused
    qint64 hookMs = 0;        ///< how long its hooks ran
    QD_FIELDS(snapshot, directory, sizeBytes, flaw, wasIdle, hasRawLinks, pauseMs, hookMs)
    bool operator==(const VolumeSnapshot &) const = default;
};

struct VolumeBackupStep {
    BackupTarget repository; ///< of this volume alone
    QString volume;
    QString copy;                 ///< the ID of the copy to read, or to create
    QString series;               ///< to save: the snapshot's tag
    VolumeSnapshot source = {};   ///< to restore
    QString idleParent = {};      ///< to save: the last snapshot with `wasIdle`, if any
    qint64 maxHookMs = 3'600'000; ///< to save: for both hooks together
    QD_FIELDS(repository, volume, copy, series, source, idleParent, maxHookMs)
};

struct VolumeOutcome {
    VolumeSnapshot saved;
    QString error = {}; ///< if it was not saved
    QD_FIELDS(saved, error)
};

inline constexpr Method<BackupProbe, void> kNodeBackupProbe{
    "nodebackup.probe", Access::Node, "Check that this node can take part in backups.",
    Effect::Read};
inline constexpr Method<VolumeBackupStep, VolumeSnapshot> kNodeBackupSave{
    "nodebackup.save", Access::Node, "Run the hooks of a volume on this node, and back it up."};
inline constexpr Method<Items<VolumeBackupStep>, Items<VolumeOutcome>> kNodeBackupSaveGroup{
    "nodebackup.saveGroup", Access::Node, "Back up volumes of this node as of one instant."};
inline constexpr Method<VolumeBackupStep, void> kNodeBackupFetch{
    "nodebackup.fetch", Access::Node, "Copy a volume from a backup to this node."};

} // namespace qd::api
