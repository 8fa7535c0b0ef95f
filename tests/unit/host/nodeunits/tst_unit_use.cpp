// SPDX-License-Identifier: GPL-3.0-or-later
// From two samples of processes to what units use: rates, sums, and what the control group knows
// better.
#include "agent/host/nodeunits/use_meter.h"
#include "tests/support/proof.h"

#include <QCoreApplication>

using namespace qd;
using namespace qd::nodeunits;

namespace {

const QString kUnit = QStringLiteral("a.service");
const QString kGroup = QStringLiteral("/system.slice/a.service");

ProcessFigures figures(qint64 cpuMs, qint64 memory, qint64 readBytes = 0, qint64 begun = 1)
{
    ProcessFigures out;
    out.cpuMs = cpuMs;
    out.memory = memory;
    out.threads = 2;
    out.readBytes = readBytes;
    out.writtenBytes = -1;
    out.begun = begun;
    return out;
}

} // namespace

class TestUnitUse : public QObject {
    Q_OBJECT

    UseMeter m_meter;
    QMap<quint32, ProcessFigures> m_processes;
    qint64 m_seconds = 0;

    UseMeter::Rows next(const QString &unit = kUnit, const QVariantMap &properties = {})
    {
        QList<UnitProcess> all;
        for (auto it = m_processes.begin(); it != m_processes.end(); ++it)
            all.append({kGroup, it.key(), QStringLiteral("/bin/a")});
        ++m_seconds;
        const Moment now{1'700'000'000'000'000 + m_seconds * 1'000'000, m_seconds * 1'000'000};
        return m_meter.take(
            unit, properties, all,
            [this](quint32 pid) -> std::optional<ProcessFigures> {
                return m_processes.contains(pid) ? std::optional(m_processes.value(pid))
                                                 : std::nullopt;
            },
            now);
    }

private Q_SLOTS:
    void init()
    {
        m_meter = {};
        m_processes.clear();
        m_seconds = 0;
    }

    void ratesAreWhatHasComeSinceTheSampleBefore()
    {
        m_processes = {{10, figures(1'000, 100)}, {11, figures(50, 20)}};
        const UnitUse first = next().units.first();
        QCOMPARE(first.cpuPercent, -1.0); // nothing to compare with
        QCOMPARE(first.cpuMs, 1'050);
        QCOMPARE(first.memory, 120);
        QCOMPARE(first.tasks, 4);
        m_processes = {{10, figures(1'250, 100, 4'096)}, {12, figures(30, 10)}};
        const UseMeter::Rows rows = next();
        QCOMPARE(rows.processes.first().cpuPercent, 25.0);
        QCOMPARE(rows.units.first().cpuPercent, 28.0); // that of the new process from its beginning
        QCOMPARE(rows.units.first().readRate, 4'096.0);
        QCOMPARE(rows.units.first().writeRate, -1.0);
        QVERIFY(!rows.units.first().byGroup);
    }

    void aNumberThatIsUsedAgainIsAnotherProcess()
    {
        m_processes = {{10, figures(1'000, 100)}};
        next();
        m_processes = {{10, figures(1'010, 100, 0, 77)}};
        QCOMPARE(next().processes.first().cpuPercent, 101.0);
    }

    void theControlGroupKnowsBetter()
    {
        m_processes = {{10, figures(100, 500)}};
        const auto group = [](quint64 cpuNs) {
            return QVariantMap{
                {QStringLiteral("CPUUsageNSec"), cpuNs},
                {QStringLiteral("MemoryCurrent"), 300ULL},
                {QStringLiteral("TasksCurrent"), 1ULL},
                {QStringLiteral("IOReadBytes"), ~0ULL}}; // not counted
        };
        next(kUnit, group(5'000'000'000));
        const UnitUse use = next(kUnit, group(5'100'000'000)).units.first();
        QCOMPARE(use.cpuPercent, 10.0);
        QCOMPARE(use.cpuMs, 5'100);
        QCOMPARE(use.memory, 300);
        QCOMPARE(use.tasks, 1);
        QCOMPARE(use.readRate, 0.0); // of its processes
        QVERIFY(use.byGroup);
    }

    void aUnitThatRestsUsesNothing()
    {
        const UseMeter::Rows rows = next();
        QVERIFY(rows.processes.isEmpty());
        QCOMPARE(rows.units.size(), 1);
        QCOMPARE(rows.units.first().tasks, 0);
        QCOMPARE(rows.units.first().memory, -1);
    }

    void withoutAUnitEachHasARow()
    {
        m_processes = {{10, figures(100, 500)}};
        const UseMeter::Rows rows = next(QString());
        QCOMPARE(rows.units.size(), 1);
        QCOMPARE(rows.units.first().name, kUnit);
        QCOMPARE(
            unitOfGroup(QStringLiteral("/system.slice/docker.service/own/deep")),
            QStringLiteral("docker.service"));
        QCOMPARE(unitOfGroup(QStringLiteral("/user.slice")), QStringLiteral("user.slice"));
        QCOMPARE(unitOfGroup(QStringLiteral("/init")), QStringLiteral("-.slice"));
    }

    void theKernelsLineIsReadWhateverAProgramIsCalled()
    {
        const QByteArray line = "42 (a ) b (c) S 7 42 42 0 -1 4194560 1 0 0 0 150 50 0 0 20 0 3 0 "
                                "9000 1000000 25 18446744073709551615 1 1 0 0";
        const auto read = figuresFrom(line, 10, 4'096);
        QVERIFY(read.has_value());
        QCOMPARE(read->name, QStringLiteral("a ) b (c"));
        QCOMPARE(read->state, QStringLiteral("S"));
        QCOMPARE(read->parent, 7);
        QCOMPARE(read->cpuMs, 2'000);
        QCOMPARE(read->threads, 3);
        QCOMPARE(read->begun, 9'000);
        QCOMPARE(read->memory, 25 * 4'096);
        QVERIFY(!figuresFrom("42 (cut) S 7", 10, 4'096).has_value());
        const auto own = readFigures(quint32(QCoreApplication::applicationPid()));
        QVERIFY(own && own->memory > 0 && !own->user.isEmpty());
    }
};

QD_TEST_MAIN(TestUnitUse)
#include "tst_unit_use.moc"
