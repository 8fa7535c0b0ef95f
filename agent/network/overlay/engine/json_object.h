// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonObject>

namespace qd::network {

/// For the configuration and for each lease.
inline constexpr qsizetype kMaxValueBytes = 16 << 10;

/// Checks the size and the depth, then parses.
Result<QJsonObject> parseJsonObject(const QByteArray &text);

/// Removes and returns a member. Like flannel, ignores the case of its name and treats null as
/// absent (undefined).
QJsonValue takeMember(QJsonObject &object, const char *name);

/// A user's text for a message: quoted, shortened, and without control characters.
QString quoted(const QString &text);

} // namespace qd::network
