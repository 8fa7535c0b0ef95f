// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/access.h"
#include "shared/net/http/message.h"

#include <QString>

/// Classifies requests to the etcd API by the privilege that they need. Pure.
namespace qd::etcd {

enum class Protection : quint8 {
    None,     ///< open to every caller
    Filtered, ///< a read that may include secrets: unprivileged callers get it without them
    Denied,   ///< unprivileged callers are refused
};

/// The keys that a caller cannot read.
enum class Hidden : quint8 {
    Nothing,
    Secrets,     ///< for an unprivileged local user
    ClusterData, ///< for a client of a worker: /registry and /_coreos.com
};

/// What the sender of a request cannot read if it is unprivileged. Identifies the connection's
/// peer.
Hidden hiddenFrom(const http::Request &request);

/// A proxy sends this header for an unprivileged caller, and the member echoes it to confirm that
/// it removed the secrets. It can only reduce a request's privileges.
inline constexpr QByteArrayView kFilterHeader = "X-Quarterdeck-Filter-Secrets";

/// `key` is normalized.
bool isHiddenKey(QByteArrayView key, Hidden hidden);

/// For a request to /v2/keys. `key` is decoded, and need not be normalized.
Protection keyProtection(
    http::Method method, const QString &key, bool recursive, Hidden hidden = Hidden::Secrets);

/// For the v3 keys from `begin` up to `end`, which is empty if there is no upper bound: whether
/// writing (or reading) any of them needs a privileged caller.
bool isProtectedRange(
    const QByteArray &begin, const QByteArray &end, bool writes, Hidden hidden = Hidden::Secrets);

/// For any request, as it was received. Outside /v2/keys every change is protected, so a new route
/// is closed by default.
Protection requestProtection(const http::Request &request);

/// For a denial message, such as "read secrets".
const char *readAttempt(Hidden hidden);

/// The 403 response to a denied request, in the error format of the route.
http::Response denialResponse(const http::Request &request, bool isKeyRequest);

/// Whether a decoded, normalized path belongs to the keys API.
bool isKeysPath(QByteArrayView path);

} // namespace qd::etcd
