// SPDX-License-Identifier: GPL-3.0-or-later
// The kernel ends what runs of a unit when its lease is over, also when everybody is stopped. The
// processes are real.
#include "agent/fleet/leases/boot_clock.h"
#include "agent/fleet/leases/kill_timer.h"
#include "tests/support/proof.h"

#include <QFile>
#include <QTemporaryDir>
#include <csignal>
#include <sys/wait.h>
#include <unistd.h>

using namespace qd;
using namespace qd::fleet;

namespace {

constexpr qint64 kLongMs = 3'600'000;

/// A process that does nothing, and a child of it, both of which end with the test.
class Sleeper {
public:
    enum Group { Own, OfTheTest };
    explicit Sleeper(Group group)
    {
        int ready[2];
        if (pipe(ready) != 0)
            return;
        m_pid = fork();
        if (m_pid == 0) {
            if (group == Own)
                setsid();
            const pid_t child = fork();
            if (child != 0)
                (void)!write(ready[1], &child, sizeof child);
            for (;;)
                pause();
        }
        (void)!read(ready[0], &m_child, sizeof m_child);
        close(ready[0]);
        close(ready[1]);
    }
    ~Sleeper()
    {
        if (isAlive())
            kill(m_pid, SIGKILL);
        if (isChildAlive())
            kill(m_child, SIGKILL);
    }
    Sleeper(const Sleeper &) = delete;
    Sleeper &operator=(const Sleeper &) = delete;

    qint32 pid() const { return m_pid; }
    bool isAlive()
    {
        if (!m_hasEnded)
            m_hasEnded = waitpid(m_pid, nullptr, WNOHANG) == m_pid;
        return !m_hasEnded;
    }
    bool isChildAlive() const { return stateOf(m_child) != 'Z' && stateOf(m_child) != 0; }

    /// Of a process, as /proc shows it; 0: there is none.
    static char stateOf(pid_t pid)
    {
        QFile file(QStringLiteral("/proc/%1/stat").arg(pid));
        if (!file.open(QIODevice::ReadOnly))
            return 0;
        const QByteArray line = file.readAll(); // nothing, if it has gone just now
        return line.isEmpty() ? '\0' : line.at(line.lastIndexOf(')') + 2);
    }

private:
    pid_t m_pid = -1;
    pid_t m_child = -1;
    bool m_hasEnded = false;
};

/// The process that a timer belongs to: the latest child of the test that has its name.
pid_t timerProcess()
{
    QFile children(QStringLiteral("/proc/self/task/%1/children").arg(getpid()));
    if (!children.open(QIODevice::ReadOnly))
        return -1;
    pid_t out = -1;
    for (const QByteArray &pid : children.readAll().simplified().split(' ')) {
        QFile name(QStringLiteral("/proc/%1/comm").arg(QString::fromLatin1(pid)));
        if (name.open(QIODevice::ReadOnly) && name.readAll() == "qd-kill-timer\n")
            out = pid.toInt();
    }
    return out;
}

} // namespace

class TestKillTimer : public QObject {
    Q_OBJECT
    BootClock m_clock;
    QTemporaryDir m_folder;
    QString m_pipe = m_folder.filePath(QStringLiteral("db.service.lease"));

private Q_SLOTS:
    void theKernelKillsWhileEverybodyIsStopped()
    {
        Sleeper unit(Sleeper::Own);
        KillTimer timer(m_pipe, m_clock.monotonicMs() + 3'000);
        timer.aimAt({unit.pid()});
        pid_t keeper = -1;
        QTRY_VERIFY((keeper = timerProcess()) > 0);
        QTRY_VERIFY(Sleeper::stateOf(keeper) != 'R'); // the timer is set
        kill(-unit.pid(), SIGSTOP);
        kill(keeper, SIGSTOP);
        QTRY_VERIFY(!unit.isAlive());
        QTRY_VERIFY(!unit.isChildAlive());
        QTRY_VERIFY(timer.isOver());
    }

    void whoIsInSomebodyElsesGroupIsKilledAlone()
    {
        Sleeper unit(Sleeper::OfTheTest);
        KillTimer timer(m_pipe, m_clock.monotonicMs() + kLongMs);
        timer.aimAt({unit.pid()});
        timer.set(0);
        QTRY_VERIFY(!unit.isAlive()); // and the test goes on
        QVERIFY(unit.isChildAlive());
    }

    void itsMomentMoves()
    {
        Sleeper unit(Sleeper::Own);
        const qint64 first = m_clock.monotonicMs() + 3'000;
        KillTimer timer(m_pipe, first);
        timer.aimAt({unit.pid()});
        timer.set(first + kLongMs);
        QTRY_VERIFY(m_clock.monotonicMs() > first + 200);
        QVERIFY(unit.isAlive());
        QVERIFY(KillTimer::isSet(m_pipe));
        timer.set(m_clock.monotonicMs());
        QTRY_VERIFY(!unit.isAlive());
        QTRY_VERIFY(timer.isOver());
        QVERIFY(!KillTimer::isSet(m_pipe));
    }

    void whoIsAimedAtNoMoreLives()
    {
        Sleeper before(Sleeper::Own);
        Sleeper after(Sleeper::Own);
        {
            KillTimer timer(m_pipe, m_clock.monotonicMs() + kLongMs);
            timer.aimAt({before.pid()});
            timer.aimAt({after.pid()});
            timer.set(0);
            QTRY_VERIFY(!after.isAlive());
        }
        QVERIFY(before.isAlive());
        {
            KillTimer timer(m_pipe, m_clock.monotonicMs() + kLongMs);
            timer.aimAt({before.pid()});
        }
        QVERIFY(!KillTimer::isSet(m_pipe));
        QVERIFY(before.isAlive());
    }

    /// The guard was killed and started again: what it had set goes on beside the new one.
    void theLastOfSeveralTimersCounts()
    {
        Sleeper unit(Sleeper::Own);
        KillTimer old(m_pipe, m_clock.monotonicMs() + kLongMs);
        KillTimer timer(m_pipe, m_clock.monotonicMs() + kLongMs);
        old.aimAt({unit.pid()});
        old.set(0);
        QTRY_VERIFY(old.isOver());
        QVERIFY(KillTimer::isSet(m_pipe));
        QVERIFY(unit.isAlive());
        timer.set(0);
        QTRY_VERIFY(!unit.isAlive());
    }
};

QD_TEST_MAIN(TestKillTimer)
#include "tst_kill_timer.moc"
