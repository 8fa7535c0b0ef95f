// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/metrics/pod_groups.h"
#include "agent/node/metrics/recorder.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QJsonDocument>
#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::metrics;

namespace {

constexpr qint64 kStart = 170'000'004; ///< a slot; a multiple of 6
using Values = QList<qint64>;

/// The files of a machine with 2 CPUs and 1,000 KiB of memory.
struct FakeKernel {
    FakeKernel()
    {
        write("proc/stat", "cpu  10 20 30 900 50 4 6 0\ncpu0 1\ncpu1 1\nbtime 77\n");
        write("proc/meminfo", "MemTotal:   1000 kB\nMemFree: 1 kB\nMemAvailable:  600 kB\n");
        write("proc/pressure/io", "some avg10=1.25 avg60=0.00\nfull avg10=9.00\n");
        write(
            "proc/net/dev", "Inter-|\n  lo: 5 0 0 0 0 0 0 0 5\neth0:100 0 0 0 0 0 0 0 200\n"
                            "eth0.7: 5 0 0 0 0 0 0 0 5\nveth1: 5 0 0 0 0 0 0 0 5\n");
    }
    void write(const QString &path, const QByteArray &text)
    {
        QFile file(root.filePath(path));
        QVERIFY(QDir().mkpath(QFileInfo(file).path()) && file.open(QIODevice::WriteOnly));
        file.write(text);
        paths.append(path);
    }
    void cgroup(const QString &path, const QByteArray &text)
    {
        write("sys/fs/cgroup/" + path, text);
    }
    KernelCounters read() const
    {
        return *readKernelCounters({root.path().toUtf8(), root.path().toUtf8(), true});
    }

    QTemporaryDir root;
    QStringList paths;
};

Values tailOf(const api::UsageHistory &history, const char *name, qsizetype count)
{
    const auto series = std::ranges::find(history.series, name, &api::UsageSeries::name);
    return series == history.series.end() ? Values() : series->values.last(count);
}

void recordNode(Recorder &recorder, qint64 step, qint64 cpuUs, const QString &host = {})
{
    KernelCounters counters{.cpuUs = cpuUs};
    counters.gauges.sharedHost = host;
    counters.gauges.memoryBytes = counters.gauges.diskBytes = 100;
    counters.gauges.memoryCapacityBytes = 1000;
    recorder.recordNode(kStart + step, step * 10'000, counters);
}

PodState stateOfPod(const char *status)
{
    const QJsonObject json{
        {"metadata", QJsonObject{{"name", "web"}, {"namespace", "shop"}}},
        {"status", QJsonDocument::fromJson(status).object()}};
    return judgePod(*kube::makeObject(kube::Kind::Pod, json, 1), 0).state;
}

} // namespace

class TestMetrics : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void ringKeepsOneHourWithGaps()
    {
        Ring ring;
        ring.set(kStart, 7);
        ring.set(kStart + 1, 0);
        ring.set(kStart + 3, 9);
        QCOMPARE(ring.values(kStart + 4, 1).last(6), Values({-1, 7, 0, -1, 9, -1}));
        QCOMPARE(ring.values(kStart + 3, 2).last(3), Values({-1, 3, 9}));
        ring.set(kStart + kMaxSamples + 2, 5);
        QCOMPARE(ring.values(kStart + kMaxSamples + 2, 1).count(-1), kMaxSamples - 2);
        ring.set(kStart + 10, 1); // the clock was set back
        QCOMPARE(ring.values(kStart + 10, 1).count(-1), kMaxSamples - 1);
    }

    void ringGrowsWithItsSamples()
    {
        Ring ring;
        for (qint64 count = 1; count <= 3LL * kMaxSamples; ++count) {
            ring.set(kStart + count, count);
            QVERIFY(ring.allocatedSamples() <= std::min<qint64>(2 * count, kMaxSamples));
            const qint64 oldest = std::max<qint64>(1, count - kMaxSamples + 1);
            QCOMPARE(ring.at(kStart + oldest), oldest);
            QCOMPARE(ring.at(kStart + oldest - 1), -1);
        }
    }

