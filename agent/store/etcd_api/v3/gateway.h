// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/grpc/server.h"

namespace qd::etcd::v3 {

/// Presents an HTTP/1.1 request to `start` as a call whose messages are JSON. The body of a
/// streaming call is a sequence of objects, and its response has one object per line.
void callThroughGateway(
    const http::Request &request, const http::Answer &answer, bool isStreaming,
    const std::function<void(const std::shared_ptr<grpc::ServerCall> &)> &start);

} // namespace qd::etcd::v3
