// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/path_watch.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <atomic>
#include <thread>

using namespace qd::units;

class TestPathWatch : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aFolderThatComesWhileItBeginsIsNotMissed_data();
    void aFolderThatComesWhileItBeginsIsNotMissed();
};

void TestPathWatch::aFolderThatComesWhileItBeginsIsNotMissed_data()
{
    QTest::addColumn<PathKind>("kind");
    QTest::newRow("a path") << PathKind::Exists;
    QTest::newRow("a glob, as of a device") << PathKind::ExistsGlob;
}

/// `mkdir -p` makes one folder after the other and waits for no watch: the first one comes at some
/// moment of its beginning, which is a long one, for there are many folders to look for.
void TestPathWatch::aFolderThatComesWhileItBeginsIsNotMissed()
{
    QFETCH(PathKind, kind);
    constexpr int kRounds = 50;
    const QTemporaryDir top;
    const QString next = QStringLiteral("/next");
    int missed = 0;
    for (int round = 0; round < kRounds; ++round) {
        const QString first = top.filePath(QString::number(round));
        std::atomic<bool> begins = false;
        std::thread other([&] {
            while (!begins)
                std::this_thread::yield();
            for (std::atomic<int> moment = 0; moment < round * 1'000;)
                ++moment;
            (void)QDir().mkdir(first);
        });
        begins = true;
        const PathWatch watch({PathLine{kind, first + next.repeated(700), false}});
        other.join();
        const QSignalSpy told(&watch, &PathWatch::changed);
        QVERIFY(QDir().mkdir(first + next));
        QCoreApplication::processEvents();
        missed += told.isEmpty() ? 1 : 0;
    }
    QCOMPARE(missed, 0);
}

QD_TEST_MAIN(TestPathWatch)
#include "tst_path_watch.moc"
