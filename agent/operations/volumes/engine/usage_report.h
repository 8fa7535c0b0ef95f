// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/os/mounts.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::volumes {

inline constexpr api::RecordFormat kUsageFormat{"the volumes' usage", 1, 128 << 10};

/// Health reports a replicated volume above this.
inline constexpr int kFullPercent = 80;

struct VolumeUsage {
    QString volume;
    qint64 bytes = -1; ///< -1: unknown
    /// Of a replicated volume's own file system, which is smaller than its capacity.
    std::optional<int> spacePercent = {};
    std::optional<int> inodePercent = {};
    QD_FIELDS(volume, bytes, spacePercent, inodePercent)

    static VolumeUsage ofFileSystem(const QString &volume, const os::FileSystemUsage &figures)
    {
        const auto percent = [](quint64 used, quint64 free) {
            return used == 0 ? 0 : int((100 * used + used + free - 1) / (used + free));
        };
        return {
            volume, figures.usedBytes, percent(figures.usedBytes, figures.availableBytes),
            percent(figures.usedInodes, figures.availableInodes.value_or(0))};
    }
};

/// What a node has measured of its volumes.
struct UsageReport {
    QList<VolumeUsage> volumes;
    QD_FIELDS(volumes)

    VolumeUsage of(const QString &volume) const
    {
        const auto found = std::ranges::find(volumes, volume, &VolumeUsage::volume);
        return found == volumes.end() ? VolumeUsage() : *found;
    }
};

inline const QString kUsageSuffix = QStringLiteral("/volume-usage");

inline QString usageKey(const QString &machineId)
{
    return QString(operations::kNodeRoot) + u'/' + machineId + kUsageSuffix;
}

/// Small changes are not worth a write, unless they cross the capacity or change a percentage.
inline bool isNotableChange(const VolumeUsage &before, const VolumeUsage &after, qint64 capacity)
{
    return before.bytes < 0 || (before.bytes > capacity) != (after.bytes > capacity) ||
           before.spacePercent != after.spacePercent || before.inodePercent != after.inodePercent ||
           std::abs(after.bytes - before.bytes) > std::max<qint64>(before.bytes / 50, 256 << 10);
}

} // namespace qd::volumes
