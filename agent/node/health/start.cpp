// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/start.h"

#include "agent/node/health/cluster_model.h"
#include "agent/node/health/engine/metrics.h"
#include "agent/node/health/node_checks.h"
#include "agent/node/health/on_demand.h"
#include "agent/node/health/worker_watch.h"
#include "agent/node/workers/remote_store.h"
#include "agent/store/etcd_api/service.h"
#include "shared/base/string_utils.h"

#include <QPointer>
#include <set>

namespace qd::health {
namespace {

/// How long the checks go on after the last request for them.
constexpr int kKeepMs = 10'000;
/// Longer than the usual intervals between two scrapes.
constexpr int kKeepForMetricsMs = 150'000;
constexpr int kHeartbeatCallMs = 5'000;
/// Keeps a report within one frame. The collection has all.
constexpr qsizetype kMaxReportedIncidents = 50;

class VoterHealth : public QObject {
public:
    VoterHealth(Setup setup, etcd::Service &etcd)
        : m_setup(std::move(setup))
        , m_etcd(etcd)
        , m_workers(m_setup.agent)
    {
        rpc::Methods &methods = m_setup.agent.methods;
        rpc::serve(
            methods, api::kHealthLocal, [this](const auto &call) { call.reply(ownNodes()); });
        rpc::serve(methods, api::kClusterHealth, [this](const auto &call) {
            model(kKeepMs).whenEvaluated([this, call](const ClusterModel &model) {
                const auto now =
                    QDateTime::fromMSecsSinceEpoch(m_setup.kubernetes.nowMs(), Qt::UTC);
                call.reply(api::HealthReport{
                    statusOf(model.problems()), model.problems(), now, model.advice(),
                    model.incidents().mid(0, kMaxReportedIncidents)});
            });
        });
        rpc::serveEach(methods, api::kHealth, [this](const auto &, const auto &done) {
            subscribe(&ClusterModel::rows, done);
        });
        rpc::serveEach(methods, api::kIncidents, [this](const auto &, const auto &done) {
            subscribe(&ClusterModel::incidentRows, done);
        });
        serveStates(methods);
        for (const auto &method : {api::kClusterWork, api::kNodeWork})
            rpc::serve(methods, method, [this](const auto &call) { listWork().spawn(this, call); });
        connect(&m_subscriberTimer, &QTimer::timeout, this, [this] {
            // The model holds one reference to each.
            std::erase_if(m_subscribed, [](const auto &rows) { return rows.use_count() <= 1; });
            if (!m_subscribed.empty())
                model(kKeepMs);
            else
                m_subscriberTimer.stop();
        });
        etcd.setExtraMetrics([this] { return metricsText(model(kKeepForMetricsMs).problems()); });
    }
    ~VoterHealth() override { m_etcd.setExtraMetrics({}); }

private:
    void serveStates(rpc::Methods &methods)
    {
        rpc::serve(methods, api::kClusterStates, [this](const auto &call) {
            if (!call->kind.isEmpty() && !matchesWhole(call->kind, "application|service|unit|node"))
                return call.reply(fail(
                    code::badInput, "Invalid kind; expected application, service, unit or node"));
            if (call->kind == u"unit" && !call->object.isEmpty())
                model(kKeepMs).includeUnit(call->object);
            else if (call->application.isEmpty() && (call->kind.isEmpty() || call->kind == u"unit"))
                model(kKeepMs).includeAllUnits();
            model(kKeepMs).whenEvaluated([call](const ClusterModel &model) {
                api::Items<ObjectState> reply;
                for (const ObjectState &row : model.states()) {
                    if ((call->kind.isEmpty() || row.kind == call->kind) &&
                        (call->object.isEmpty() || row.object == call->object) &&
                        (call->application.isEmpty() || row.application == call->application))
                        reply.items += row;
                }
                call.reply(reply);
            });
        });
        rpc::serve(methods, api::kNodeSites, [this](const auto &call) {
            model(kKeepMs).whenEvaluated([call](const ClusterModel &model) {
                call.reply(api::Items<api::LostSite>{model.sitesLostWith(call->nodeId)});
            });
        });
        rpc::serveEach(methods, api::kNodeStates, [this](const auto &, const auto &done) {
            subscribe(&ClusterModel::nodeRows, done);
        });
        rpc::serveEach(methods, api::kStates, [this](const auto &, const auto &done) {
            model(kKeepMs).includeAllUnits();
            subscribe(&ClusterModel::stateRows, done);
        });
    }

