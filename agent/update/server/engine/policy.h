// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/omaha/omaha.h"
#include "agent/update/server/engine/records.h"
#include "shared/protocol/model/cluster_event.h"

/// The rollout policy: functions from a ledger to its successor. The caller stores the successor
/// with compare-and-swap before it responds, so concurrent agents never exceed a quota.
namespace qd::update::server {

inline constexpr qint64 kRetryDelayMs = 10 * 60'000; ///< before a failed machine may try again
inline constexpr qsizetype kMaxSkippedVersions = 16;
inline constexpr qsizetype kMaxReportLength = 200;
inline const QString kPackageName = QStringLiteral("update.gz");

/// A request whose fields have been checked and bounded.
struct Inquiry {
    omaha::Request request;
    Origin origin = Origin::Member;
    QString name; ///< a member's name, or the caller's alias and address
};
/// Error: code::badInput.
Result<Inquiry> makeInquiry(omaha::Request request, Origin origin, const QString &name);

/// The ledger of the group's current rollout, given the stored one, which may be of an earlier one.
Ledger currentLedger(const GroupRecord &group, const Ledger &stored);
/// Whether a machine on this version is to install the group's target version.
bool needsUpdate(const GroupRecord &group, const QString &version);
/// Why no further machine may start now; empty: one may.
QString blocker(const GroupRecord &group, const Ledger &ledger, qint64 nowMs);
bool mayRetry(const Grant &failure, qint64 nowMs);

omaha::Response refusal(const omaha::Request &request, const QString &reason);
/// Applies the request's events to `ledger`, which must be the current one, and answers its check.
/// The codebase of an offer is relative: "BOARD/VERSION/".
omaha::Response decide(
    const Catalog &catalog, const GroupRecord &group, Ledger &ledger, const Inquiry &inquiry,
    qint64 nowMs);
/// Fails the machines that have reported no progress in time.
void expireGrants(const GroupRecord &group, Ledger &ledger, qint64 nowMs);
/// Frees the grant of a machine that has left the group or the cluster.
void forgetMachine(Ledger &ledger, const QString &machineId);
/// Lifts a halt. The failures so far no longer count.
void resumeRollout(Ledger &ledger);
/// Offers nothing more, until the rollout is resumed or the group has another target.
void cancelRollout(Ledger &ledger);
/// A rollback from this version, or a rollout of it that has halted; empty if none is on record.
QString versionFailure(const State &state, const QString &version);

/// The events that a change of the ledger stands for.
QList<ClusterEvent>
eventsBetween(const Ledger &before, const Ledger &after, const QString &group, Origin origin);

} // namespace qd::update::server
