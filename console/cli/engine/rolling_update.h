// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonObject>

/// The decisions of `qdctl pod rolling-update`. All progress is recorded in the controllers'
/// annotations and replica counts, so an update can resume after any step.
namespace qd::cli {

struct RollingUpdate {
    QString oldName;
    QJsonObject manifest; ///< the new controller; empty with `image`
    QString image;
    QString newName; ///< with `image`; empty: the controller keeps its name
    QString labelKey = QStringLiteral("deployment"); ///< with `image`: separates the selectors
    bool rollback = false;
    bool waitsForReadiness = true;
};

struct UpdateStep {
    enum class Action { Wait, Create, Replace, Delete, DeleteKeepingPods };
    Action action = Action::Wait;
    /// To write or delete. Its resourceVersion makes the step conditional on the observed state.
    QJsonObject controller;
    QString message;          ///< what the step does, or what it waits for; may be empty
    bool afterPeriod = false; ///< to be taken only after the update period
    QString resultName = {};  ///< set in the last step: the controller that remains
};

/// `controllers` are the ReplicationControllers of the namespace.
Result<UpdateStep>
nextUpdateStep(const RollingUpdate &update, const QList<QJsonObject> &controllers);

/// The new controller of an update of `oldName` that is in progress; empty if there is none.
QString updateInProgress(const QString &oldName, const QList<QJsonObject> &controllers);

} // namespace qd::cli
