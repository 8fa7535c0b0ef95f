// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/cluster_view_model.h"
#include "console/models/containers/container_log.h"
#include "console/models/containers/container_usage_history.h"
#include "console/models/containers/run_form.h"
#include "console/models/network/reachability.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;

namespace {

QList<double> chartValues(const QVariantMap &chart, int series)
{
    return chart["series"].toList().at(series).toMap()["values"].value<QList<double>>();
}

ContainerUsage sampleAt(int second, qint64 receivedBytes)
{
    return {
        .time = QDateTime::fromSecsSinceEpoch(1'700'000'000 + second),
        .cpuMillicores = 250,
        .memoryBytes = 3 << 20,
        .memoryLimitBytes = 8 << 20,
        .receivedBytes = receivedBytes};
}

} // namespace

class TestContainerModels : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theRunFormBecomesARequest()
    {
        const auto request = models::parseRunForm(
            {{"image", " busybox "},
             {"command", "sh -c 'echo $HOME; ls'"},
             {"environment", "A=1 B=\"two words\""},
             {"ports", "80:80\t53:53/udp"},
             {"memory", "64"},
             {"cpus", "0.5"}});
        QVERIFY(request);
        QCOMPARE(request->image, QString("busybox"));
        QCOMPARE(request->command, (QStringList{"sh", "-c", "echo $HOME; ls"}));
        QCOMPARE(request->environment, (QStringList{"A=1", "B=two words"}));
        QCOMPARE(request->ports, (QStringList{"80:80", "53:53/udp"}));
        QVERIFY(request->volumes.isEmpty());
        QCOMPARE(request->memoryBytes, qint64(64) << 20);
        QCOMPARE(request->cpuMillicores, 500);
    }

    void anInvalidFieldIsNamed()
    {
        const auto errorOf = [](const QString &field, const QString &text) {
            const auto request = models::parseRunForm({{field, text}});
            return request ? QString() : request.error().text();
        };
        QVERIFY(errorOf("command", "echo 'open").startsWith("Invalid command"));
        for (const char *text : {"-1", "0", "64M", "nan", "inf", "1e30"})
            QVERIFY2(errorOf("memory", text).startsWith("Invalid memory limit"), text);
        // Zero millicores would mean "no limit".
        QVERIFY(errorOf("cpus", "0.0001").startsWith("Invalid CPU limit"));
    }

    void logLinesDoNotDependOnHowTheOutputIsSplit()
    {
        const QString longLine(models::ContainerLog::kMaxLineBytes, u'€');
        const QByteArray output = ("größe\r\n\n" + longLine + "\nlast\n").toUtf8();
        QString whole;
        for (quint32 seed = 0; seed < 20; ++seed) {
            QRandomGenerator random(seed);
            models::ContainerLog log;
            for (qsizetype at = 0; at < output.size();) {
                const qsizetype size =
                    seed == 0 ? output.size() : random.bounded(1, 2 << seed % 14);
                log.append(output.mid(at, size), false);
                at += size;
            }
            log.lines()->flush();
            whole = seed == 0 ? log.text() : whole;
            QCOMPARE(log.text(), whole);
            QCOMPARE(log.lines()->count(), 7); // the long line has four parts
        }
        QVERIFY(whole.startsWith("größe\n\n€"));
        QCOMPARE(whole.remove(u'\n'), "größe" + longLine + "last");
    }

    void standardErrorDoesNotBreakALineOfStandardOutput()
    {
        models::ContainerLog log;
        log.append("hel", false);
        log.append("oops\n", true);
        log.append("lo\n", false);
        log.lines()->flush();
        QCOMPARE(log.text(), QString("oops\nhello\n"));
    }

    void usageHasRatesAndHoles()
    {
        models::ContainerUsageHistory usage;
        usage.add(sampleAt(0, 5'000));
        usage.add(sampleAt(1, 5'100));
        usage.add(sampleAt(1, 5'100)); // repeated in a new snapshot
        usage.add(sampleAt(3, 5'500));
        usage.add(sampleAt(7, 0)); // after an outage, with a new counter
        QCOMPARE(chartValues(usage.cpu(), 0), (QList<double>{25, 25, 25, 25, -1, -1, -1, 25}));
        QCOMPARE(
            chartValues(usage.network(), 0), (QList<double>{-1, 100, 200, 200, -1, -1, -1, -1}));
        QCOMPARE(chartValues(usage.memory(), 1).last(), 8.0);
        QCOMPARE(usage.memoryText(), QString("3.0 MiB of 8.0 MiB"));
        usage.add(sampleAt(100'000, 0));
        QCOMPARE(chartValues(usage.cpu(), 0).size(), usage.samples());
    }

    void aPairWithoutAProbeIsNotReachable()
    {
        const models::Reachability result = models::arrangeProbes(
            {{"b", "a", true, 1'234, {}}, {"a", "b", false, 0, "No route"}}, {"c", "a"});
        QCOMPARE(result.nodes, (QStringList{"a", "b", "c"}));
        QCOMPARE(result.pairs, 6);
        QCOMPARE(result.reachable, 1);
        QCOMPARE(result.failures, QStringList{"a to b: No route"});
        QStringList texts;
        for (const QVariant &cell : result.rows.at(1).toMap()["cells"].toList())
            texts.append(cell.toMap()["text"].toString());
        QCOMPARE(texts, (QStringList{"1.23 ms", "", "no result"}));
    }

    void warningsWithOneCauseShareALine()
    {
        QCOMPARE(
            models::ClusterViewModel::mergeByCause(
                {"b: It is off: no root", "It is off: no root", "a: It is off: no root", "c: Lost",
                 "Too many rows"}),
            (QStringList{"Too many rows", "a, b: It is off: no root", "c: Lost"}));
    }

    void theListOfCausesIsBounded()
    {
        QList<api::NetworkProbe> probes;
        for (int i = 0; i < 25; ++i)
            probes.append({"a", QString::number(i), false, 0, "No route"});
        const QStringList failures = models::arrangeProbes(probes, {}).failures;
        QCOMPARE(failures.size(), models::Reachability::kMaxFailures + 1);
        QVERIFY(failures.last().startsWith("5 more"));
    }
};

QD_TEST_MAIN(TestContainerModels)
#include "tst_container_models.moc"
