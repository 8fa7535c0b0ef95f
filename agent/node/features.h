// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/feature.h"
#include "agent/fleet/http/api.h"
#include "agent/fleet/service.h"
#include "agent/store/replica/store_image.h"
#include "agent/update/lock/rebooter.h"
#include "shared/net/http/change.h"

namespace qd::access {
class Service;
}

namespace qd::etcd {
class Service;
}

namespace qd::node {

/// The services that the node itself drives at startup and shutdown.
struct CoreServices {
    fleet::Service &fleet;
    fleet::v1::Api &fleetApi;
    update::Rebooter &rebooter;
    access::Service *access; ///< null on a worker
    const Config &config;
    QString address; ///< the node's cluster address
    std::function<void(const http::Change &)> audit;
    control::Membership &membership;
    etcd::Service &etcd;
    std::function<store::StoreImage()> saveStore;
    std::function<Result<void>()> restart; ///< the agent, shortly
};

/// Starts every feature and registers its control methods.
std::vector<control::Feature>
startFeatures(const control::FeatureContext &context, const CoreServices &core);

} // namespace qd::node
