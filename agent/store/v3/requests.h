// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/client.h"

#include <QByteArrayView>

/// What can be decided about a request without the keyspace.
namespace qd::kv {

inline constexpr size_t kMaxTxnOperations = 128;
inline constexpr qsizetype kMaxRequestBytes = 2L * 1024 * 1024;
inline constexpr qint64 kMinLeaseSeconds = 2;
inline constexpr qint64 kMaxLeaseSeconds = 9'000'000'000;

/// An error with etcd's text: "etcdserver: " and `text`.
tl::unexpected<Error> etcdError(const char *text);

Result<void> validate(const Request &request);

enum class Effect {
    LocalRead, ///< serializable
    Read,      ///< linearizable
    Release,   ///< a write that adds no data, and so is accepted above the quota
    Growth,
};
Effect effectOf(const Request &request);

/// As it is forwarded to the leader and stored in the log: its type in one byte, then etcd's
/// protobuf encoding.
QByteArray encodeRequest(const Request &request);
/// Also validates it.
Result<Request> decodeRequest(QByteArrayView bytes);

} // namespace qd::kv
