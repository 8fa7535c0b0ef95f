// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/cluster_model.h"
#include "agent/operations/backup/service.h"
#include "agent/operations/trash/service.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/volumes.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/api/methods/reboots.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/health/planned_work.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/data_commands.h"
#include "tests/simulation/operations/workflows/data_tools.h"
#include "tests/simulation/operations/workflows/deployments.h"

namespace qd::opsim {
namespace {

using WorkKind = PlannedWork::Kind;

constexpr int kOperations = int(WorkKind::Backup) + 1;
constexpr qint64 kSilenceMs = 2'000;
/// As docs/reference/states.md says: the cluster notices a silent node, and a state follows in 5 s.
constexpr qint64 kDetectionMs = kSilenceMs + 5'000;

/// The reboot lock, and what each node reports after it has returned.
std::optional<RebootTicket> g_ticket;
std::array<RebootTicket, kNodes> g_lastTickets;

QDateTime wallTime()
{
    return QDateTime::fromMSecsSinceEpoch(SystemClock().wallUs() / 1000, Qt::UTC);
}

/// The product's health model, with stand-ins for the rows and the checks of nodes.
struct HealthOfAgent : QObject {
    explicit HealthOfAgent(Agent &owner)
        : agent(owner)
    {
        rpc::serve(agent.methods, api::kNodes, nodes);
        rpc::serve(agent.methods, api::kRebootQueues, queues);
        rpc::serve(agent.methods, api::kFleetTasks, tasks);
        rpc::serve(agent.methods, api::kQuorum, quorum);
        rpc::serve(
            agent.methods, api::kHealthLocal, [this](const auto &call) { call.reply(own()); });
        for (const auto &method : {api::kNodeWork, api::kClusterWork})
            rpc::serve(
                agent.methods, method, [this](const auto &call) { work().spawn(this, call); });
        connect(&agent.fleet, &fleet::Service::tasksChanged, this, &HealthOfAgent::refresh);
        follow().spawn(this, ignore);
    }

    Task<> follow()
    {
        for (;; co_await sleepFor(std::chrono::milliseconds(200)))
            refresh();
    }

    void refresh()
    {
        QuorumStatus status{agent.base.machineId};
        for (const Machine &each : world().machines) {
            if (each.agent && each.agent->process.isAlive &&
                world().canReach(agent.process.node, each.index))
                heardMs.at(each.index) = nowMs();
            if (nowMs() - heardMs.at(each.index) > kSilenceMs)
                status.silentNodes.append({each.id});
            const bool isPresent = agent.fleet.state().machines().contains(each.id);
            nodes.set(
                {each.id, each.name, each.address,
                 isPresent ? Node::State::Ready : Node::State::Lost});
        }
        queues.set({.holders = g_ticket ? QList{*g_ticket} : QList<RebootTicket>()});
        tasks.assign(agent.fleet.state().tasks().values());
        quorum.set(status);
    }

    api::NodeHealth own() const
    {
        api::NodeHealth health{{{.node = agent.base.machineId}}, agent.features.problems()};
        health.nodes[0].reboot.last = g_lastTickets.at(agent.process.node);
        return health;
    }

    Task<api::Items<PlannedWork>> work()
    {
        refresh();
        health::WorkBoard board(setup);
        QD_CO_TRY(co_await board.refresh());
        co_return api::Items<PlannedWork>{
            plannedWorkOf(board.records(), agent.cache.state(), wallTime())};
    }

    Agent &agent;
    std::array<qint64, kNodes> heardMs{nowMs(), nowMs(), nowMs()};
    rpc::Collection<Node> nodes{&Node::id};
    rpc::Collection<RebootQueue> queues{&RebootQueue::key};
    rpc::Collection<FleetTask> tasks{&FleetTask::id};
    rpc::Collection<QuorumStatus> quorum{&QuorumStatus::nodeId};
    health::Setup setup{agent.base, agent.kubernetes, nullptr, agent.features, agent.fleet};
    health::ClusterModel::Onsets onsets;
    health::ClusterModel model{
        setup, {[this] { return own(); }, [] { return QStringList(); }}, onsets};
};

const Machine &blogsMachine()
{
    const auto volume = volumes::findVolume(world().objects(), "blog/db");
    const QString name = kube::kinds::VolumePlace::of(volume.value()->json).current.node;
    return *std::ranges::find(world().machines, name, &Machine::name);
}

/// Until the drain has ended, or a user loses patience. The node stays cordoned.
Task<> drain(QString id)
{
    const api::Drain request{id};
    QD_CO_TRY(co_await insist(api::kNodeDrain, request));
    co_return co_await until([id, endMs = nowMs() + 90'000] {
        const FleetTask task = world().machines[0].agent->fleet.state().tasks().value(id);
        return (task.id == id && task.stage != FleetTask::Stage::Running) || nowMs() > endMs;
    });
}

Task<> uncordon(QString id)
{
    const api::NodeId node{id};
    QD_CO_TRY(co_await insist(api::kNodeUncordon, node));
    co_return {};
}

Task<bool> isInTheWay(PlannedWork own)
{
    const auto reply = co_await command(api::kClusterWork);
    const auto running = reply.and_then(api::fromCbor<api::Items<PlannedWork>>);
    co_return running && !health::obstacleTo(own, running->items, wallTime()).isEmpty();
}

/// Each seed starts one ordered pair of operations on the application "blog", and both must end.
/// A reboot or upgrade is a model of RebootProcedure that asks the product's table.
class PlannedPairs final : public Workflow {
    void extend(Agent &agent) override
    {
        agent.use(volumes::start);
        agent.use(trash::start);
        agent.use(backup::start);
        serveDeployments(agent);
        auto health = std::make_unique<HealthOfAgent>(agent);
        m_health[&agent] = health.get();
        agent.parts.push_back(std::move(health));
    }

