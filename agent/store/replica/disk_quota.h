// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/wal/disk.h"

#include <limits>

namespace qd::store {

/// How much the store may hold so that it can always compact its log. Pure.
///
/// Compaction writes a new snapshot before it deletes the old snapshot and the log. The space
/// available to the store is therefore split into three equal parts, one for each. A snapshot holds
/// the keys and the event history.
struct DiskQuota {
    static constexpr qint64 kUnlimited = std::numeric_limits<qint64>::max() / 4;

    qint64 keyBytes = kUnlimited;
    qint64 historyBytes = kUnlimited;
    /// Log entries written since the last snapshot.
    qint64 logBytes = kUnlimited;

    /// No limits if the disk does not report how much the store occupies.
    static DiskQuota of(const wal::Space &space, qint64 segmentBytes);

    /// Whether the disk can also hold the two older copies that are normally kept.
    bool fitsOlderSnapshots(qint64 snapshotBytes) const
    {
        return snapshotBytes <= (keyBytes + historyBytes) / 2;
    }
};

} // namespace qd::store
