// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/node_units_feed.h"
#include "agent/host/nodeunits/process_feed.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/node_units.h"

namespace qd::nodeunits {

/// nodeunit.* of the control protocol, and the live collections `nodeUnits`, `nodeJobs`,
/// `nodeProcesses` and `nodeUse`: this node's own units, whoever put them there.
class NodeUnitMethods : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        QString journalFolder; ///< this machine's journal files
        EngineBus::Setup engine;
    };
    /// The same collection of another node; `keyField` is the name of its rows' key.
    using Relay = std::function<void(
        const QString &nodeId, const QString &collection, const QCborMap &params,
        const QString &keyField, rpc::CollectionDone done)>;
    /// `clock` must outlive it and what it hands out.
    NodeUnitMethods(Setup setup, const Clock &clock, Relay relay, QObject *parent = nullptr);

    void addTo(rpc::Methods &methods);

private:
    using Open = void (NodeUnitMethods::*)(
        const QString &collection, const api::NodeUnitScope &scope,
        const rpc::CollectionDone &done);
    template <class Row>
    void addCollection(
        rpc::Methods &methods, const api::Collection<Row, api::NodeUnitScope> &collection,
        Open open);
    void openUnits(
        const QString &collection, const api::NodeUnitScope &scope,
        const rpc::CollectionDone &done);
    void openProcesses(
        const QString &collection, const api::NodeUnitScope &scope,
        const rpc::CollectionDone &done);
    std::shared_ptr<EngineBus> bus();
    void status(const rpc::CallOf<api::kNodeUnitStatus> &call);
    void links(const rpc::CallOf<api::kNodeUnitLinks> &call);
    void act(const rpc::CallOf<api::kNodeUnitAct> &call);
    void cancel(const rpc::CallOf<api::kNodeUnitCancel> &call);
    void kill(const rpc::CallOf<api::kNodeUnitKill> &call);
    void files(const rpc::CallOf<api::kNodeUnitFiles> &call);
    void save(const rpc::CallOf<api::kNodeUnitSave> &call);
    void set(const rpc::CallOf<api::kNodeUnitSet> &call);
    void run(const rpc::CallOf<api::kNodeUnitRun> &call);
    using Folder = std::function<void(const QString &folder)>;
    void withFolder(
        const std::shared_ptr<EngineBus> &engine, const rpc::CallPtr &call, const Folder &use);

    Setup m_setup;
    const Clock &m_clock;
    Relay m_relay;
    std::weak_ptr<NodeUnitsFeed> m_feed;                       ///< the subscribers hold it
    QHash<QString, std::weak_ptr<ProcessFeed>> m_processFeeds; ///< by unit; held in the same way
    std::weak_ptr<EngineBus> m_bus; ///< the calls that are under way hold it
};

} // namespace qd::nodeunits
