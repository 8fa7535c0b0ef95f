// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

/// The syntax of update.conf. Pure.
namespace qd::update {

inline constexpr qsizetype kMaxUpdateConfBytes = 65'536;

struct ConfValue {
    QString text;
    QString origin; ///< for messages: "/etc/coreos/update.conf, line 3"
};
using ConfValues = QMap<QString, ConfValue>;

/// Parses KEY=VALUE lines; the last line of a key wins. `name` names the file in origins and
/// errors.
Result<ConfValues> parseConf(const QByteArray &bytes, const QString &name);

/// Replaces the lines of the given keys and appends the missing ones. An empty value removes its
/// key. All other lines, the byte order mark and the line endings are kept.
Result<QByteArray> mergeConf(const QByteArray &bytes, const QMap<QString, QString> &changes);

} // namespace qd::update
