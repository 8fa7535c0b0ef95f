// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

namespace qd::workers {

/// Serves `worker.feed` on a node that has the whole store: sends each connected worker its view
/// and the changes to it, and carries out the writes that the policy allows. It holds no data until
/// the first worker connects.
control::Feature startFeed(
    rpc::Methods &methods, store::StoreClient &store, const control::Membership &membership,
    const Clock &clock);
/// The same for the agent. Does nothing on a worker.
control::Feature startVoterFeed(const control::FeatureContext &context);

} // namespace qd::workers
