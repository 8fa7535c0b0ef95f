// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/fleet_task.h"

#include <QStringList>

namespace qd {

/// A drain lists a pod as the move of "pod/NAMESPACE/NAME", which cannot be a unit's name. Such a
/// move has no destination: Moving means terminating, and Moved means evicted.
inline const QString kPodMovePrefix = QStringLiteral("pod/");

inline bool isPodMove(const UnitMove &move)
{
    return move.unit.startsWith(kPodMovePrefix);
}

/// The reason of a drain that may delete pods without a controller. It is stored, so do not change
/// it.
inline const QString kForcedDrainReason = QStringLiteral("forced");

/// That of any other drain by an operator. A reboot's drain has another reason, or none.
inline const QString kRequestedDrainReason = QStringLiteral("requested");

inline bool movesVolumes(const FleetTask &drain)
{
    return drain.reason == kRequestedDrainReason || drain.reason == kForcedDrainReason;
}

/// Such a drain lists each volume as the move of "volume/NAME".
inline const QString kVolumeMovePrefix = QStringLiteral("volume/");

inline bool isVolumeMove(const UnitMove &move)
{
    return move.unit.startsWith(kVolumeMovePrefix);
}

/// The reason of a replicated volume that a reboot must not take down.
inline const QString kOnlyCopyReason = QStringLiteral("this node has its only current copy");

/// Starts the reason of a waiting pod that a reboot must not take down.
inline const QString kBudgetReason = QStringLiteral("it has a disruption budget");
/// Starts it if the budget allows no eviction now.
inline const QString kSpentBudgetReason = kBudgetReason + " that is used up";

/// Starts the reason of a pod whose end would complete the deletion of its claim.
inline const QString kDeletedClaimReason = QStringLiteral("its claim is deleted");

/// Part of the reason of a pod or unit that starts without some of its files on another node.
inline const QString kStartsEmptyReason = QStringLiteral("it starts without the files in ");

inline bool leavesData(const UnitMove &move)
{
    return move.reason.contains(kStartsEmptyReason);
}

/// A pod is Blocked only if it has no controller or a deleted claim, and the drain is not forced.
inline bool needsForce(const UnitMove &move)
{
    return isPodMove(move) && move.state == UnitMove::State::Blocked;
}

/// "NAMESPACE/NAME" of each pod that only a forced drain deletes.
inline QStringList podsNeedingForce(const QList<UnitMove> &moves)
{
    QStringList pods;
    for (const UnitMove &move : moves) {
        if (needsForce(move))
            pods.append(move.unit.mid(kPodMovePrefix.size()));
    }
    return pods;
}

/// Names the first pod that is blocked by a deleted claim, and what to do; empty if there is none.
inline QString deletedClaimObstacle(const QList<UnitMove> &moves)
{
    for (const UnitMove &move : moves) {
        if (needsForce(move) && move.reason.startsWith(kDeletedClaimReason))
            return move.unit + " would lose its volume: " + move.reason;
    }
    return {};
}

/// The first few of `pods`, for a message.
inline QString podListText(const QStringList &pods)
{
    constexpr qsizetype maxNames = 5;
    const QString listed = pods.mid(0, maxNames).join(QLatin1String(", "));
    const qsizetype more = pods.size() - maxNames;
    return more > 0 ? QStringLiteral("%1 and %2 more").arg(listed, QString::number(more)) : listed;
}

} // namespace qd
