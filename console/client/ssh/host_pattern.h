// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::ssh {

/// OpenSSH's pattern lists, with the wildcards `*` and `?`. True if a pattern matches and no
/// negated one (`!pattern`) does.
bool matchesPatterns(const QString &name, const QStringList &patterns);

} // namespace qd::ssh
