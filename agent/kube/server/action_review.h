// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/call.h"

/// Submits requests that store no object to the admission webhooks and policies.
namespace qd::kube::server {

/// For exec, attach, portforward and proxy. Any other request passes.
Task<> reviewConnection(const Context &context, CallPtr call);
/// Produces the warnings.
Task<QStringList> reviewEviction(const Context &context, CallPtr call);

} // namespace qd::kube::server
