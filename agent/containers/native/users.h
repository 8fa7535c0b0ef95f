// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QList>

namespace qd::nativeruntime {

struct Credentials {
    qint64 uid = 0;
    qint64 gid = 0;
    QList<qint64> groups; ///< supplementary, including `gid`
    QString home;

    bool operator==(const Credentials &) const = default;
};

inline constexpr qsizetype kMaxAccountFileBytes = 4 << 20;
inline constexpr qsizetype kMaxGroups = 1024;

/// Resolves USER[:GROUP] against the contents of an image's /etc/passwd and /etc/group. Pure.
///
/// Digits alone are always an ID, which need not be listed; anything else must be a listed name.
/// An empty `spec` is ID 0. With an explicit group, the user's other groups are not added.
Result<Credentials>
resolveUser(const QString &spec, const QByteArray &passwd, const QByteArray &group);

} // namespace qd::nativeruntime
