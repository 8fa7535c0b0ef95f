// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/lease.h"
#include "shared/base/random.h"

namespace qd::network {

/// What a node wants to lease.
struct LeaseRequest {
    NetworkConfig config;
    LeaseHolder holder;
    std::optional<Subnet> previous; ///< the node's subnet before, which it takes again if it can
    QList<Subnet> avoided;          ///< other nodes' previous subnets; taken only as a last resort
    qint64 nowMs = 0;
    qint64 renewMarginMs = 0;
};

/// The next step towards holding exactly one lease. Each write is conditional, so a decision from
/// an outdated view fails and is made again.
struct LeaseStep {
    enum class Kind {
        Hold,    ///< no write is needed
        Create,  ///< if the key does not exist
        Update,  ///< if its index is unchanged; a reservation stays one
        Release, ///< likewise
    };
    Kind kind = Kind::Hold;
    Lease lease;
};

/// Fails with code::limit if no subnet is free.
Result<LeaseStep>
nextLeaseStep(const LeaseRequest &request, const QList<Lease> &leases, Random &random);

} // namespace qd::network
