// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::rpc {

/// The error for a name that this agent does not serve. `kind` is "method" or "collection".
inline Error unknownMethodError(const QString &kind, const QString &name)
{
    const QString message = QStringLiteral("There is no %1 \"%2\".").arg(kind, name);
    return {code::notFound, message, {{QStringLiteral("unknown"), kind}}, nullptr};
}

/// Whether the agent does not serve the requested method or collection. Some are missing on a
/// worker, and with an external etcd.
inline bool isUnknownMethod(const Error &error)
{
    return error.code == code::notFound && error.detail.contains(QStringLiteral("unknown"));
}

} // namespace qd::rpc
