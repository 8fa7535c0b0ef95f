// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

#include <QSocketNotifier>
#include <functional>
#include <memory>

namespace qd::network {

/// Reports kernel changes that may affect the overlay, from netlink events. It reports more than
/// necessary, including the overlay's own changes.
class KernelMonitor {
public:
    /// For links, addresses, routes and neighbours.
    static Result<std::unique_ptr<KernelMonitor>> open(std::function<void()> changed);
    /// For iptables' tables. Only its nftables back end has events. Null if the kernel lacks that.
    static std::unique_ptr<KernelMonitor> openFirewall(std::function<void()> changed);

    /// Link and neighbour events of other interfaces are ignored: containers cause many.
    /// Returns whether the interfaces are new.
    bool setInterfaces(int uplink, int device);

private:
    struct Subscription {
        FileDescriptor socket;
        std::unique_ptr<QSocketNotifier> notifier;
    };
    using Filter = std::function<bool(QByteArrayView datagram)>;

    KernelMonitor() = default;
    static Result<Subscription>
    subscribe(int protocol, quint32 groups, Filter isRelevant, std::function<void()> changed);
    bool affectsNetwork(QByteArrayView datagram) const;

    int m_uplink = 0;
    int m_device = 0;
    Subscription m_events;
};

} // namespace qd::network
