// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/fleetd.h"
#include "console/client/session/client.h"

namespace qd::fleetctl {

/// fleet's API by way of an agent's control port: whoever has a profile needs neither an open port
/// nor SSH (F82).
class ControlFleetd final : public Fleetd {
public:
    /// `client` is connected, or about to be.
    explicit ControlFleetd(std::shared_ptr<session::Client> client)
        : m_client(std::move(client))
    {
    }
    Result<Reply>
    ask(const QByteArray &method, const QString &path, const QByteArray &body) override;

private:
    Result<void> awaitConnection();

    std::shared_ptr<session::Client> m_client;
};

} // namespace qd::fleetctl
