// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <algorithm>
#include <fnmatch.h>

namespace qd::units::bus {

/// Whether a name matches one of the globs, or there are none. As in systemd, a backslash is an
/// ordinary character. A regular expression would backtrack exponentially on "*a*a*a*a*b".
inline bool matchesPatterns(const QString &name, const QStringList &patterns)
{
    const QByteArray text = name.toUtf8();
    return patterns.isEmpty() || std::ranges::any_of(patterns, [&text](const QString &pattern) {
               return fnmatch(pattern.toUtf8().constData(), text.constData(), FNM_NOESCAPE) == 0;
           });
}

} // namespace qd::units::bus
