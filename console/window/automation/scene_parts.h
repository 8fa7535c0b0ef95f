// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/window/automation/scenes.h"

/// What the files of scenes share.
namespace qd::window {

enum Place { Nodes, Units, Raft, Store, Script, Journal, Fleet, Services, Terminal };

/// A scene that only goes to a place, and what is done there.
Scene at(const char *name, const char *kind, Place place, const QStringList &acts = {});
/// The connection breaks while somebody is there.
Scene lost(const char *name, Place place);

QList<Scene> fleetScenes();
QList<Scene> serviceScenes();
QList<Scene> terminalScenes();

} // namespace qd::window
