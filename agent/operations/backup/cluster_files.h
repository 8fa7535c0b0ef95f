// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/saved_store.h"
#include "agent/operations/backup/repository.h"
#include "agent/operations/core/context.h"

/// The part of a backup that every voter has: the store, the CA, the keys of encryption at rest,
/// imported images and releases. Paths in its snapshot are relative to the state directory.
namespace qd::backup {

inline const QString kWorkDirectory = QStringLiteral("/backup");
/// Holds what is copied before restic runs: store.v2, store.v3, pki, encryption and releases.
inline const QString kStage = QStringLiteral("backup/stage");
inline constexpr qsizetype kMaxKeyspaceBytes = 0xffff'ffff; ///< the limit of a snapshot's section
/// The target of `quarterdeckd restore`, until the agent has moved it into the store.
inline const QString kRestoredTargetFile = QStringLiteral("/backup/target.json");

/// Saves this node's store as of the task's start, and fills in the manifest. Returns what is
/// missing.
Task<QStringList>
saveClusterFiles(operations::Context context, Repository repository, Manifest *manifest);

/// From such a snapshot: a namespace's objects with its Secrets decrypted, and the cluster's
/// Namespaces, volumes and definitions.
Task<kube::State>
readSavedObjects(operations::Context context, Repository repository, QString snapshot, QString ns);

} // namespace qd::backup
