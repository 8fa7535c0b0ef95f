// SPDX-License-Identifier: GPL-3.0-or-later
// How much of a unit's words comes into the journal.
#include "agent/units/unitd/journal_log.h"
#include "tests/support/proof.h"

#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::units;

namespace {

constexpr quint64 kHourUs = 3'600'000'000;

/// A journal whose writer has not begun: what is to be written waits.
struct World {
    QTemporaryDir folder;
    JournalWriter writer;
    JournalLog log;

    World()
        : writer([this] {
            JournalWriter::Options out;
            out.logDir = folder.path();
            return out;
        }())
        , log(writer)
    {
        log.limitBy([](const QString &) { return journal::RateLimit::Rule{kHourUs, 2}; });
    }
    /// Whether it is to be written.
    bool passes(const QByteArray &unit, const QByteArray &priority = {})
    {
        const qsizetype before = writer.backlogBytes();
        QList<JournalField> fields{{"MESSAGE", "m"}, {"_PID", "17"}, {"_SYSTEMD_UNIT", unit}};
        if (!priority.isEmpty())
            fields.append({"PRIORITY", priority});
        log.entry(fields);
        return writer.backlogBytes() > before;
    }
};

} // namespace

class TestJournalLog : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void whoSaysNoPriorityCountsAsInfo()
    {
        World world;
        QVERIFY(world.passes("a.service"));
        QVERIFY(world.passes("a.service", "bad"));
        QVERIFY(!world.passes("a.service", "6"));
        QVERIFY(!world.passes("a.service"));
        QVERIFY(world.passes("a.service", "2"));
    }
    void whatWasSuppressedIsSaidInTheEnd()
    {
        World world;
        for (int i = 0; i < 5; ++i)
            (void)world.passes("a.service");
        const qsizetype before = world.writer.backlogBytes();
        world.log.forget(QStringLiteral("b.service"));
        QCOMPARE(world.writer.backlogBytes(), before);
        world.log.forget(QStringLiteral("a.service"));
        const qsizetype after = world.writer.backlogBytes();
        QVERIFY(after > before);
        world.log.forget(QStringLiteral("a.service"));
        QCOMPARE(world.writer.backlogBytes(), after);
        QVERIFY(world.passes("a.service"));
    }
};

QD_TEST_MAIN(TestJournalLog)
#include "tst_journal_log.moc"
