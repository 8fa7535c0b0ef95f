// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/trash_entry.h"

/// Operators name an entry by its ID, or by its name if no other entry has it.
namespace qd::api {

struct TrashRestore {
    QString name;
    bool replace = false; ///< also replace existing claims' data, Secrets and ConfigMaps
    bool partial = false; ///< a claim whose data has left the trash starts empty
    QD_FIELDS(name, replace, partial)
};

struct TrashRestored {
    QString name;
    QStringList restored; ///< "KIND/NAME"
    QStringList notes;    ///< what was skipped or changed
    QD_FIELDS(name, restored, notes)
};

struct TrashEmpty {
    QString name;
    bool all = false; ///< instead of a name
    QD_FIELDS(name, all)
};

/// One directory in a node's trash.
struct TrashItemRequest {
    QString id;
    QString volume = {}; ///< the persistent volume that gets it; empty for a container's volume
    QString copy = {};   ///< the new copy's ID, or the name of the container's new volume
    QD_FIELDS(id, volume, copy)
};

inline constexpr Collection<TrashEntry> kTrash{
    "trash", "id", "What was deleted and can be restored.", Access::Operator};
inline constexpr Method<NoParameters, Items<TrashEntry>> kTrashList{
    "trash.list", Access::Operator, "List what was deleted and can be restored.", Effect::Read};
inline constexpr Method<TrashRestore, TrashRestored> kTrashRestore{
    "trash.restore", Access::Admin, "Restore an entry of the trash with its objects and data."};
inline constexpr Method<TrashEmpty, Items<TrashEntry>> kTrashEmpty{
    "trash.empty", Access::Admin, "Delete entries of the trash permanently, and list them."};

inline constexpr Method<TrashItemRequest, void> kNodeTrashTake{
    "nodetrash.take", Access::Node, "Make a directory in this node's trash a volume again."};
inline constexpr Method<TrashItemRequest, void> kNodeTrashPurge{
    "nodetrash.purge", Access::Node, "Delete a directory in this node's trash."};

} // namespace qd::api
