// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/cluster_collection.h"
#include "agent/containers/service/exit_events.h"
#include "agent/containers/service/runtime.h"

#include <map>

namespace qd::containers {

/// Serves the methods and collections of shared/protocol/api/methods/containers.h over this node's
/// runtimes, and routes the calls for other nodes.
class Service : public QObject {
    Q_OBJECT
public:
    static constexpr qsizetype kMaxStreams = 256;
    /// How long the output of a run is kept for container.attach.
    static constexpr std::chrono::seconds kAttachTimeout{30};

    /// All of it must outlive the service.
    struct Setup {
        rpc::Methods &methods;
        control::NodeLookup nodes;
        const Clock &clock;
        control::EventSink &events;
        QString unavailable; ///< why this node cannot run containers; empty: it can
        std::vector<Runtime *> runtimes;
    };

    explicit Service(const Setup &setup);
    Service(const control::FeatureContext &context, std::vector<Runtime *> runtimes);

private:
    /// A container of this node.
    struct Target {
        Runtime *runtime;
        Container container;
    };

    void refresh();
    QList<Container> localContainers() const;
    Result<Runtime *> runtimeNamed(const QString &name) const;
    Result<Target> findLocal(const QString &word) const;
    Task<QString> nodeOf(QString word, bool isChange);
    /// The container, or nothing if the call has been routed to another node or has ended.
    Task<std::optional<Target>>
    locate(rpc::CallPtr call, QString word, QString node, bool isChange);
    /// `handler` replies to the call or routes it. An error that it returns becomes the reply.
    void spawn(const rpc::CallPtr &call, Task<> handler);
    /// Serves a method whose request names a container. `handler` runs on the container's node.
    template <class Call>
    void serveForContainer(const auto &method, Task<> (Service::*handler)(Call, Target));

    Task<> run(rpc::CallOf<api::kContainerRun> call);
    Task<> get(rpc::CallOf<api::kContainerGet> call, Target target);
    Task<> act(rpc::CallOf<api::kContainerAct> call, Target target);
    Task<> inspect(rpc::CallOf<api::kContainerInspect> call, Target target);
    Task<> logs(rpc::CallOf<api::kContainerLogs> call, Target target);
    Task<> claimOutput(rpc::CallOf<api::kContainerAttach> call, Target target);
    Task<> exec(rpc::CallOf<api::kContainerExec> call, Target target);
    Task<> attach(rpc::CallPtr call, Task<std::unique_ptr<Attachment>> open, bool acceptsInput);
    void keepOutput(const QString &id, std::unique_ptr<Attachment> output);
    Result<void> checkStreamLimit() const;
    void openUsage(api::ContainerScope scope, const rpc::CollectionDone &done);

    Setup m_setup;
    control::ClusterCollection<Container> m_containers;
    ExitEvents m_exits;
    QSet<QString> m_reservedNames;                                   ///< of the runs in flight
    QHash<QString, std::weak_ptr<rpc::LiveCollection>> m_usageFeeds; ///< by container ID
    std::map<QString, std::unique_ptr<Attachment>> m_keptOutputs;    ///< paused; by container ID
    qsizetype m_openingStreams = 0;
    QObject m_streams; ///< the parent of the AttachmentStreams
    QObject m_tasks;   ///< last, so that the tasks are cancelled before the other members go
};

} // namespace qd::containers
