// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/redundancy_lists.h"

#include "agent/kube/kinds/storage.h"
#include "agent/operations/trash/engine/redundancy.h"

namespace qd::trash {

RedundancyLists::RedundancyLists(const operations::Context &context, const Catalog &catalog)
    : m_state(context.kubernetes.state())
    , m_catalog(catalog)
    , m_lists(context.agent.store, redundancyKey("*"), kRedundantFormat)
    , m_controller(
          context.runtime, {.name = "redundant copies",
                            .records = {&m_lists, &catalog.items},
                            .isRelevant =
                                [this](const kube::Change &change) {
                                    return !m_catalog.items.all().isEmpty() &&
                                           (change.kind() == kube::kinds::kVolume ||
                                            change.kind() == kube::Kind::Node);
                                },
                            .delayMs = 100,
                            .step = std::bind_front(&RedundancyLists::decide, this)})
{
}

void RedundancyLists::decide(operations::Step &step) const
{
    const QString suffix = u'/' + redundancyKey("*").section(u'/', -1);
    QMap<QString, RedundantItems> stale = m_lists.all();
    const QMap<QString, QStringList> wanted = redundantItemsOf(m_state, m_catalog.contents());
    for (const auto &[machineId, ids] : wanted.asKeyValueRange()) {
        const QString name = machineId + suffix;
        if (stale.take(name).ids != ids)
            step.act(name, m_lists.put(name, {ids}, m_lists.indexOf(name)));
    }
    for (const QString &name : stale.keys())
        step.act(name, m_lists.remove(name));
}

} // namespace qd::trash
