// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_space.h"
#include "agent/containers/images/engine/records.h"

namespace qd::images {

using control::DiskSpace;

/// The names to remove from `unused`: those that have not been used for 14 days, and, if less than
/// 10 % of the disk is free, the least recently used until 15 % is free. A name that was used in
/// the last hour stays.
QStringList selectEvictions(QList<PulledImage> unused, qint64 nowSeconds, DiskSpace disk);

} // namespace qd::images
