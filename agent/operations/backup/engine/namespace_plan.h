// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/backup/engine/records.h"

/// What the restore of a namespace, or of a part of it, has to do. Pure.
namespace qd::backup {

/// On a restored volume: the snapshot that it was filled from.
inline const QString kSnapshotAnnotation = QStringLiteral("quarterdeck/restored-snapshot");

struct Scope {
    QString ns;
    QString into;
    QString application = {}; ///< only this one
    QString claim = {};       ///< only this one
    bool operator==(const Scope &) const = default;
};

/// Whether the saved objects have anything in the scope. The claims and Secrets that a removed
/// application has left do not count as that application.
bool hasScope(const kube::State &saved, const Scope &scope);

/// Whether a pod, or the pods that a workload creates, mount the claim of this name.
bool usesClaim(const kube::Object &workload, const QString &claim);

struct VolumeToFill {
    SavedVolume source;
    kube::ObjectPtr volume; ///< to create once its data is on a node; it names the last node
};

/// In the order of execution, so that no claim exists before its data.
struct NamespacePlan {
    QList<VolumeToFill> volumes;
    QList<QJsonObject> pods;               ///< to place those
    std::vector<kube::ObjectPtr> released; ///< volumes in no backup that return to their claims
    std::vector<kube::ObjectPtr> objects;
    QStringList skipped;
};

struct NamespaceInput {
    const kube::State &saved;
    const kube::State &live;
    const Contents &contents;
    const Manifest &manifest;
    Scope scope;
    bool isChosen = false; ///< by the user; otherwise the plan fails if another backup may be meant
    QString newId;         ///< for the names of volumes
};

/// Leaves out the volumes that an earlier attempt has filled.
Result<NamespacePlan> planNamespaceRestore(const NamespaceInput &input);

} // namespace qd::backup
