// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/operations/core/records.h"
#include "agent/operations/trash/engine/entries.h"

namespace qd::trash {

/// The records of the trash on a voter, without the objects' bodies.
struct Catalog {
    store::StoreClient &store;
    const control::Membership &membership;
    operations::Records<Deleted> objects{
        store, kObjectRoot, [](const store::Node &node) { return decodeDeleted(node.value); }};
    operations::Records<NodeItem> items{
        store, itemDirectory("*"), [](const store::Node &node) -> Result<NodeItem> {
            QD_TRY_ASSIGN(item, decodeItem(node.value));
            return NodeItem{node.key.section(u'/', -3, -3), *item};
        }};
    operations::Records<Restore> restores{store, kRestoreRoot, kFormat};

    static QString nameOf(const NodeItem &each)
    {
        return each.machineId + "/trash/" + each.item.id;
    }
    QList<const operations::RecordMirror *> all() const { return {&objects, &items, &restores}; }

    /// Without the items of nodes that have left the cluster.
    Contents contents() const
    {
        Contents current{objects.all(), items.all(), restores.all()};
        current.items.removeIf(
            [nodes = nodeNames()](const QMap<QString, NodeItem>::iterator &each) {
                return !nodes.contains(each->machineId);
            });
        return current;
    }

    Result<kube::ObjectPtr> load(const QString &uid) const
    {
        const auto stored = store.getLocal({kObjectRoot + u'/' + uid});
        if (isKeyNotFound(stored))
            return fail(code::notFound, "An object has left the trash in the meantime");
        QD_TRY(stored);
        return decodeObject(stored->node.value);
    }

    NodeNames nodeNames() const
    {
        NodeNames names;
        if (!items.all().isEmpty() || !restores.all().isEmpty()) {
            for (const control::Member &member : membership.members())
                names.insert(member.nodeId, member.name);
        }
        return names;
    }
};

} // namespace qd::trash
