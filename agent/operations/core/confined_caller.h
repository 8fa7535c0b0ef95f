// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/rbac.h"
#include "shared/net/rpc/methods.h"

/// For the methods that the API server offers to users who are confined to namespaces.
namespace qd::operations {

inline bool isConfined(const rpc::Caller &caller)
{
    return caller.origin.startsWith(kube::rbac::kAccountPrefix);
}

/// What is older than a namespace belongs to an earlier one, which may have had other users.
inline bool predatesNamespace(const kube::State &state, const QString &ns, qint64 timeMs)
{
    const kube::ObjectPtr found = state.find({kube::Kind::Namespace, {}, ns});
    return !found ||
           timeMs < kube::parseTime(kube::stringAt(found->json, "metadata.creationTimestamp"));
}

} // namespace qd::operations
