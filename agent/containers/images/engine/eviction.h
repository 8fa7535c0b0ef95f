// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/records.h"

namespace qd::images {

struct DiskSpace {
    qint64 freeBytes = 0;
    qint64 totalBytes = 0;

    /// What images may take. The rest keeps the cluster store above its low-space alarm.
    qint64 usableBytes() const;
};

/// The names to remove from `unused`: those that have not been used for 14 days, and, if less than
/// 10 % of the disk is free, the least recently used until 15 % is free. A name that was used in
/// the last hour stays.
QStringList selectEvictions(QList<PulledImage> unused, qint64 nowSeconds, DiskSpace disk);

} // namespace qd::images
