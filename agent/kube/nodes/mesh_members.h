// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/members.h"
#include "agent/store/client/key_mirror.h"

namespace qd::kube::nodes {

/// The mesh's members at or below `key` in the local replica; none if the cluster has no mesh.
/// Unreadable records are left out, as the mesh cannot reach their nodes either.
inline QList<api::MeshMember>
meshMembers(const store::StoreClient &store, const QString &key = api::kMeshMembersKey)
{
    QList<api::MeshMember> members;
    if (const auto listing = store.getLocal({.key = key, .recursive = true})) {
        store::forEachNode(listing->node, [&members](const store::Node &node) {
            if (const auto member = qd::mesh::kMemberFormat.decode<api::MeshMember>(node.value))
                members.append(*member);
        });
    }
    return members;
}

} // namespace qd::kube::nodes