    void hostReportsTheKernelsFigures()
    {
        FakeKernel kernel;
        kernel.cgroup("cgroup.controllers", "cpu memory");
        kernel.cgroup("system.slice/a.service/cpu.stat", "usage_usec 42\n");
        kernel.cgroup("system.slice/a.service/memory.current", "500\n");
        kernel.cgroup("system.slice/a.service/memory.stat", "active_file 1\ninactive_file 100\n");
        kernel.cgroup("kubepods.slice/kubepods-pod1.slice/c.service/cpu.stat", "usage_usec 1\n");
        const KernelCounters counters = kernel.read();
        QCOMPARE(counters.cpuUs, 700'000);
        QCOMPARE(counters.gauges.cpuCapacityMillicores, 2000);
        QCOMPARE(counters.gauges.memoryBytes, 400 * 1024);
        QCOMPARE(counters.gauges.sharedHost, QString());
        QCOMPARE(
            Values({counters.gauges.ioPressure, counters.gauges.cpuPressure}), Values({125, -1}));
        QCOMPARE(Values({counters.receivedBytes, counters.sentBytes}), Values({100, 200}));
        QVERIFY(counters.gauges.diskCapacityBytes > 0);
        QCOMPARE(counters.cgroups.size(), 2);
        QCOMPARE(counters.cgroups["a.service"].cpuUs, 42);
        QCOMPARE(counters.cgroups["a.service"].memoryBytes, 400);
        QCOMPARE(counters.cgroups["kubepods-pod1.slice"].memoryBytes, -1);
    }

    void workloadsAreFoundInsideTheServiceThatHoldsThem()
    {
        FakeKernel kernel;
        kernel.cgroup("cgroup.controllers", "cpu memory");
        kernel.cgroup(
            "system.slice/quarterdeck-workloads.service/system.slice/a.service/cpu.stat",
            "usage_usec 42\n");
        const KernelCounters counters = kernel.read();
        QCOMPARE(counters.cgroups.keys(), QStringList{"a.service"});
        QCOMPARE(counters.cgroups["a.service"].cpuUs, 42);
    }

    void nestedNodeReportsItsCgroup()
    {
        FakeKernel kernel;
        kernel.cgroup("memory/tasks", "");
        kernel.cgroup("memory/memory.usage_in_bytes", "900\n");
        kernel.cgroup("memory/memory.stat", "inactive_file 1\ntotal_inactive_file 200\n");
        kernel.cgroup("cpuacct/cpuacct.usage", "5000\n");
        QCOMPARE(kernel.read().gauges.memoryBytes, 700);
        QCOMPARE(kernel.read().cpuUs, 5);
        QCOMPARE(kernel.read().gauges.sharedHost, "77-1000");
        kernel.cgroup("memory/memory.limit_in_bytes", "4096\n");
        QCOMPARE(kernel.read().gauges.memoryCapacityBytes, 4096);
        kernel.cgroup("memory/release_agent", "");
        QCOMPARE(kernel.read().gauges.memoryBytes, 400 * 1024);
    }

    void truncatedFilesGiveUnknownOrSmallerValues()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 40; ++round) {
            const FakeKernel kernel;
            for (const QString &path : kernel.paths)
                QFile::resize(kernel.root.filePath(path), random.bounded(60));
            const KernelCounters counters = kernel.read();
            QVERIFY(counters.cpuUs >= -1 && counters.cpuUs <= 700'000);
            QVERIFY(counters.gauges.memoryBytes >= -1);
            QVERIFY(counters.gauges.memoryBytes <= counters.gauges.memoryCapacityBytes);
        }
    }

