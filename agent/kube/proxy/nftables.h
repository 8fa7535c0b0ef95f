// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/file_descriptor.h"
#include "shared/base/task.h"

#include <QSocketNotifier>

namespace qd::kube::proxy {

/// Runs nft, and watches for changes that other programs make to the proxy's table.
class Nftables {
public:
    explicit Nftables(std::function<void()> tampered)
        : m_tampered(std::move(tampered))
    {
    }

    /// Applies the script as one transaction. Only one call may be in flight.
    Task<> apply(QByteArray script);

private:
    Result<void> subscribe();
    void readEvents();

    std::function<void()> m_tampered;
    FileDescriptor m_events;
    std::unique_ptr<QSocketNotifier> m_notifier;
    qint64 m_childPid = 0; ///< also its netlink port ID; 0 between calls
};

} // namespace qd::kube::proxy