    Task<> prepare() override
    {
        installDataTools();
        g_hasOwnerAnnotation = true;
        return installBlog(false);
    }

    Task<> restartNode(WorkKind kind)
    {
        QD_CO_TRY(co_await until([this] { return !std::exchange(m_isLocked, true); }));
        const Machine &machine = blogsMachine();
        const PlannedWork own{.id = "node/" + machine.id, .kind = kind, .nodes = {machine.id}};
        for (bool yields = true; yields;) {
            g_ticket.reset();
            while (*co_await isInTheWay(own))
                co_await sleepFor(std::chrono::seconds(2));
            g_ticket = {
                machine.id,
                machine.name,
                "rebooting",
                "Requested",
                wallTime(),
                wallTime(),
                kind == WorkKind::Upgrade};
            yields = *co_await isInTheWay(own);
        }
        const int downMs = kind == WorkKind::Upgrade ? 2'000 : between(5'000, 25'000);
        m_plannedFaults += machine.agent->process.isAlive; // or else inject() does nothing
        world().inject(
            kind == WorkKind::Upgrade ? Fault::Crash : Fault::PowerCut, machine.index, downMs);
        co_await sleepFor(std::chrono::milliseconds(downMs + 5'000));
        g_lastTickets[machine.index] = *g_ticket;
        g_lastTickets[machine.index].since = wallTime();
        co_await sleepFor(std::chrono::seconds(2));
        g_ticket.reset();
        m_isLocked = false;
        co_return {};
    }

    Task<> operate(WorkKind kind)
    {
        trace(QStringLiteral("COMMAND: ") + health::rulesOf(kind).name);
        const QString home = blogsMachine().id;
        if (kind == WorkKind::Reboot || kind == WorkKind::Upgrade)
            co_return co_await restartNode(kind);
        if (kind == WorkKind::Drain) {
            QD_CO_TRY(co_await drain(home));
            co_return co_await uncordon(home);
        }
        const QString name = kind == WorkKind::Deployment ? "deploy" : health::rulesOf(kind).name;
        const auto command = std::ranges::find(
            dataCommands(), name, [](const DataCommand &each) { return QString(each.name); });
        const auto done =
            co_await command->run(nullptr); // a user may be refused, or lose the connection
        trace("COMMAND: " + name + ": " + (done ? "done" : done.error().text()));
        co_return {};
    }

    Task<> run() override
    {
        m_isRunning = true;
        bool hasFirstEnded = false;
        QObject owner;
        operate(WorkKind(g_seed / kOperations % kOperations))
            .spawn(&owner, [&](const Result<void> &done) {
                if (!done)
                    violated(done.error().text());
                hasFirstEnded = true;
            });
        co_await sleepBetween(0, 3'000);
        QD_CO_TRY(co_await operate(WorkKind(g_seed % kOperations)));
        co_return co_await until([&hasFirstEnded] { return hasFirstEnded; });
    }

    static bool isServed()
    {
        return std::ranges::any_of(containers(), [](const Container &each) {
            return each.kernel->isAlive && !world().machines[each.kernel->node].isCutOff;
        });
    }

    /// Null while no leader can evaluate, or reach the others.
    const health::ClusterModel *leadersModel() const
    {
        const Machine *machine =
            world().leader() < 0 ? nullptr : &world().machines[world().leader()];
        const bool isAble = machine && !machine->isCutOff && !machine->isSlow &&
                            machine->agent->process.pausedUntilMs < nowMs();
        return isAble ? &m_health.value(machine->agent)->model : nullptr;
    }

    static ObjectState stateIn(const health::ClusterModel *model)
    {
        return model ? model->states().value("application/blog/blog") : ObjectState();
    }

    void check() override
    {
        const health::ClusterModel *const model = leadersModel();
        if (stateIn(model).state != ObjectState::State::Running || isServed() || !m_isRunning)
            m_trueAtMs = nowMs();
        if (nowMs() - m_trueAtMs > kDetectionMs)
            violated("the application is Running, but no pod of it can be reached");
        if (!model || !m_isRunning || world().faults > m_plannedFaults)
            return;
        for (const Incident &each : model->incidents()) {
            if (!each.isPlanned() && each.severity != Incident::Severity::Unknown)
                violated(
                    "planned work has raised an incident: " + each.summary + ": " + each.cause);
        }
    }

    QString unfinished() override
    {
        const QString work = pendingDataWork();
        const ObjectState state = stateIn(leadersModel());
        return !work.isEmpty() || state.state == ObjectState::State::Running
                   ? work
                   : "the application is " + state.word() + ": " + state.cause;
    }

    QStringList leftovers() const override
    {
        return {
            "backup.failed", "backup.inconsistent", "deployment.failed", "volume.fenced",
            "volume.move"};
    }

    QHash<const Agent *, const HealthOfAgent *> m_health;
    bool m_isRunning = false;
    bool m_isLocked = false;
    int m_plannedFaults = 0;
    qint64 m_trueAtMs = 0;
};

const bool kHasPlanned = addWorkflow<PlannedPairs>("planned", kOnlyByName);

} // namespace
} // namespace qd::opsim
