// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/trash/engine/items.h"
#include "agent/kube/core/state.h"
#include "agent/operations/core/keys.h"
#include "agent/store/client/store_client.h"

/// What the trash keeps in the store. Every key expires after kRetentionSeconds.
namespace qd::trash {

/// Below it, by UID: a line with a Deletion, and then the object as the registry stores it.
inline const QString kObjectRoot = operations::kSecretRoot + QStringLiteral("/trash");
/// Below it, by the entry's ID: a Restore.
inline const QString kRestoreRoot = operations::kVoterRoot + QStringLiteral("/trash");
/// Begins the ID of a restore that is a step of a deployment.
inline constexpr QLatin1String kOrderedPrefix("order-");
inline constexpr api::RecordFormat kFormat{"the trash", 1, 4 << 20};

/// What is stored about a deleted object.
struct Deletion {
    QString path; ///< its key in the store
    QString uid;
    qint64 deletedMs = 0;
    QString application = {};  ///< "NAMESPACE/NAME"
    QString namespaceUid = {}; ///< set if it is a namespace, or was deleted with one
    QStringList owners = {};   ///< UIDs
    QStringList needs = {};    ///< the paths of what it uses; a final '#' stands for any ordinal
    QString volume = {};       ///< of a bound claim
    bool isReclaimed = false;  ///< that volume's directory goes to its node's trash
    bool isUsed = false;       ///< a pod has run with it; otherwise it may have no directory
    qint64 createdMs = 0;      ///< 0: an earlier release has deleted it
    QString removal = {};      ///< the UID of the last revision, if a removal has deleted this
    qint64 revisionIndex = 0;  ///< the store index of its application's last revision then
    QD_FIELDS(
        path, uid, deletedMs, application, namespaceUid, owners, needs, volume, isReclaimed, isUsed,
        createdMs, removal, revisionIndex)
};

struct Deleted : Deletion {
    kube::Key key = {};
    qsizetype bytes = 0; ///< of the whole value
};

/// The write that saves `current` before the registry changes it to `next`. Empty unless that
/// begins the deletion of something that is worth restoring.
std::optional<store::WriteRequest> recordDeletion(
    const kube::State &state, const kube::Object &current, const QJsonObject &next, qint64 nowMs);
Result<Deleted> decodeDeleted(const QByteArray &value);
Result<kube::ObjectPtr> decodeObject(const QByteArray &value);

/// A directory in the trash of a node.
struct NodeItem {
    QString machineId;
    Item item;
    QD_FIELDS(machineId, item)
};

/// A requested restore, and how far it has come.
struct Restore {
    /// In this order. Each step can be repeated.
    enum Step { Plan, Volumes, Objects, CleanUp, Done, Failed };

    QString name;
    bool replace = false;
    bool partial = false;
    QString namespaceUid = {}; ///< includes the objects that its deletion has yet to reach
    QStringList objects = {};  ///< UIDs
    QList<NodeItem> items = {};
    QStringList emptyClaims = {}; ///< the UIDs of those that get a new volume
    QStringList replacing = {};   ///< the IDs of the items that go to an existing claim
    int step = Plan;
    bool hasBegun = false; ///< it has passed Plan, and so may have changed something
    QString message = {};  ///< why it waits or has failed
    QStringList restored = {};
    QStringList notes = {};
    QString replacement = {}; ///< the ID of the volumes::Replacement for `replacing`
    /// The restore whose displaced volumes it brings back together, in place of named items.
    QString undoes = {};
    QStringList skipped = {};     ///< the UIDs of objects that their application's record lacks
    QStringList directories = {}; ///< if set, the other files of a replaced volume stay
    QD_FIELDS(
        name, replace, partial, namespaceUid, objects, items, emptyClaims, replacing, step,
        hasBegun, message, restored, notes, replacement, undoes, skipped, directories)

    bool isRunning() const { return step < Done; }
};

struct Contents {
    QMap<QString, Deleted> objects;  ///< by UID
    QMap<QString, NodeItem> items;   ///< by key
    QMap<QString, Restore> restores; ///< by ID
};

/// The claim named "NAMESPACE/NAME".
kube::Key claimNamed(const QString &name);

} // namespace qd::trash
