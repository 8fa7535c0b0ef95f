// SPDX-License-Identifier: GPL-3.0-or-later
// Who had no memory left, with version 2 of control groups as far as files can play them.
#include "agent/units/driver/cgroups/resource_groups.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace qd::units;

namespace {

const QString kA = QStringLiteral("/system.slice/a.service");
const QString kB = QStringLiteral("/system.slice/b.service");

/// How many processes of a group the kernel has ended for want of memory.
void playEnded(const QTemporaryDir &top, const QString &group, int count)
{
    QVERIFY(QDir().mkpath(top.path() + group));
    QFile file(top.path() + group + QStringLiteral("/memory.events"));
    QVERIFY(file.open(QIODevice::WriteOnly));
    file.write("high 7\noom 2\noom_kill " + QByteArray::number(count) + "\noom_group_kill 0\n");
}

ResourceGroups groupsIn(const QTemporaryDir &top)
{
    return ResourceGroups(
        {{Controller::Memory, {true, QStringLiteral("memory"), top.path()}}}, {},
        [](const QString &) { return QList<qint32>(); });
}

} // namespace

class TestMemoryShortage : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void whoHadNoMemoryLeftIsFound();
    void anotherEngineTellsOnlyWhatIsNew();
};

void TestMemoryShortage::whoHadNoMemoryLeftIsFound()
{
    const QTemporaryDir top;
    for (const QString &group : {QString(), kA, kB})
        playEnded(top, group, 0);
    ResourceGroups groups = groupsIn(top);
    for (const QString &unit : {kA, kB})
        (void)groups.limit(unit, ResourceSettings());
    bool isTold = false;
    connect(&groups.memory(), &MemoryWatch::ranOut, this, [&isTold] { isTold = true; });
    QCOMPARE(groups.shortOfMemory(), QStringList());
    playEnded(top, kB, 1);
    playEnded(top, QString(), 1);
    QTRY_VERIFY(isTold);
    QCOMPARE(groups.shortOfMemory(), QStringList(kB));
    QCOMPARE(groups.shortOfMemory(), QStringList());
    playEnded(top, kA, 2);
    QCOMPARE(groups.shortOfMemory(kA), QStringList(kA));
}

void TestMemoryShortage::anotherEngineTellsOnlyWhatIsNew()
{
    const QTemporaryDir top;
    const QString notes = top.filePath(QStringLiteral("notes"));
    const auto told = [](ResourceGroups &groups) {
        return groups.shortOfMemory(kA) + groups.shortOfMemory(kB);
    };
    playEnded(top, kA, 1);
    playEnded(top, kB, 3);
    ResourceGroups before = groupsIn(top);
    before.keep(notes);
    QCOMPARE(told(before), QStringList({kA, kB}));
    before.note();
    playEnded(top, kB, 0); // it has gone with that engine, and come again
    ResourceGroups after = groupsIn(top);
    after.keep(notes);
    after.forgetOld();
    QCOMPARE(told(after), QStringList());
    playEnded(top, kA, 2);
    playEnded(top, kB, 1);
    QCOMPARE(told(after), QStringList({kA, kB}));
}

QD_TEST_MAIN(TestMemoryShortage)
#include "tst_memory_shortage.moc"
