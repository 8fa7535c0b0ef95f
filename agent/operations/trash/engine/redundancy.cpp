// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/engine/redundancy.h"

#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/volumes/engine/target_choice.h"

#include <QSet>

namespace qd::trash {

QMap<QString, QStringList> redundantItemsOf(const kube::State &state, const Contents &contents)
{
    QList<NodeItem> candidates = contents.items.values();
    candidates.removeIf([](const NodeItem &each) {
        return each.item.reason != reason::kMoved || each.item.lineage.isEmpty();
    });
    if (candidates.isEmpty())
        return {};
    QSet<QString> machines;
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        if (volumes::reachableNode(state, key.name))
            machines.insert(kube::scheduling::machineIdOf(node->json));
    }
    QSet<QString> lineages;
    for (const auto &[key, volume] : state.all(kube::kinds::kVolume)) {
        const auto place = kube::kinds::VolumePlace::of(volume->json);
        if (machines.contains(place.current.machineId))
            lineages.insert(place.lineage);
    }
    for (const auto &[machineId, item] : contents.items) {
        if (item.reason == reason::kDeleted && machines.contains(machineId))
            lineages.insert(item.lineage);
    }
    QMap<QString, QStringList> redundant;
    for (const auto &[machineId, item] : std::as_const(candidates)) {
        if (lineages.contains(item.lineage))
            redundant[machineId].append(item.id); // the items are in the order of their keys
    }
    return redundant;
}

} // namespace qd::trash
