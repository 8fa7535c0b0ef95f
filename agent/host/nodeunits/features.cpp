// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/features.h"

#include "agent/cluster/control/collection_relay.h"
#include "agent/host/nodeunits/node_unit_methods.h"
#include "agent/host/nodeunits/shell_method.h"

namespace qd::nodeunits {

control::Feature startUnitMethods(const control::FeatureContext &context)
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
    const NodeUnitMethods::Setup setup{
        context.machineId, context.journalDirectory, {context.engineSocket}};
    auto handlers = std::make_unique<NodeUnitMethods>(setup, context.clock, relay);
    handlers->addTo(context.methods);
    return handlers;
}

control::Feature startShellMethod(const control::FeatureContext &context)
{
    auto handler = std::make_unique<ShellMethod>(EngineBus::Setup{context.engineSocket});
    handler->addTo(context.methods);
    return handler;
}

} // namespace qd::nodeunits
