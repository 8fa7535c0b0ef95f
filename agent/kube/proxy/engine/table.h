// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/rules.h"

namespace qd::kube::proxy {

/// The desired content of the nftables table, and the scripts that bring the kernel there. If two
/// Services claim the same item, such as a port of an external IP, the first by key gets it.
class Table {
public:
    void set(const Key &service, ServiceRules rules);

    /// The script for the changes since the last call; empty if there are none.
    QByteArray takeChanges();
    /// The script for the whole table. Without `replace`, it fails if the table exists.
    QByteArray
    takeAll(bool replace, const network::Subnet &services = network::kDefaultServiceRange);
    /// The UDP frontends that the scripts so far have changed. A removed one has no backends.
    UdpRoutes takeUdpChanges() { return std::exchange(m_udpChanges, {}); }

    /// With the Service of each.
    const std::map<NodePort, Key> &nodePorts() const { return m_nodePorts; }

private:
    std::optional<QByteArray> valueOf(const Item &item) const;
    void remember(const Item &item);

    std::map<Key, ServiceRules> m_services;
    std::map<Item, std::set<Key>> m_claims;
    std::map<Item, std::optional<QByteArray>> m_applied; ///< of the items that may have changed
    UdpRoutes m_udpChanges;
    std::map<NodePort, Key> m_nodePorts;
};

} // namespace qd::kube::proxy
