// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/net/security/trust.h"

#include <functional>

namespace qd::rpc {

class Call;

/// Decides which certificates a Server accepts, beyond their signature and dates.
class Gate {
public:
    using Done = std::function<void(const Result<void> &)>;
    virtual ~Gate() = default;

    virtual Result<security::Peer> identify(const QList<QSslCertificate> &chain) const = 0;
    /// For a new connection. Calls `done` once, now or later.
    virtual void admit(const security::Peer &peer, Done done) = 0;
    /// Whether a connection that was admitted may stay open.
    virtual Result<void> check(const security::Peer &peer) const = 0;
    /// Whether it may make this call.
    virtual Result<void> permit(const security::Peer &peer, const Call &call) const = 0;
};

} // namespace qd::rpc
