// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QStringList>

namespace qd::fleetctl {

/// Rows as fleetctl prints them: each cell but the last of a row filled up with tabs to the next
/// stop of 8 behind the widest of its column.
QString inColumns(const QList<QStringList> &rows);

} // namespace qd::fleetctl
