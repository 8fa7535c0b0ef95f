// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/client.h"

#include <QThread>

namespace qd::systemd {

/// A Client for sequential command-line programs. Each call blocks until it completes; the client
/// runs on a thread of its own, so no nested event loop is needed. Never use it in the agent.
class BlockingClient {
public:
    explicit BlockingClient(Client::Setup setup);
    ~BlockingClient();
    Q_DISABLE_COPY_MOVE(BlockingClient)

    /// Fails with code::unreachable.
    Result<void> open();
    /// See Client::manager().
    Result<QVariantList> manager(const QString &method, const QVariantList &arguments);
    /// See Client::runJob(). Waits for the job's result without a time limit.
    Result<QString> runJob(const QString &method, const QVariantList &arguments);

private:
    QThread m_thread;
    Client *m_client; ///< lives on m_thread and is deleted when that finishes
};

} // namespace qd::systemd
