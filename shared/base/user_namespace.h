// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <cstdint>
#include <cstdio>

/// For a node in an unprivileged container. No Qt: the container monitor uses this too.
namespace qd {

/// How many group IDs the range of this process's user namespace has that starts at 0.
inline uint32_t mappedGroupCount()
{
    FILE *const map = fopen("/proc/self/gid_map", "re");
    uint32_t first = 1;
    uint32_t count = UINT32_MAX;
    // NOLINTNEXTLINE(cert-err34-c): the kernel writes these numbers
    while (map && first != 0 && fscanf(map, "%u %*u %u", &first, &count) == 2) {
    }
    if (map)
        fclose(map);
    return count;
}

inline bool isInUserNamespace()
{
    return mappedGroupCount() != UINT32_MAX;
}

/// An overlay marks replaced directories with trusted.* attributes, which only real root may use.
inline const char *overlayAttributeOption()
{
    return isInUserNamespace() ? ",userxattr" : "";
}

} // namespace qd
