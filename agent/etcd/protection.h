// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/http/access.h"
#include "shared/http/message.h"

#include <QString>

/// Classifies requests to the etcd API by the privilege that they need. Pure.
namespace qd::etcd {

enum class Protection : quint8 {
    None,     ///< open to every caller
    Filtered, ///< a read that may include secrets: unprivileged callers get it without them
    Denied,   ///< unprivileged callers are refused
};

/// A proxy sends this header for an unprivileged caller, and the member echoes it to confirm that
/// it removed the secrets. It can only reduce a request's privileges.
inline constexpr QByteArrayView kFilterHeader = "X-Quarterdeck-Filter-Secrets";

/// Whether a normalized key is at or below /registry/secrets.
bool isSecretKey(QByteArrayView key);

/// For a request to /v2/keys. `key` is decoded, and need not be normalized.
Protection keyProtection(http::Method method, const QString &key, bool recursive);

/// For the v3 keys from `begin` up to `end`, which is empty if there is no upper bound: whether
/// writing (or reading) any of them needs a privileged caller.
bool isProtectedRange(const QByteArray &begin, const QByteArray &end, bool writes);

/// For any request, as it was received. Outside /v2/keys every change is protected, so a new route
/// is closed by default.
Protection requestProtection(const http::Request &request);

/// The 403 response to a denied request, in the error format of the route.
http::Response denialResponse(const http::Request &request, bool isKeyRequest);

/// Whether a decoded, normalized path belongs to the keys API.
bool isKeysPath(QByteArrayView path);

} // namespace qd::etcd
