// SPDX-License-Identifier: GPL-3.0-or-later
// Who may reboot: single decisions, then a cluster of nodes that decide concurrently and crash.
#include "agent/update/reboot/engine/admission.h"
#include "agent/update/reboot/run_files.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTemporaryDir>
#include <fcntl.h>

using namespace qd;
using namespace qd::update;

namespace {

using Phase = Ticket::Phase;
using Obstacle = Admission::Obstacle;

/// Members n0, n1 ...; the first ones vote.
RebootFacts clusterOf(int voters, int members, int max = 1)
{
    RebootFacts facts;
    for (int i = 0; i < members; ++i) {
        const QString id = QStringLiteral("n%1").arg(i);
        facts.members[id] = QStringLiteral("node-%1").arg(i);
        if (i < voters)
            facts.voters.insert(id);
    }
    facts.locks[{}].semaphore = withMax({}, max);
    return facts;
}

Ticket &enqueue(RebootFacts &facts, const QString &machine)
{
    Ticket &ticket = facts.tickets[machine];
    ticket.order = quint64(facts.tickets.size());
    return ticket;
}

void hold(RebootFacts &facts, const QString &machine, const QString &group = {})
{
    facts.locks[group].semaphore = withHolder(facts.locks[group].semaphore, machine).value();
}

QString verdict(const RebootFacts &facts, const QString &machine)
{
    return admit(facts, machine, facts.tickets.value(machine)).reason;
}

/// Each node runs the steps of procedure.cpp, one store operation at a time, in a random order.
class RebootSimulation {
public:
    explicit RebootSimulation(quint32 seed)
        : m_random(seed)
        , m_store(clusterOf(1 + int(seed % 7), 50, 1 + int(seed % 4)))
    {
        m_store.locks["web"].semaphore = withMax({}, 2);
        for (auto id = m_store.members.keyBegin(); id != m_store.members.keyEnd(); ++id) {
            Machine &machine = m_machines[*id];
            machine.ticket.usesLock = m_random.bounded(4) > 0;
            machine.ticket.group = m_random.bounded(3) == 0 ? "web" : "";
        }
    }

