// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/ui/window/automation/scenes.h"

/// What the files of scenes share.
namespace qd::window {

/// A scene that only opens a workspace, and what is done there.
Scene at(
    const QString &name, const QString &kind, const QString &workspace,
    const QStringList &acts = {});
/// The connection breaks while somebody is there.
Scene lost(const char *name, const char *workspace);

QList<Scene> fleetScenes();
QList<Scene> serviceScenes();
QList<Scene> terminalScenes();
QList<Scene> clusterScenes();

} // namespace qd::window
