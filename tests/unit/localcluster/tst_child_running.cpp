// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/ports.h"
#include "tests/support/proof.h"

#include <QProcess>
#include <QScopeGuard>
#include <unistd.h>

class TestChildRunning : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void findsAChildThatExecutesItselfAgain()
    {
        const QString script = R"(exec sh -c "$0" "$0")";
        QProcess child;
        child.start("sh", {"-c", script, script});
        const auto stop = qScopeGuard([&] {
            child.kill();
            child.waitForFinished();
        });
        QVERIFY(child.waitForStarted());
        for (int i = 0; i < 2000; ++i)
            QCOMPARE(qd::host::childRunning(getpid(), {"sh", "-c"}), child.processId());
    }
};

QD_TEST_MAIN(TestChildRunning)
#include "tst_child_running.moc"
