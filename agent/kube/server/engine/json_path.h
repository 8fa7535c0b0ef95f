// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QJsonValue>

namespace qd::kube::server {

inline constexpr qsizetype kMaxJsonPathLength = 512;

/// The first value that a printer column's JSONPath selects. It supports `.name`, `['name']`,
/// `[INDEX]`, `[*]` and `[?(@.path=="text")]`, also with `!=`. Undefined for anything else.
QJsonValue firstAtJsonPath(const QJsonValue &root, const QString &path);

} // namespace qd::kube::server
