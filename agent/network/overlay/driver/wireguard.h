// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/driver/netlink.h"
#include "agent/network/overlay/engine/wireguard_config.h"

namespace qd::network {

/// Returns the output of `wg`. Blocks.
Result<QByteArray> runWg(const QStringList &words, const QByteArray &input = {});

/// The node's WireGuard key and device, managed with the program `wg`. Every call blocks.
class WireGuard {
public:
    explicit WireGuard(QString keyPath)
        : m_keyPath(std::move(keyPath))
    {
    }

    /// Creates the private key at the first use. That key never leaves the node.
    Result<QByteArray> publicKey();
    /// Fails with what is missing.
    Result<void> checkTools(Netlink &netlink, bool needsKernel);
    /// Likewise, without creating the key.
    static Result<void> checkSupport(Netlink &netlink, bool needsKernel = false);
    /// Uses the kernel's driver, else wireguard-go. That is a daemon, which outlives the agent and
    /// exits when its device is removed.
    static Result<void> createDevice(Netlink &netlink, const QString &name);
    /// Keeps the sessions of unchanged peers. Adds the unusable peers to `peerErrors`.
    Result<void>
    configure(int device, const Assignment &assignment, QMap<Subnet, QString> &peerErrors);
    static Result<void> checkHandshakes(const Assignment &assignment);

private:
    QString m_keyPath;
    QByteArray m_privateKey;
    QByteArray m_publicKey;
    std::pair<int, QByteArray> m_configured; ///< the interface index and its configuration
};

} // namespace qd::network
