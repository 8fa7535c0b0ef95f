// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/os/file_descriptor.h"

#include <QSocketNotifier>

namespace qd::network {

/// Runs nft, and watches for changes that other programs make to one table.
class Nftables {
public:
    Nftables(std::function<void()> tampered, QByteArray tableName, QByteArray family = "ip")
        : m_tampered(std::move(tampered))
        , m_tableName(std::move(tableName))
        , m_family(std::move(family))
    {
    }

    /// Applies the script as one transaction. Only one call may be in flight.
    Task<> apply(QByteArray script);
    /// Deletes the table, if it exists. Blocks.
    Result<void> removeNow() const;

private:
    Result<void> subscribe();
    void readEvents();

    std::function<void()> m_tampered;
    QByteArray m_tableName;
    QByteArray m_family;
    bool m_hasCrashed = false;
    FileDescriptor m_events;
    std::unique_ptr<QSocketNotifier> m_notifier;
    qint64 m_childPid = 0; ///< also its netlink port ID; 0 between calls
};

} // namespace qd::network
