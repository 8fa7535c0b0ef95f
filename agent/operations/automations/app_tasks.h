// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/definition.h"
#include "agent/operations/core/context.h"
#include "shared/protocol/api/app_task.h"

/// The rights and the lifetime of the built-in automations that work for an application.
namespace qd::automations {

/// Completes the result of applications::automationOf(). The task of a confined user is only a
/// viewer, and acts with a token that ends with the user's account or invitation.
Result<Definition>
withRightsOf(const operations::Context &context, const rpc::Caller &author, Definition definition);
/// Whether it is a task whose application has been removed.
bool isOrphaned(const kube::State &state, const Definition &definition);

} // namespace qd::automations
