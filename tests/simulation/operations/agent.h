// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/node_links.h"
#include "agent/fleet/service.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/core/node_view.h"
#include "agent/network/overlay/node_status.h"
#include "agent/operations/core/context.h"
#include "agent/store/encryption/encrypted_store.h"
#include "tests/simulation/operations/world.h"
#include "tests/unit/fleet/fake_machine.h"

namespace qd::opsim {

/// Writes the files that a node has after it has joined.
void install(const Machine &machine);

/// One run of a voter's agent, from the product's parts: fleet, the Kubernetes registry, scheduler
/// and controllers, and the features that the workflows use. The kubelet is a model.
struct Agent : QObject {
    using Starter = operations::FeaturePtr (*)(const operations::Context &);

    Agent(const Machine &machine, size_t appliedEntries);
    /// Starts a feature, unless it is running.
    void use(Starter start);

    Process &process = currentProcess();
    SystemClock clock;
    node::Config config;
    SimStore rawStore;
    encryption::EncryptedStore store;
    rpc::Methods methods;
    control::NodeLinks links;
    control::FeatureContext base;
    test::FakeMachine units;
    fleet::Service fleet;
    kube::Cache cache{store};
    kube::NodeView view{cache};
    std::unique_ptr<kube::Api> api;
    kube::EventRecorder events;
    network::NodeStatus network;
    kube::Context kubernetes;
    trash::NodeTrash trash{base};
    operations::Runtime runtime{cache, clock};
    std::vector<control::Feature> parts;
    operations::Features features;
    std::unique_ptr<operations::Context> context;
    QList<Starter> started;
};

} // namespace qd::opsim