    /// The violated invariant; empty if every node has rebooted safely.
    QString run()
    {
        QStringList open = m_machines.keys();
        for (int steps = 0; !open.isEmpty(); ++steps) {
            if (steps > 200'000)
                return "no progress: " + open.join(' ');
            const QString id = open.at(m_random.bounded(int(open.size())));
            Machine &machine = m_machines[id];
            if (m_random.bounded(40) == 0 && machine.step != Step::Down)
                killAgent(id, machine);
            else
                advance(id, machine);
            if (machine.step == Step::Done)
                open.removeOne(id);
            if (const QString violated = violation(); !violated.isEmpty())
                return violated;
        }
        return m_store.tickets.isEmpty() && m_store.leaving().isEmpty() ? "" : "something is held";
    }

    int kills = 0; ///< of nodes that held a slot
    int conflicts = 0;

private:
    enum class Step {
        Enqueue,
        Await,
        Announce,
        Take,
        Commit,
        Check,
        Reboot,
        Down,
        Release,
        Leave,
        Done
    };
    struct Machine {
        Step step = Step::Enqueue;
        Ticket ticket;
        bool hasRebooted = false;
    };

    void killAgent(const QString &id, Machine &machine)
    {
        kills += m_store.heldGroup(id) ? 1 : 0;
        if (!m_store.tickets.contains(id) || machine.ticket.phase == Phase::Waiting)
            machine.step = m_store.tickets.contains(id) ? Step::Await : Step::Enqueue;
        else if (machine.ticket.phase == Phase::Rebooting && !machine.hasRebooted)
            machine.step = Step::Check;
        else
            machine.step = Step::Release;
    }

    void advance(const QString &id, Machine &machine)
    {
        Ticket &ticket = machine.ticket;
        Semaphore &lock = m_store.locks[ticket.group].semaphore;
        const auto store = [&](Phase phase) {
            ticket.phase = phase;
            m_store.tickets[id] = ticket;
        };
        Step next = Step(int(machine.step) + 1);
        switch (machine.step) {
        case Step::Enqueue:
            ticket.order = ++m_index;
            store(Phase::Waiting);
            break;
        case Step::Await: { // now and then it loses patience with the queue
            const Obstacle obstacle = admit(m_store, id, ticket).obstacle;
            if (obstacle != Obstacle::None && (obstacle != Obstacle::Queue || m_random.bounded(4)))
                next = Step::Await;
            break;
        }
        case Step::Announce:
            store(Phase::Draining);
            break;
        case Step::Take:
            if (ticket.usesLock && !withHolder(lock, id))
                next = Step::Release;
            else if (ticket.usesLock)
                lock = *withHolder(lock, id);
            break;
        case Step::Commit:
            store(Phase::Rebooting);
            break;
        case Step::Check:
            if (admit(m_store, id, ticket).obstacle != Obstacle::None) {
                next = Step::Release;
                ticket.phase = Phase::Draining; // the store still shows Rebooting
                ++conflicts;
            }
            break;
        case Step::Reboot:
            m_store.unhealthy.insert(id);
            m_store.absent.insert(id);
            break;
        case Step::Down:
            m_store.unhealthy.remove(id);
            m_store.absent.remove(id);
            machine.hasRebooted = true;
            break;
        case Step::Release:
            lock = withoutHolder(lock, id).value_or(lock);
            break;
        case Step::Leave:
        case Step::Done:
            if (machine.hasRebooted) {
                m_store.tickets.remove(id);
            } else {
                store(Phase::Waiting);
                next = Step::Await;
            }
            break;
        }
        machine.step = next;
    }

    QString violation() const
    {
        const qsizetype voters = m_store.voters.size();
        const qsizetype up = (m_store.voters - m_store.unhealthy).size();
        if (up < (voters > 2 ? voters / 2 + 1 : voters - 1))
            return "the quorum is lost";
        QMap<QString, int> down;
        for (const QString &id : m_store.unhealthy) {
            const Ticket ticket = m_store.tickets.value(id);
            if (ticket.usesLock && ++down[ticket.group] > m_store.locks[ticket.group].semaphore.max)
                return "more than the maximum are down";
        }
        return {};
    }

    QRandomGenerator m_random;
    RebootFacts m_store;
    QMap<QString, Machine> m_machines;
    quint64 m_index = 0;
};

} // namespace

class TestRebootAdmission : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theOldestLiveWaiterGoesFirst()
    {
        QD_PROVES("U96");
        RebootFacts facts = clusterOf(3, 5);
        for (const char *machine : {"removed", "n4", "n3", "n0"})
            enqueue(facts, machine);
        QCOMPARE(verdict(facts, "n4"), "");
        QCOMPARE(verdict(facts, "n3"), "Queued behind node-4");
        facts.absent.insert("n4");
        QCOMPARE(verdict(facts, "n3"), "");
        hold(facts, "stranger");
        QCOMPARE(verdict(facts, "n3"), "Waiting for the reboot lock: held by stranger");
        facts.tickets["n3"].usesLock = false;
        QCOMPARE(verdict(facts, "n3"), "");
    }

    void aVoterThatMustStayDoesNotBlockALearner()
    {
        RebootFacts facts = clusterOf(3, 4);
        enqueue(facts, "n0");
        enqueue(facts, "n3");
        facts.unhealthy.insert("n2");
        QCOMPARE(verdict(facts, "n0"), "Waiting for node-2: the quorum needs this node");
        QCOMPARE(verdict(facts, "n3"), "");
    }

    void theQuorumLimitsVotersWhateverTheMaximum()
    {
        const QList<int> allowed{1, 1, 1, 1, 2, 2, 3};
        for (int voters = 1; voters <= allowed.size(); ++voters) {
            RebootFacts facts = clusterOf(voters, voters, 9);
            int admitted = 0;
            for (const QString &machine : facts.members.keys()) {
                enqueue(facts, machine);
                hold(facts, machine); // as `locksmithctl reboot` on all nodes at once
            }
            for (const QString &machine : facts.members.keys())
                admitted += verdict(facts, machine).isEmpty() ? 1 : 0;
            QCOMPARE(admitted, allowed[voters - 1]);
        }
    }

    void otherGroupsAndReleasedAgentsCount()
    {
        RebootFacts facts = clusterOf(3, 3);
        enqueue(facts, "n0");
        hold(facts, "n1", "web"); // without a ticket
        QCOMPARE(verdict(facts, "n0"), "Waiting for node-1: the quorum needs this node");
    }

    void unlockingAStuckHolderLetsTheNextGo()
    {
        RebootFacts facts = clusterOf(3, 3);
        enqueue(facts, "n1").phase = Phase::Verifying;
        enqueue(facts, "n0");
        QCOMPARE(verdict(facts, "n0"), "");
        facts.tickets["n1"].phase = Phase::Rebooting; // it may be past its fenced check
        QCOMPARE(verdict(facts, "n0"), "Waiting for node-1: the quorum needs this node");
    }

