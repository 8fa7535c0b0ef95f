// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/trash/catalog.h"

namespace qd::trash {

/// On the leader, keeps each node's RedundantItems current. A worker cannot decide that itself,
/// because it does not receive the volumes of other nodes.
class RedundancyLists {
public:
    RedundancyLists(const operations::Context &context, const Catalog &catalog);

private:
    void decide(operations::Step &step) const;

    const kube::State &m_state;
    const Catalog &m_catalog;
    operations::Records<RedundantItems> m_lists;
    operations::Controller m_controller;
};

} // namespace qd::trash
