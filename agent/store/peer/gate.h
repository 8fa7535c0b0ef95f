// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/types.h"
#include "shared/base/result.h"
#include "shared/net/security/trust.h"

namespace qd::peer {

/// Decides which nodes a Network accepts, beyond the signature and dates of their certificates.
class Gate {
public:
    virtual ~Gate() = default;

    virtual Result<security::Peer> identify(const QList<QSslCertificate> &chain) const = 0;
    /// Whether the node may send frames as member `sender`; raft::kNobody checks the certificate
    /// alone. False drops the frame; an error ends the connection.
    virtual Result<bool> acceptsFrames(const security::Peer &node, raft::NodeId sender) const = 0;
    /// Whether the member's removal is committed.
    virtual bool wasRemoved(raft::NodeId member) const = 0;
};

} // namespace qd::peer
