// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"

/// A restore drill runs a copy of an application in a namespace of its own. The name alone marks
/// that namespace, so its pods stay isolated while its objects are being deleted.
namespace qd::kube::drill {

/// Followed by 12 hexadecimal digits.
inline constexpr QLatin1String kPrefix("quarterdeck-drill-");
/// On such a namespace: the name of the one that it is a copy of.
inline constexpr QLatin1String kOriginalLabel("quarterdeck/drill-of");

inline bool isNamespace(const QString &name)
{
    return name.startsWith(kPrefix) && matchesWhole(name.mid(kPrefix.size()), "[0-9a-f]{12}");
}

/// Whether an object is in such a namespace, is one, or is one of its volumes, "NAMESPACE-N".
inline bool owns(const QString &ns, const QString &name)
{
    return isNamespace(ns.isEmpty() ? name.section(u'-', 0, 2) : ns);
}

} // namespace qd::kube::drill
