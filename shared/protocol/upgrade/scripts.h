// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::upgrade {

/// The additions to JavaScript that releases up to 0.5 had and that a stored script uses, such as
/// "String.prototype.arg". It judges by the text, so it misses a use that depends on a value's
/// type, as in `"" + buffer`. The work is linear, and ends after the first 2 Mi characters.
QStringList qtAdditionsIn(const QString &source);

/// The calls that may now need consent, such as "trash.empty", unless the script gives consent
/// somewhere. By the text, a handle's `remove()` cannot be told from others, so it is missed.
QStringList unconsentedCallsIn(const QString &source);

} // namespace qd::upgrade
