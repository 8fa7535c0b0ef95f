// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/etcd/protection.h"
#include "agent/store/store_client.h"

namespace qd::etcd {

/// Forwards a walk of the tree to another visitor, without the secrets.
class SecretFilter final : public store::NodeVisitor {
public:
    explicit SecretFilter(store::NodeVisitor &next)
        : m_next(next)
    {
    }
    void enter(const store::PassedNode &node) override
    {
        if (!isSecretKey(node.key))
            m_next.enter(node);
    }
    void leave(const store::PassedNode &node) override
    {
        if (!isSecretKey(node.key))
            m_next.leave(node);
    }

private:
    store::NodeVisitor &m_next;
};

} // namespace qd::etcd
