// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/disk_quota.h"

#include "agent/store/replica/space_watch.h"
#include "agent/store/v2/watch_hub.h"

#include <algorithm>

namespace qd::store {

DiskQuota DiskQuota::of(const wal::Space &space, qint64 segmentBytes)
{
    constexpr qint64 kMinPartBytes = 2LL * 1024 * 1024;
    if (!space.occupied)
        return {};
    // The oldest segment is partly obsolete and the newest is preallocated.
    const qint64 available =
        space.free + *space.occupied - SpaceWatch::minFree(space) - 2 * segmentBytes;
    const qint64 part = std::max(kMinPartBytes, available / 3);
    const qint64 history = std::min<qint64>(WatchHub::kWindowBytes, part / 2);
    return {part - history, history, part};
}

} // namespace qd::store
