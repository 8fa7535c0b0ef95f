// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/flags.h"
#include "console/client/ssh/connection.h"

#include <functional>

namespace qd::fleetctl {

/// What the global flags say of SSH.
const QList<Flag> &sshFlags();

/// The original's sentence for what went wrong on the way to "10.0.0.1:22" (F22).
QString sshTrouble(const Error &error, const QString &address);

/// SSH as fleetctl has it: by its flags, and with its question about a new host key (F21), asked at
/// the terminal. Each call waits.
class Ssh {
public:
    /// `tell` gets the lines for standard error.
    Ssh(Flags global, std::function<void(const QString &)> tell)
        : m_global(std::move(global))
        , m_tell(std::move(tell))
    {
    }
    /// A connection that is ready for commands, through the tunnel if there is one; or why there is
    /// none, in the original's words.
    Result<std::unique_ptr<ssh::Connection>> connect(const QString &host, quint16 port);

    /// Whether --tunnel names a server (F82).
    bool hasTunnel() const;
    /// The connection to that server. It is made at the first call, and stays.
    Result<ssh::Connection *> tunnel();

private:
    Result<ssh::Target> targetAt(const QString &host, quint16 port) const;
    Result<std::unique_ptr<ssh::Connection>> open(const ssh::Target &target);
    Result<int> digTo(const ssh::Target &target);
    bool isTrusted(ssh::Connection &connection, const ssh::HostKey &key, const QString &file);

    const Flags m_global;
    const std::function<void(const QString &)> m_tell;
    std::unique_ptr<ssh::Connection> m_tunnel;
};

} // namespace qd::fleetctl
