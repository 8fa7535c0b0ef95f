// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/mesh_gate.h"

#include "shared/protocol/api/methods/mesh.h"

#include <QJsonDocument>

namespace qd::control {

Result<void> requireMeshAddress(
    const store::StoreClient &store, const Membership &membership, const QString &machineId,
    const QString &address)
{
    const auto isOnMesh = [&store](const Member &node) {
        if (node.worker) // a cluster that is restored without its mesh still lists them
            return false;
        const auto record =
            store.getLocal({.key = QLatin1String(api::kMeshMembersKey) + u'/' + node.nodeId});
        return record && QJsonDocument::fromJson(record->node.value)[u"address"] == node.address;
    };
    if (!store.getLocal({.key = api::kMeshMembersKey}) ||
        std::ranges::none_of(membership.members(), isOnMesh) || isOnMesh({machineId, {}, address}))
        return {};
    const QString advice = "This cluster uses a mesh. Add the machine with `qdctl node add`, or "
                           "with `quarterdeckd join`.";
    return fail(Error{code::badInput, advice}.with("reason", "mesh"));
}

bool needsMesh(const Error &error)
{
    return error.detail.value("reason") == u"mesh" || (error.cause && needsMesh(*error.cause));
}

} // namespace qd::control
