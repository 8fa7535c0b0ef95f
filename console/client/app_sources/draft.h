// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "console/client/compose/compose.h"
#include "shared/protocol/application/definition.h"

namespace qd::definition {

/// A change that is being prepared. A caller edits only its own part of `definition`.
struct Draft {
    Definition definition;
    Definition stored;
    deploy::Revision last; ///< its number is 0 if the application is not deployed
    QJsonObject kept;      ///< the Secret with `stored`, if a removal has kept that

    /// Newly converted files, whose objects will replace those of `definition`.
    std::optional<compose::Project> project;
    QStringList services;      ///< only these are taken from `project`; empty: all
    bool keepsInactive = true; ///< the deployed services of inactive profiles

    bool isImport = false;   ///< it replaces all settings, but names no restriction
    bool isRollback = false; ///< from rollbackTo()

    QString note;     ///< of the revision
    StringMap images; ///< as deploy::Application::images
    /// Edits the rendered objects for this deployment alone. It may be empty.
    std::function<void(Objects &)> adjust;
    QStringList warnings;
    QStringList doubts; ///< whether it is the same project; a user should confirm them
};

/// Completes `definition`: takes over the project, and reconciles the settings with the source.
/// Returns the nameOf() of each object that must stay as it is in the cluster. Pure.
Result<QStringList> settle(Draft &draft);
/// Returns to `history[index]` as toVersion() does, for a plan that the user reviews. Pure.
Result<Draft> rollbackTo(const QList<deploy::Revision> &history, qsizetype index);

} // namespace qd::definition
