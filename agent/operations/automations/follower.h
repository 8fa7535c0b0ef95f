// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/definition.h"
#include "agent/operations/core/context.h"
#include "shared/protocol/api/methods/applications.h"

/// The built-in automation with which an application follows Git.
namespace qd::automations {

QString followerName(const QString &ns, const QString &application);
/// That of a confined user is only a viewer, and deploys with a token that ends with the user's.
Result<Definition> followerOf(
    const operations::Context &context, const rpc::Caller &author, const api::AppRepository &wish);
/// Whether it is a follower whose application has been removed.
bool isOrphaned(const kube::State &state, const Definition &definition);

} // namespace qd::automations
