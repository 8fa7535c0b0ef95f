// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "shared/protocol/deployment/target.h"

/// The leader's part of deploy::Target::checkDatabase() and switchToUpgraded(). The caller has
/// authorized the author.
namespace qd::deployments {

/// `restoredDirectories` is set if the deployment restores only those of its claims.
Task<deploy::DatabaseUpgrade> surveyDatabase(
    operations::Context context, deploy::Application app, deploy::DatabaseNeed need,
    QStringList restoredDirectories);
/// The outcome if the survey cannot read the image. Only what looks like a database gets the error.
Result<deploy::DatabaseUpgrade> withoutSurvey(const deploy::DatabaseNeed &need, const Error &cause);
/// `orderKey` exists in the store for as long as the deployment runs.
Task<> replaceWithUpgraded(
    operations::Context context, QString ns, deploy::DatabaseUpgrade upgrade, QString restoreId,
    QString orderKey);

} // namespace qd::deployments
