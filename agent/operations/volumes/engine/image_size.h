// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "shared/formats/kube/quantity.h"

namespace qd::volumes {

/// The size of the image for this capacity: whole mebibytes, from 32 MiB to 1 PiB.
inline qint64 imageBytesOf(qint64 capacity)
{
    constexpr qint64 unit = 1 << 20;
    return (std::clamp(capacity, 32 * unit, qint64(1) << 50) + unit - 1) / unit * unit;
}

inline qint64 imageBytesOf(const kube::Object &volume)
{
    return imageBytesOf(kube::unitsOf(kube::valueAt(volume.json, "spec.capacity.storage")));
}

} // namespace qd::volumes
