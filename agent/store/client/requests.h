// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

/// Builders for the common writes. A `ttl` is in seconds; 0 means that the key does not expire.
namespace qd::store {

WriteRequest putRequest(const QString &key, const QByteArray &value, qint64 ttl = 0);
/// Fails with code::keyExists if the key exists.
WriteRequest createRequest(const QString &key, const QByteArray &value, qint64 ttl = 0);
WriteRequest deleteRequest(const QString &key);
/// Makes the request conditional on the key's modified index. 0: the key must not exist.
WriteRequest ifUnchanged(WriteRequest request, quint64 modifiedIndex);

} // namespace qd::store
