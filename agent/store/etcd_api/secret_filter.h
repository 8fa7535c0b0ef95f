// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"
#include "agent/store/etcd_api/protection.h"

namespace qd::etcd {

/// Forwards a walk of the tree to another visitor, without the hidden keys.
class SecretFilter final : public store::NodeVisitor {
public:
    SecretFilter(store::NodeVisitor &next, Hidden hidden)
        : m_next(next)
        , m_hidden(hidden)
    {
    }
    void enter(const store::PassedNode &node) override
    {
        if (!isHiddenKey(node.key, m_hidden))
            m_next.enter(node);
    }
    void leave(const store::PassedNode &node) override
    {
        if (!isHiddenKey(node.key, m_hidden))
            m_next.leave(node);
    }

private:
    store::NodeVisitor &m_next;
    Hidden m_hidden;
};

} // namespace qd::etcd
