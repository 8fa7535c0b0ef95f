// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/planner.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "shared/base/random.h"
#include "shared/formats/kube/pod.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::test;
using scheduling::Decision;

namespace {

const QStringList kSimulatedNodes{"a", "b", "c"};
constexpr qint64 kSimulatedCpu = 2000;

/// Runs both schedulers and the node planner while users change things, nodes come and go, the
/// leader changes, and writes are delayed, reordered, lost, or stored without an acknowledgement.
class FaultSimulation : public ScheduledCluster {
public:
    explicit FaultSimulation(quint64 seed)
        : m_random(seed)
    {
        for (const QString &name : kSimulatedNodes) {
            addNode(name);
            m_members[name] = {};
        }
    }

    void step()
    {
        m_nowMs += qint64(m_random.below(500));
        const QString &name = kSimulatedNodes[qsizetype(m_random.below(3))];
        const quint64 act = m_random.below(100);
        if (act < 20)
            addRandomPod();
        else if (act < 30)
            endRandomPod();
        else if (act < 38)
            toggleUnit();
        else if (act < 42)
            setPresent(name, m_random.below(2) == 0);
        else if (act < 45)
            set(nodeKey(name), "spec.unschedulable", m_random.below(3) == 0);
        else if (act < 48)
            m_members[name].cordoned = m_random.below(3) == 0;
        else if (act < 50)
            changeLeader();
        else if (act < 65)
            reconcileNode(name, m_random.below(4) == 0);
        else if (act < 80)
            decideAll();
        else
            finishWrite(m_random.below(4));
    }

    /// Without faults, everything comes to rest.
    bool settle()
    {
        for (const QString &name : kSimulatedNodes)
            setPresent(name, true);
        for (int round = 0; round < 10; ++round) {
            const quint64 before = revision;
            for (const QString &name : kSimulatedNodes)
                reconcileNode(name, false);
            decideAll();
            const bool wasIdle = m_inFlight.empty();
            while (!m_inFlight.empty())
                finishWrite(3);
            if (wasIdle && revision == before)
                return true;
        }
        return false;
    }

    QString safetyViolation()
    {
        for (const QString &name : kSimulatedNodes) {
            qint64 cpu = m_planner.unitsOn(name).uses().cpu;
            int ports = 0;
            int solos = 0;
            for (const ObjectPtr &each : state.podsOnNode(name)) {
                if (isPodTerminal(each->json))
                    continue;
                cpu += podRequests(each->json).cpuMillicores;
                ports += int(each->controllerUid == u"port");
                solos += int(each->controllerUid == u"solo");
            }
            if (cpu > kSimulatedCpu || ports > 1 || solos > 1)
                return name + " is overcommitted";
        }
        return m_violation;
    }

    /// A new leader, which starts from the stored objects, has nothing to do.
    QString livenessViolation()
    {
        ScheduledCluster fresh;
        for (const Kind kind : {Kind::Pod, Kind::Node}) {
            for (const auto &entry : state.all(kind))
                fresh.put(kind, entry.second->json);
        }
        for (const QString &name : kSimulatedNodes) {
            if (boolAt(node(name), "spec.unschedulable") != m_members[name].cordoned)
                return "the cordons of " + name + " differ";
            if (fresh.ledger.podRequestsOn(name) != ledger.podRequestsOn(name))
                return "the ledger has drifted on " + name;
            fresh.ledger.setUnits(name, m_planner.unitsOn(name), m_members[name].cordoned);
        }
        const auto decision = fresh.decide();
        return decision ? decision->pod->key.name + ": " + decision->message : QString();
    }

    int binds = 0;
    int evictions = 0;

private:
    void addRandomPod()
    {
        const QString name = "p" + QString::number(revision);
        const quint64 type = m_random.below(6);
        if (type == 0)
            addPod(name, "'containers': [{'ports': [{'hostPort': 80}]}]", "port");
        else if (type == 1)
            addPod(
                name,
                "'affinity': {'podAntiAffinity': {'requiredDuringSchedulingIgnoredDuringExecution':"
                " [{'topologyKey': 'kubernetes.io/hostname', 'labelSelector': {'matchLabels': "
                "{'app': 'solo'}}}]}}",
                "solo");
        else
            addPod(name, requesting(QString("'cpu': '%1m'").arg(200 * type)), "web");
    }

    void endRandomPod()
    {
        const State::Objects &pods = state.all(Kind::Pod);
        if (pods.empty())
            return;
        const Key key = std::next(pods.begin(), qsizetype(m_random.below(pods.size())))->first;
        if (m_random.below(3) == 0)
            set(key, "status.phase", "Failed");
        else
            remove(key);
    }

