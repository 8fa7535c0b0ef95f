// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/v3/api.h"

/// The bidirectional calls.
namespace qd::etcd::v3 {

/// On one member.
inline constexpr qint64 kMaxWatches = 200'000;
/// Requests of one stream that wait for this member's first contact with the cluster.
inline constexpr qsizetype kMaxWaitingBytes = 4 << 20;

using StreamFunction =
    std::shared_ptr<grpc::ServerCall::Listener>(const ContextPtr &, const CallPtr &);
using StreamMethod = StreamFunction *;

StreamFunction watchStream, keepAliveStream;

} // namespace qd::etcd::v3
