// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/network_settings.h"
#include "agent/localcluster/relay.h"

namespace qd::host {

/// Keeps the rules of a node's relay in step with the node's listening ports and addresses.
class NodeRelay {
public:
    /// The namespaces must outlive this object.
    NodeRelay(NodeNetwork network, const NetworkNamespace &host, const NetworkNamespace &node);

    /// Fails if a port that the agent cannot do without is in use on the host.
    Result<void> start();
    /// Relays until one of the two descriptors is readable, and returns that one.
    int runUntilReadable(int first, int second);

private:
    void forgetAddresses();
    /// After a failure, the previous rules still apply.
    Result<void> updateRules();
    Relay::Rule inbound(quint16 port, quint32 target) const;

    NodeNetwork m_network;
    const NetworkNamespace &m_host;
    const NetworkNamespace &m_node;
    quint32 m_loopback;
    quint32 m_ip;
    FileDescriptor m_addressChanges;
    std::set<Relay::Rule> m_fixedRules;
    std::optional<std::set<quint32>> m_addresses; ///< of the node's interfaces
    bool m_isScanFailing = false;
    Relay m_relay;
};

} // namespace qd::host
