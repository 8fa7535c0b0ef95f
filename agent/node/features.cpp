// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/features.h"

#include "agent/cluster/control/collection_relay.h"
#include "agent/cluster/control/node_links.h"
#include "agent/fleet/http/control_methods.h"
#include "agent/fleet/methods/task_methods.h"
#include "agent/fleet/methods/unit_methods.h"
#include "agent/host/cloudconfig/methods/methods.h"
#include "agent/host/enginelink/log_forwarder.h"
#include "agent/host/enginelink/store_ready_file.h"
#include "agent/host/journal/journal_methods.h"
#include "agent/host/nodeunits/node_unit_methods.h"
#include "agent/host/nodeunits/shell_method.h"
#include "agent/node/update_features.h"
#include "agent/node/versions.h"
#include "agent/node/workload_features.h"
#include "agent/update/lock/lock_methods.h"

namespace qd::node {
namespace {

using control::Feature;
using control::FeatureContext;

template <class Handlers, class... Arguments>
Feature startHandlers(const FeatureContext &context, Arguments &&...arguments)
{
    auto handlers = std::make_unique<Handlers>(std::forward<Arguments>(arguments)...);
    handlers->addTo(context.methods);
    return handlers;
}

Feature startFleetUnits(const FeatureContext &context, fleet::Service &fleet)
{
    const auto route = [&links = context.links](const rpc::CallPtr &call, const QString &nodeId) {
        links.route(call, nodeId);
    };
    return startHandlers<fleet::UnitMethods>(
        context, fleet::UnitMethods::Setup{context.machineId, context.journalDirectory}, fleet,
        route);
}

Feature startNodeUnits(const FeatureContext &context)
{
    const auto relay = [&links = context.links, &methods = context.methods](
                           const QString &nodeId, const QString &collection, const QCborMap &params,
                           const QString &keyField, const rpc::CollectionDone &done) {
        const auto rows = std::make_shared<control::CollectionRelay>(
            links, nodeId, collection, params, keyField, methods.collectionRole(collection));
        rows->start([rows, done](const Result<void> &started) {
            done(started ? Result<rpc::CollectionPtr>(rows) : fail(started.error()));
        });
    };
    const nodeunits::NodeUnitMethods::Setup setup{
        context.machineId, context.journalDirectory, {context.engineSocket}};
    return startHandlers<nodeunits::NodeUnitMethods>(context, setup, context.clock, relay);
}

} // namespace

std::vector<Feature> startFeatures(const FeatureContext &context, const CoreServices &core)
{
    update::addLockMethods(context.methods, core.rebooter, context.machineId);
    fleet::v1::addControlMethods(context.methods, core.fleetApi);

    std::vector<Feature> features;
    features.push_back(startFleetUnits(context, core.fleet));
    features.push_back(startHandlers<fleet::TaskMethods>(context, core.fleet));
    features.push_back(startHandlers<control::JournalMethods>(
        context, context.journalDirectory,
        enginelink::journalControlSocket(context.journalDirectory, context.engineSocket)));
    features.push_back(enginelink::startStoreReadyFile(context, core.fleet.backend()));
    features.push_back(startNodeUnits(context));
    features.push_back(startVersions(context, core.fleet));
    features.push_back(startHandlers<nodeunits::ShellMethod>(
        context, systemd::Client::Setup{context.engineSocket}));
    features.push_back(cloudconfig::startMethods(context));
    features.push_back(startWorkloads(context, core));
    features.push_back(startUpdates(context, core));
    return features;
}

} // namespace qd::node
