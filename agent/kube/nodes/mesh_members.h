// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/key_mirror.h"
#include "shared/protocol/api/methods/mesh.h"
#include "shared/protocol/api/stored_record.h"

namespace qd::kube::nodes {

/// The mesh's members at or below `key` in the local replica; none if the cluster has no mesh.
/// Unreadable records are left out, as the mesh cannot reach their nodes either.
inline QList<api::MeshMember>
meshMembers(const store::StoreClient &store, const QString &key = api::kMeshMembersKey)
{
    static constexpr api::RecordFormat kFormat{"the mesh", 1, 64 << 10};
    QList<api::MeshMember> members;
    if (const auto listing = store.getLocal({.key = key, .recursive = true})) {
        store::forEachNode(listing->node, [&members](const store::Node &node) {
            if (const auto member = kFormat.decode<api::MeshMember>(node.value))
                members.append(*member);
        });
    }
    return members;
}

} // namespace qd::kube::nodes