    void theSuccessorIsTheVoterThatRebootsLast()
    {
        RebootFacts facts = clusterOf(4, 5);
        for (const char *machine : {"n0", "n2", "n1"})
            enqueue(facts, machine);
        QCOMPARE(chooseSuccessor(facts, "n0"), "n3");
        facts.unhealthy.insert("n3");
        QCOMPARE(chooseSuccessor(facts, "n0"), "n1");
        QCOMPARE(chooseSuccessor(clusterOf(1, 2), "n0"), "");
    }

    void queuesFollowTheStore()
    {
        RebootFacts facts = clusterOf(3, 3, 2);
        Ticket ticket;
        ticket.group = "a b";
        facts.add({kTicketDirectory + "/n1", encodeTicket(ticket), false, 9, 9});
        facts.add({kTicketDirectory + "/n2", encodeTicket(ticket), false, 7, 7});
        facts.add({semaphoreKey("a b"), "junk"});
        const QList<RebootQueue> rows = rebootQueues(facts);
        QCOMPARE(rows.size(), 2);
        QVERIFY(rows[0].warning.contains("at most 1 of the 3 voters"));
        QCOMPARE(rows[1].waiting.value(0).nodeName, "node-2");
        QCOMPARE(rows[1].waiting.value(1).phase, "waiting");
        QVERIFY(verdict(facts, "n2").endsWith("does not contain a semaphore: junk"));
        facts.remove("/coreos.com");
        QCOMPARE(verdict(facts, "n2"), "");
        facts.remove(kTicketDirectory + "/n");
        QCOMPARE(facts.tickets.size(), 2);
    }

    void ticketsSurviveEncoding()
    {
        QRandomGenerator random(19);
        for (int i = 0; i < 200; ++i) {
            const QString text(random.bounded(4), QChar(random.bounded(0xd000)));
            const Ticket ticket{Phase(i % 4), 1 + random.generate(),
                                i % 3 == 0,   text,
                                text + '"',   i % 5 == 0,
                                "boot",       QDateTime::fromSecsSinceEpoch(random.generate())};
            QVERIFY(decodeTicket(encodeTicket(ticket), 1) == ticket);
        }
        QVERIFY(decodeTicket(R"({"version":2,"phase":"new"})", 1)->phase == Phase::Rebooting);
        QVERIFY(!decodeTicket("[]", 1));
        QVERIFY(!decodeTicket(encodeTicket({}) + QByteArray(kMaxTicketBytes, ' '), 1));
    }

    void aDrainDoesNotWaitForWhatCannotMove()
    {
        FleetTask drain;
        drain.kind = FleetTask::Kind::Drain;
        QVERIFY(!awaitedMoves(drain));
        drain.moves = {
            {"pinned.service", {}, {}, UnitMove::State::Blocked},
            {"pod/default/web", {}, {}, UnitMove::State::Moving}};
        QCOMPARE(*awaitedMoves(drain), QStringList{"pod/default/web"});
        QCOMPARE(
            drainShortfall(drain),
            "can run nowhere else: pinned.service; not moved in time: pod/default/web");
        drain.moves[1].state = UnitMove::State::Moved;
        QCOMPARE(*awaitedMoves(drain), QStringList());
    }

    void aLockOfDpkgIsNoticed()
    {
        const QTemporaryDir root;
        const RunFiles files(root.filePath("run/quarterdeck"));
        QVERIFY(!files.isPackageManagerBusy());
        QVERIFY(QDir().mkpath(root.filePath("var/lib/dpkg")));
        QFile file(root.filePath("var/lib/dpkg/lock-frontend"));
        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(!files.isPackageManagerBusy());
        struct flock lock {};
        lock.l_type = F_WRLCK;
        QCOMPARE(fcntl(file.handle(), F_OFD_SETLK, &lock), 0);
        QVERIFY(files.isPackageManagerBusy());
    }

    void fiftyNodesRebootSafelyDespiteKills()
    {
        QD_PROVES("U96", "U105");
        int kills = 0;
        int conflicts = 0;
        for (quint32 seed = 0; seed < 28; ++seed) {
            RebootSimulation simulation(seed);
            const QString violated = simulation.run();
            QVERIFY2(violated.isEmpty(), qPrintable(QString::number(seed) + ": " + violated));
            kills += simulation.kills;
            conflicts += simulation.conflicts;
        }
        QVERIFY(kills > 20);
        QVERIFY(conflicts > 0);
    }
};

QD_TEST_MAIN(TestRebootAdmission)
#include "tst_reboot_admission.moc"
