// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/fleetd.h"
#include "console/cli/fleetctl/ssh.h"

#include <QUrl>

namespace qd::fleetctl {

/// A fleetd behind an SSH server (F82): at a port that the server can reach, or at its own socket,
/// by the fleetctl that is installed there.
class TunnelFleetd final : public Fleetd {
public:
    /// Connects. code::badInput: no endpoint that a tunnel can lead to.
    static Result<std::unique_ptr<TunnelFleetd>> at(const QUrl &endpoint, int timeoutMs, Ssh &ssh);

    Result<Reply>
    ask(const QByteArray &method, const QString &path, const QByteArray &body) override;

private:
    TunnelFleetd(QUrl endpoint, int timeoutMs, ssh::Connection &server)
        : m_endpoint(std::move(endpoint))
        , m_timeoutMs(timeoutMs)
        , m_server(server)
    {
    }
    const QUrl m_endpoint;
    const int m_timeoutMs;
    ssh::Connection &m_server;
};

} // namespace qd::fleetctl
