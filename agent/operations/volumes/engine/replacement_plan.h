// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/move_plan.h"
#include "shared/protocol/api/stored_record.h"

/// Gives several volumes other data: all or none of them, with one outage. Pure.
namespace qd::volumes {

/// One volume, and the installed copy that becomes its current one.
struct ReplacedVolume {
    QString name;
    QString uid;
    QString node;
    QString machineId;
    QString copyId;
    QString item; ///< the copy's trash::Item, in case the volume is deleted first
    /// If set, only these come from the copy. It gets the volume's other files before the switch.
    QStringList directories = {};
    QString point = {}; ///< the restore that had displaced the copy; an unused copy keeps that ID
    QD_FIELDS(name, uid, node, machineId, copyId, item, directories, point)

    kube::kinds::VolumeCopy copy() const { return {node, machineId, copyId}; }
};

struct Replacement {
    /// Stored by number.
    enum Stage {
        Preparing,  ///< the author is making the copies, and nothing has changed
        Stopping,   ///< the volumes are held, and their pods stop; it can still be abandoned
        Switching,  ///< there is no way back
        Converting, ///< replicated volumes become images again before their pods start
        Done,
        Abandoning, ///< the unused copies are handed to their volumes or to the trash
        Failed,
    };

    QString subject;             ///< for events
    QString author;              ///< the machine ID of the voter that stored it
    QList<ReplacedVolume> parts; ///< sorted by name, so that two holders cannot block each other
    bool fences = false;         ///< the displaced data is fenced instead of going to the trash
    /// The new copies exist nowhere else. So they are fenced if unused, and their node is awaited.
    bool isUnique = false;
    int stage = Preparing;
    /// The author is preparing as long as this store key has a value that begins so.
    QString guardKey = {};
    QString guardValue = {};
    QString message = {}; ///< why it was abandoned, or why its last step has failed
    QD_FIELDS(subject, author, parts, fences, isUnique, stage, guardKey, guardValue, message)

    bool isRunning() const { return stage != Done && stage != Failed; }
    bool isPartial() const
    {
        return std::ranges::any_of(
            parts, [](const ReplacedVolume &part) { return !part.directories.isEmpty(); });
    }
    bool mayHold() const { return stage >= Stopping && stage <= Converting; }
};

/// Below it, by ID: a Replacement. It stays for 7 days after its end, so that a caller that repeats
/// its step cannot request it twice.
inline const QString kReplacementRoot = QStringLiteral("/_qd/operations/voters/replacements");
inline constexpr api::RecordFormat kReplacementFormat{"a replacement of volumes", 1, 1 << 20};

/// On a volume, the ID of the last replacement that has switched it.
inline const QString kReplacedAnnotation = QStringLiteral("quarterdeck/replacement");

struct ReplacementInput {
    QString id;
    Replacement record;
    bool isGuarded = false; ///< see Replacement::guardKey
    qint64 idleMs = 0;      ///< since the last plan that had `isBusy`
};

/// Carry out the members in their order, and none after one that fails.
struct ReplacementPlan {
    QList<PlaceWrite> writes;
    Objects podsToStop;
    QList<PlaceWrite> switches;    ///< these also set kReplacedAnnotation, and mark stale pods
    QList<ReplacedVolume> orphans; ///< copies of volumes that are gone; they go to the trash
    Objects withStalePods;
    bool checksCopies = false; ///< abandon it instead, unless each node confirms its copy
    std::optional<Replacement> next;
    bool isBusy = true; ///< false while it only waits for a conversion to begin
};

ReplacementPlan planReplacement(const kube::State &state, const ReplacementInput &input);

/// Lets pods start on the volumes that no replacement needs to hold.
QList<PlaceWrite> planReleases(const kube::State &state, const QMap<QString, Replacement> &records);

} // namespace qd::volumes