    /// Replies with one of the model's collections, and keeps the model while that has subscribers.
    void subscribe(auto collectionOf, const auto &done)
    {
        model(kKeepMs).whenEvaluated([this, collectionOf, done](const ClusterModel &model) {
            const rpc::CollectionPtr rows = (model.*collectionOf)();
            m_subscribed.insert(rows);
            m_subscriberTimer.start(kKeepMs / 4);
            done(rows);
        });
    }

    /// An operation asks before it begins, so this starts no checks.
    Task<api::Items<PlannedWork>> listWork()
    {
        WorkBoard board(m_setup);
        QD_CO_TRY(co_await board.refresh());
        const auto now = QDateTime::fromMSecsSinceEpoch(m_setup.kubernetes.nowMs(), Qt::UTC);
        co_return api::Items<PlannedWork>{
            plannedWorkOf(board.records(), m_setup.kubernetes.state(), now)};
    }

    ClusterModel &model(int keepMs)
    {
        return m_model.use(
            keepMs, m_setup,
            ClusterModel::Sources{
                [this] { return ownNodes(); }, [this] { return m_workers.silentWorkers(); }},
            m_onsets);
    }

    api::NodeHealth ownNodes()
    {
        api::NodeHealth all = m_workers.collect(kKeepMs);
        if (const auto own = m_checks.use(kKeepMs, m_setup, nullptr).report()) {
            all.nodes += own->nodes;
            all.problems += own->problems;
        } else {
            all.pending = true;
        }
        all.problems = ranked(all.problems);
        return all;
    }

    Setup m_setup;
    etcd::Service &m_etcd;
    WorkerWatch m_workers;
    OnDemand<NodeChecks> m_checks;
    ClusterModel::Onsets m_onsets;
    OnDemand<ClusterModel> m_model;
    std::set<std::weak_ptr<rpc::LiveCollection>, std::owner_less<>> m_subscribed;
    QTimer m_subscriberTimer;
};

/// Heartbeats use the connection of the worker's store, so they need none of their own.
class WorkerHealth : public QObject {
public:
    WorkerHealth(Setup setup, const workers::RemoteStore &store)
        : m_setup(std::move(setup))
        , m_store(store)
    {
        connect(&store, &workers::RemoteStore::connected, this, &WorkerHealth::start);
        connect(&m_timer, &QTimer::timeout, this, &WorkerHealth::beat);
        QTimer::singleShot(0, this, &WorkerHealth::start);
    }

private:
    void start()
    {
        m_timer.start(kHeartbeatMs);
        beat();
    }

    NodeChecks &checks()
    {
        return m_checks.use(kKeepMs, m_setup, [this] { beat(); });
    }

    void beat()
    {
        const auto connection = m_store.connection();
        if (!connection)
            return;
        const api::Heartbeat heartbeat{m_isWanted ? checks().report() : std::nullopt};
        connection->call(
            api::kWorkerHeartbeat.name, api::toMap(heartbeat), kHeartbeatCallMs,
            [self = QPointer(this)](const Result<QCborMap> &reply) {
                if (self)
                    self->handleReply(reply);
            });
    }

    /// The store notices a lost connection by itself, so other failures need no action.
    void handleReply(const Result<QCborMap> &reply)
    {
        const auto decoded =
            reply ? api::fromCbor<api::HeartbeatReply>(*reply) : fail(reply.error());
        const bool wasWanted = std::exchange(m_isWanted, decoded && decoded->wantsHealth);
        if (m_isWanted && !wasWanted && checks().report())
            beat();
    }

    Setup m_setup;
    const workers::RemoteStore &m_store;
    bool m_isWanted = false;
    OnDemand<NodeChecks> m_checks;
    QTimer m_timer;
};

} // namespace

control::Feature start(const Setup &setup, etcd::Service &etcd)
{
    if (const auto *remote = dynamic_cast<const workers::RemoteStore *>(&setup.agent.store))
        return std::make_unique<WorkerHealth>(setup, *remote);
    return std::make_unique<VoterHealth>(setup, etcd);
}

} // namespace qd::health
