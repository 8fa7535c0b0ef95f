// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::kube::server {

inline constexpr qsizetype kMaxDuplicateFields = 100;
inline constexpr size_t kMaxDuplicateDepth = 256;

/// Kubernetes' messages for the keys that a JSON or YAML body repeats within one mapping, up to the
/// limits above. The parsers keep only the last value. Any bytes are accepted.
QStringList duplicateFields(const QByteArray &body);

} // namespace qd::kube::server
