// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/pod_access.h"
#include "agent/kube/server/authenticator.h"
#include "agent/kube/server/call.h"
#include "agent/kube/server/engine/view.h"

/// The handlers of authorized requests. The references must outlive the tasks.
namespace qd::kube::server {

// components.cpp
Task<http::Response>
serveComponents(const Context &context, CallPtr call, std::function<bool()> hasLeader);

// documents.cpp
/// The version, discovery and OpenAPI.
Task<http::Response> serveDocument(const Context &context, CallPtr call, QStringList path);

// proxy.cpp
/// These respond themselves, unless they fail.
Task<> serveProxy(const Context &context, CallPtr call);
Task<> serveAggregated(
    const Context &context, CallPtr call, ObjectPtr apiService, security::Authority authority);

// reads.cpp
/// These two call the kind's conversion webhook, if necessary.
Task<ObjectPtr> inRequestVersion(const Context &context, const Call &call, ObjectPtr object);
Task<http::Response> listResponse(const Context &context, View view, Page page, quint64 revision);
/// Get and list.
Task<http::Response> serveRead(const Context &context, CallPtr call);
Task<http::Response> serveMetrics(const Context &context, PodAccess &pods, CallPtr call);

// reviews.cpp
/// Every review but that of a token.
Task<http::Response> serveReview(const Context &context, CallPtr call);

// watch.cpp
/// Responds itself, unless it fails.
Task<> serveWatch(const Context &context, CallPtr call);

// writes.cpp
/// Create, update and patch, also of the status.
Task<http::Response> serveWrite(const Context &context, CallPtr call);
Task<http::Response> serveDelete(const Context &context, CallPtr call);
Task<http::Response> serveDeleteCollection(const Context &context, CallPtr call);
Task<http::Response> serveEviction(const Context &context, CallPtr call);
Task<http::Response> serveScale(const Context &context, CallPtr call);
Task<http::Response> serveBinding(const Context &context, CallPtr call);
Task<http::Response> serveFinalize(const Context &context, CallPtr call);

} // namespace qd::kube::server