    void invalidNumbersGiveUnknownOrPlausibleValues()
    {
        const QByteArrayList words{
            "0", "7", "-5", "9223372036854775807", "4611686018427387904", "1e300", "nan", "x", ""};
        QRandomGenerator random(2);
        FakeKernel kernel;
        kernel.cgroup("cgroup.controllers", "cpu memory");
        const auto write = [&](const char *path, QByteArray text) {
            for (qsizetype at = text.indexOf('#'); at >= 0; at = text.indexOf('#'))
                text.replace(at, 1, words[random.bounded(int(words.size()))]);
            kernel.write(path, text);
        };
        for (int round = 0; round < 200; ++round) {
            write("proc/stat", "cpu  # # # 1 1 # # 0\ncpu0 #\nbtime #\n");
            write("proc/meminfo", "MemTotal: # kB\nMemAvailable: # kB\n");
            write("proc/pressure/io", "some avg10=# avg60=#\n");
            write("proc/net/dev", "eth0:# 0 0 0 0 0 0 0 #\neth1: # 0 0 0 0 0 0 0 #\n");
            write("sys/fs/cgroup/a.service/cpu.stat", "usage_usec #\n");
            write("sys/fs/cgroup/a.service/memory.current", "#\n");
            write("sys/fs/cgroup/a.service/memory.stat", "inactive_file #\n");
            const KernelCounters read = kernel.read();
            const CgroupCounters service = read.cgroups.value("a.service");
            for (const qint64 value : Values{
                     read.cpuUs, read.receivedBytes, read.sentBytes, read.gauges.memoryBytes,
                     read.gauges.memoryCapacityBytes, read.gauges.ioPressure, service.cpuUs,
                     service.memoryBytes})
                QVERIFY2(value >= -1, qPrintable(QString::number(round)));
            QVERIFY(read.gauges.ioPressure <= 10'000);
        }
    }

    void workloadSumsItsCgroupsAndOutlivesThem()
    {
        Recorder recorder;
        const CgroupOwners owners{{"id", {"unit", "a.service"}}, {"id", {"container", "web"}}};
        for (qint64 step = 0; step < 3; ++step)
            recorder.recordWorkloads(
                kStart + step, step * 10'000,
                {{"a.service", {step * 100'000, 5}}, {"id", {step * 5'000'000, 70}}}, owners);
        QCOMPARE(
            recorder.latest(1).workloads, QList<WorkloadUsage>({{"unit", "a.service", 510, 75}}));
        recorder.recordWorkloads(kStart + 3, 30'000, {}, {});
        QVERIFY(recorder.latest(9).workloads.isEmpty());
        const auto history = recorder.history({{}, "container", "web"});
        QCOMPARE(tailOf(*history, "cpuMillicores", 4), Values({-1, 500, 500, -1}));
        QCOMPARE(tailOf(*history, "memoryBytes", 5), Values({-1, 70, 70, 70, -1}));
    }

    void manyWorkloadsAreSampledOnceAMinuteAndLimited()
    {
        Recorder recorder;
        QHash<QString, CgroupCounters> cgroups;
        for (int number = 0; number < kMaxWorkloads + 10; ++number)
            cgroups.insert(QStringLiteral("u%1.service").arg(number), {0, 1});
        recorder.recordWorkloads(kStart, 0, cgroups, {});
        QVERIFY(!recorder.areWorkloadsDue(kStart + 5));
        QVERIFY(recorder.areWorkloadsDue(kStart + 6));
        recorder.recordWorkloads(kStart + 6, 60'000, cgroups, {});
        QCOMPARE(recorder.latest(5000).workloads.size(), kMaxWorkloads);
        QCOMPARE(
            tailOf(*recorder.history({{}, "unit", "u0.service"}), "memoryBytes", 8).count(1), 7);
    }

    void invalidQueriesAreRejected()
    {
        for (const api::UsageQuery &query : QList<api::UsageQuery>{
                 {{}, "disk", "a"}, {{}, "unit"}, {{}, {}, "a"}, {{}, {}, {}, 0}, {{}, {}, {}, 15}})
            QCOMPARE(Recorder().history(query).error().code, code::badInput);
    }

    void sumCountsReportingNodesAndASharedHostOnce()
    {
        Recorder first;
        Recorder second;
        for (qint64 step = 0; step < 3; ++step)
            recordNode(first, step, step == 2 ? 0 : 1'000'000 * (step + 1), "host"); // then reset
        recordNode(second, 0, 0, "host");
        recordNode(second, 1, 2'000'000, "host");
        const api::UsageHistory total = sumHistories(
            {*first.history({}), *second.history({})}, first.history({})->end.addSecs(10), 10);
        QCOMPARE(tailOf(total, "cpuMillicores", 4), Values({-1, 300, -1, -1}));
        QCOMPARE(tailOf(total, "memoryBytes", 4), Values({200, 200, 100, -1}));
        QCOMPARE(tailOf(total, "diskBytes", 4), Values({100, 100, 100, -1}));
        QCOMPARE(tailOf(total, "reportingNodes", 4), Values({2, 2, 1, -1}));
        QCOMPARE(total.memoryCapacityBytes, 1000);
    }

    void podHealth()
    {
        using Health = PodState::Health;
        const PodState crashing = stateOfPod(R"({"phase": "Running", "containerStatuses": [{
            "restartCount": 4, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 3}}}]})");
        QCOMPARE(crashing.name, "shop/web");
        QCOMPARE(crashing.health, Health::Failing);
        QCOMPARE(Values({crashing.exitCode, crashing.restarts}), Values({3, 4}));
        const PodState pending = stateOfPod(R"({"phase": "Pending", "conditions": [{
            "type": "PodScheduled", "reason": "Unschedulable", "message": "Insufficient cpu"}]})");
        QCOMPARE(pending.health, Health::Unschedulable);
        QCOMPARE(pending.message, "Insufficient cpu");
        QCOMPARE(stateOfPod(R"({"phase": "Pending"})").health, Health::Starting);
        QCOMPARE(stateOfPod(R"({"phase": "Succeeded"})").health, Health::Completed);
        QCOMPARE(
            stateOfPod(R"({"conditions": [{"type": "Ready", "status": "True"}]})").health,
            Health::Ready);
    }
};

QD_TEST_MAIN(TestMetrics)
#include "tst_metrics.moc"
