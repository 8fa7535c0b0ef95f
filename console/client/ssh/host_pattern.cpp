// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/host_pattern.h"

namespace qd::ssh {
namespace {

/// Backtracks only to the last `*`, so the time is at most the product of the two lengths.
bool matchesWildcard(QStringView name, QStringView pattern)
{
    qsizetype inName = 0;
    qsizetype inPattern = 0;
    qsizetype star = -1;
    qsizetype starEnd = 0;
    while (inName < name.size()) {
        const bool hasMore = inPattern < pattern.size();
        if (hasMore && pattern[inPattern] == u'*') {
            star = inPattern++;
            starEnd = inName;
        } else if (hasMore && (pattern[inPattern] == u'?' || pattern[inPattern] == name[inName])) {
            ++inPattern;
            ++inName;
        } else if (star >= 0) {
            inPattern = star + 1;
            inName = ++starEnd;
        } else {
            return false;
        }
    }
    return pattern.mid(inPattern).count(u'*') == pattern.size() - inPattern;
}

} // namespace

bool matchesPatterns(const QString &name, const QStringList &patterns)
{
    bool matched = false;
    for (const QString &pattern : patterns) {
        const bool negated = pattern.startsWith(u'!');
        if (!matchesWildcard(name, QStringView(pattern).mid(negated ? 1 : 0)))
            continue;
        if (negated)
            return false;
        matched = true;
    }
    return matched;
}

} // namespace qd::ssh
