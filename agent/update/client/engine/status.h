// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/client/engine/record.h"
#include "agent/update/reboot/coordinator.h"
#include "shared/protocol/model/node_update.h"

namespace qd::update::client {

/// The steps of an attempt, in order. Any step may end it, after ReportingError if it failed.
enum class Phase { Idle, Checking, Available, Downloading, Finalizing, ReportingError };

/// Everything that the engine knows.
struct Status {
    QString version;
    QString board; ///< empty: the node has no slots
    std::optional<DiskView> disk;
    QString diskError;
    Record record;

    Phase phase = Phase::Idle;
    /// Of the last attempt: Idle, UpToDate, Waiting, Failed or ServerUnreachable.
    NodeUpdate::State outcome = NodeUpdate::State::Idle;
    QString outcomeReason;
    QString trialReason;
    QString failedVersion; ///< whose installation failed last
    QString failure;
    QString offeredVersion; ///< being installed, or held back by the policy
    qint64 doneBytes = 0;
    qint64 totalBytes = 0;
    QDateTime lastCheck;
    QDateTime nextCheck;

    bool isTrial() const { return disk && disk->isTrial(); }
    bool isInstalling() const { return phase > Phase::Checking && phase < Phase::ReportingError; }
    QString stagedVersion() const { return disk && !isTrial() ? disk->stagedVersion() : QString(); }
    /// The staged version, unless its rollout has been paused, halted or replaced.
    QString versionToBoot() const { return record.target.isWithheld ? QString() : stagedVersion(); }
};

/// Fails, with the reason, if the engine must not check now.
Result<void> mayCheck(const Status &status, const Settings &settings);
/// Fails, with the reason, if the engine does not want this offer.
Result<void> mayInstall(const Status &status, const Settings &settings, const omaha::Update &offer);
/// Fails unless a verified manifest matches the offer and fits this node.
Result<void>
checkManifest(const Status &status, const omaha::Update &offer, const Manifest &manifest);

NodeUpdate describe(const Status &status, const Settings &settings, const RebootStatus &reboot);
/// update_engine's CURRENT_OP.
QString operationName(const Status &status);
/// update_engine's code for a failed installation.
qint64 omahaErrorCode(const Error &error);

} // namespace qd::update::client