    void toggleUnit()
    {
        const QString name = QString("u%1.service").arg(m_random.below(4));
        m_planner.removeUnit(name);
        if (m_random.below(2) == 0)
            m_planner.setUnit({name, {.uses = {0, 700}}, Unit::Target::Launched, {}});
    }

    void setPresent(const QString &name, bool present)
    {
        using Presence = nodes::Member::Presence;
        m_members[name].presence = present ? Presence::Present : Presence::Lost;
        QJsonObject json = node(name);
        if (present)
            nodes::applySelfReport(json, reportOf(name), m_nowMs);
        if (json != node(name))
            put(Kind::Node, json);
    }

    /// The old leader's writes are stored or lost before the new one has caught up.
    void changeLeader()
    {
        while (!m_inFlight.empty())
            finishWrite(m_random.below(2));
        m_firstSeen.clear();
        queue.emplace(ledger, state);
        for (const ObjectPtr &each : state.podsOnNode({}))
            queue->add(each);
    }

    void reconcileNode(const QString &name, bool failsHalfway)
    {
        nodes::Member &member = m_members[name];
        const nodes::NodePlan plan =
            nodes::planNode(state, {name, member, false, m_nowMs, m_nowMs}, m_firstSeen[name]);
        member.cordoned = plan.cordonInFleet.value_or(member.cordoned);
        if (failsHalfway)
            return;
        if (QJsonObject json = node(name); plan.editNode && plan.editNode(json))
            put(Kind::Node, json);
        for (const nodes::Eviction &eviction : plan.evictions) {
            if (member.presence == nodes::Member::Presence::Present)
                m_violation = "evicted from the live node " + name;
            remove(eviction.pod->key);
            ++evictions;
        }
    }

    void decideAll()
    {
        for (const QString &name : kSimulatedNodes)
            m_planner.setMachine(
                {name,
                 name,
                 {},
                 m_members[name].cordoned,
                 {1, kSimulatedCpu},
                 ledger.podRequestsOn(name)});
        m_planner.round();
        for (const QString &name : kSimulatedNodes)
            ledger.setUnits(name, m_planner.unitsOn(name), m_members[name].cordoned);
        while (const auto decision = decide()) {
            if (m_members.value(decision->nodeName).cordoned)
                m_violation = "bound to the cordoned node " + decision->nodeName;
            m_inFlight.push_back(*decision);
        }
    }

    /// `fate` 0: lost; 1: stored, but reported as failed; otherwise stored.
    void finishWrite(quint64 fate)
    {
        if (m_inFlight.empty())
            return;
        const auto at = m_inFlight.begin() + qsizetype(m_random.below(m_inFlight.size()));
        // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it is erased next
        const Decision decision = *at;
        m_inFlight.erase(at);
        const bool isBind = !decision.nodeName.isEmpty();
        if (fate > 0 && store(decision) && fate > 1) {
            binds += int(isBind);
            return;
        }
        if (isBind)
            ledger.forget(decision.pod->uid);
        if (const ObjectPtr current = state.find(decision.pod->key))
            queue->add(current);
    }

    SeededRandom m_random;
    fleet::Planner m_planner{fleet::ClusterView()};
    QMap<QString, nodes::Member> m_members;
    QMap<QString, nodes::FirstSeen> m_firstSeen;
    std::vector<Decision> m_inFlight;
    qint64 m_nowMs = 0;
    QString m_violation;
};

} // namespace

class TestSchedulingFaults : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void invariantsHoldAndTheClusterConverges()
    {
        int binds = 0;
        int evictions = 0;
        for (quint64 seed = 1; seed <= 60; ++seed) {
            const QString prefix = QString("seed %1: ").arg(seed);
            FaultSimulation simulation(seed);
            for (int phase = 0; phase < 3; ++phase) {
                for (int step = 0; step < 120; ++step) {
                    simulation.step();
                    QCOMPARE(prefix + simulation.safetyViolation(), prefix);
                }
                QVERIFY2(simulation.settle(), qPrintable(prefix + "writes do not stop"));
                QCOMPARE(prefix + simulation.safetyViolation(), prefix);
                QCOMPARE(prefix + simulation.livenessViolation(), prefix);
            }
            binds += simulation.binds;
            evictions += simulation.evictions;
        }
        QVERIFY2(binds > 500 && evictions > 50, "the simulation has become too quiet");
    }
};

QD_TEST_MAIN(TestSchedulingFaults)
#include "tst_scheduling_faults.moc"
