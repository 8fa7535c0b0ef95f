// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::volumes {

inline constexpr api::RecordFormat kUsageFormat{"the volumes' usage", 1, 128 << 10};

struct VolumeUsage {
    QString volume;
    qint64 bytes = 0;
    QD_FIELDS(volume, bytes)
};

/// What a node has measured of its volumes.
struct UsageReport {
    QList<VolumeUsage> volumes;
    QD_FIELDS(volumes)

    /// -1 if it is unknown.
    qint64 bytesOf(const QString &volume) const
    {
        const auto found = std::ranges::find(volumes, volume, &VolumeUsage::volume);
        return found == volumes.end() ? -1 : found->bytes;
    }
};

inline const QString kUsageSuffix = QStringLiteral("/volume-usage");

inline QString usageKey(const QString &machineId)
{
    return QString(operations::kNodeRoot) + u'/' + machineId + kUsageSuffix;
}

/// Small changes are not worth a write, unless they cross the capacity.
inline bool isNotableChange(qint64 before, qint64 after, qint64 capacity)
{
    return before < 0 || (before > capacity) != (after > capacity) ||
           std::abs(after - before) > std::max<qint64>(before / 50, 256 << 10);
}

} // namespace qd::volumes
