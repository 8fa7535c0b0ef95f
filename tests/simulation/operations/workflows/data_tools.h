// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/files.h"

#include <QStringList>

/// Stand-ins for restic, rsync, du and rm.
namespace qd::opsim {

struct Snapshot {
    QStringList tags;
    Files files;
};

/// By location, and by the snapshots' IDs.
inline QMap<QString, QMap<QString, Snapshot>> g_repositories;

void installDataTools();
/// As `restic snapshots --json`.
QByteArray listSnapshots(const QString &location);

} // namespace qd::opsim
