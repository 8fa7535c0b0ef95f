// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/eviction.h"

#include "agent/containers/images/engine/limits.h"

#include <algorithm>

namespace qd::images {

QStringList selectEvictions(QList<PulledImage> unused, qint64 nowSeconds, DiskSpace disk)
{
    constexpr qint64 minIdleSeconds = 3'600;
    constexpr qint64 maxIdleSeconds = 14 * 24 * 3'600;
    std::sort(unused.begin(), unused.end(), [](const PulledImage &a, const PulledImage &b) {
        return std::tie(a.usedSeconds, a.name) < std::tie(b.usedSeconds, b.name);
    });
    const bool isLow = disk.freeBytes < disk.totalBytes / 10;
    qint64 missingBytes = isLow ? disk.totalBytes / 100 * 15 - disk.freeBytes : 0;
    QStringList names;
    for (const PulledImage &image : std::as_const(unused)) {
        const qint64 idleSeconds = missingBytes > 0 ? minIdleSeconds : maxIdleSeconds;
        if (image.usedSeconds > nowSeconds - idleSeconds)
            break;
        names.append(image.name);
        missingBytes -= std::clamp<qint64>(image.sizeBytes, 0, kMaxUnpackedBytes);
    }
    return names;
}

} // namespace qd::images
