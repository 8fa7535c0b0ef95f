// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/kube/core/cache.h"
#include "shared/os/process.h"
#include "shared/protocol/model/health_problem.h"
#include "tests/simulation/operations/files.h"
#include "tests/simulation/operations/sim_store.h"
#include "tests/simulation/operations/workflow.h"

namespace qd::opsim {

inline constexpr int kNodes = 3;

/// What outlives an agent.
struct Machine {
    int index = 0;
    QString name;
    QString id;
    QString address;
    QString directory;
    Agent *agent = nullptr; ///< the latest, which may be dead; none is ever deleted
    Process *kernel =
        nullptr; ///< likewise; for what survives a crash of the agent, but no power cut
    bool isCutOff = false;
    bool isSlow = false;
    bool isLossy = false; ///< some writes end with an unknown outcome
    bool isDiskFull = false;
    bool breaksCopies = false;             ///< rsync and restic fail halfway
    std::array<bool, kNodes> dropsTo = {}; ///< its packets to these nodes are lost

    bool isVoting() const;
};

enum class Fault {
    Crash,
    PowerCut, ///< loses unsynced files
    Partition,
    OneWayPartition, ///< the packets from the node, or those to it, of one or all other nodes
    FullDisk,        ///< see freeSpaceAt()
    BrokenCopies,
    Pause,
    Slowness,
    LostResponses,
    ClockStep,
    Election,
    Snapshot
};

/// The cluster of one run.
class World final : public control::EventSink {
public:
    World(const QString &directory, const QStringList &workflowNames);

    /// It ends after `ms`.
    void inject(Fault fault, int node, int ms);
    /// No fault is in effect or still to come.
    bool isCalm() const { return nowMs() > calmAtMs; }
    /// Whether packets pass in this direction. A negative node is outside the cluster.
    bool canSend(int from, int to) const;
    bool canReach(int from, int to) const { return canSend(from, to) && canSend(to, from); }
    int latencyMs(int node) const
    {
        return between(1, node >= 0 && machines[node].isSlow ? 1'500 : 10);
    }

    /// Call it after each write or effect of an agent, which may be crashed there. False: the agent
    /// should get an error in place of the response.
    bool noteEffect(const Process &actor, const QString &what);
    void check();
    /// -1 if no agent considers itself the leader.
    int leader() const;
    QList<HealthProblem> problems() const;
    const kube::State &objects() const { return m_cache.state(); }
    void record(ClusterEvent event) override;

    QString directory;
    std::array<Machine, kNodes> machines;
    SimLog log;
    std::vector<std::unique_ptr<Workflow>> workflows;
    /// What os::run() runs, by name. It takes some time before and after.
    QMap<QString, std::function<os::Output(const os::Command &)>> programs;
    QList<ClusterEvent> events;
    std::function<bool(int actor)> onEffect;
    qint64 calmAtMs = 0;
    int faults = 0; ///< so far, with lost responses

private:
    void boot(Machine &machine);
    void tick();
    /// The flags of a one-way partition.
    QList<bool *> chooseDirections(int node);

    kube::Cache m_cache{log.truth};
    std::deque<Process> m_processes;
};

World &world();
inline Machine &currentMachine()
{
    return world().machines.at(currentProcess().node);
}

} // namespace qd::opsim
