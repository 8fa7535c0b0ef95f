// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/store/client/store_client.h"
#include "shared/net/http/message.h"

/// The webhook with which a Git server reports a push. It only makes the follower poll now, so the
/// body is never parsed.
namespace qd::automations {

/// The Secret of the webhook with this path; null if there is none. It reads only memory, so a
/// request without the secret causes no work for the store.
kube::ObjectPtr findWebhook(const kube::State &state, QByteArrayView path);
/// Serves a path that findWebhook() knows. The task does not refer to `request`.
Task<http::Response> serveWebhook(
    store::StoreClient &store, const kube::Context &kubernetes, const http::Request &request);

} // namespace qd::automations
