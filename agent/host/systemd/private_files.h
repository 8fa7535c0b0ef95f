// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>
#include <QString>

/// Keeps unit files that are not world-readable from callers with the viewer role.
namespace qd::fleet {

/// Whether every local user can read the file: its mode allows it, and so do the directories on the
/// way to it and to its target if it is a link. False if it does not exist.
bool isWorldReadable(const QString &path);

/// A unit's properties as a viewer may see them. If its unit file or a drop-in is not
/// world-readable, only the run-time state remains, and the property "Redacted" gives the reason.
QMap<QString, QString> propertiesForViewer(QMap<QString, QString> properties);

} // namespace qd::fleet
