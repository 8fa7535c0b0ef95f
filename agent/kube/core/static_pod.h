// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd::kube {

/// A static pod and its mirror pod share a UID with this prefix. No client can choose a UID.
inline constexpr QLatin1StringView kStaticUidPrefix("static-");

inline bool isStaticPodUid(const QString &uid)
{
    return uid.startsWith(kStaticUidPrefix);
}

} // namespace qd::kube
