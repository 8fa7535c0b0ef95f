// SPDX-License-Identifier: GPL-3.0-or-later
// How much a unit may use: lines of its file, and what they are as files of its control groups, of
// both versions (systemd.resource-control(5)).
#include "agent/units/engine/options/resource_options.h"
#include "agent/units/engine/resource_attributes.h"
#include "tests/support/proof.h"
#include "tests/unit/units/engine/world.h"

using namespace qd::units;
using namespace qd::units::test;
using qd::unitfile::kInfinity;
using qd::unitfile::kUnsetWeight;

namespace {

constexpr quint64 kMiB = 1024 * 1024;

/// Of a machine with 1,000 MiB of memory and 1,000 tasks.
MachineSizes machine()
{
    return {1000 * kMiB, 1000, false};
}

ResourceSettings settings(const QByteArray &lines)
{
    ResourceSettings out = defaultResources(machine(), false);
    for (const QByteArray &line : lines.split('\n')) {
        const qsizetype mark = line.indexOf('=');
        if (mark > 0)
            setResource(
                out, QString::fromLatin1(line.left(mark)), QString::fromLatin1(line.mid(mark + 1)),
                machine(), false);
    }
    return out;
}

AttributeFacts facts(bool unified, bool starting)
{
    AttributeFacts out;
    out.unified = unified;
    out.starting = starting;
    out.disk = [](const QString &path) {
        return path == u"/dev/sda" ? QByteArray("8:0")
               : path == u"/"      ? QByteArray("8:16")
                                   : QByteArray();
    };
    out.devices = [](const QString &name) -> QList<DeviceMatch> {
        if (name == u"/dev/null")
            return {{false, "1:3"}};
        if (name == u"block-loop")
            return {{true, "7:*"}};
        return {};
    };
    return out;
}

/// "memory.max=5" for all that the settings say, in order, without what units have anyway.
QStringList written(const QByteArray &lines, bool unified, bool starting = false)
{
    const ResourceSettings resources =
        settings("MemoryAccounting=no\nTasksAccounting=no\nTasksMax=infinity\n" + lines);
    QStringList out;
    const auto attributes =
        groupAttributes(resources, neededControllers(resources, unified), facts(unified, starting));
    for (const GroupAttribute &attribute : attributes)
        out.append(attribute.file + u'=' + QString::fromLatin1(attribute.value));
    return out;
}

QStringList words(const char *text)
{
    return QString::fromLatin1(text).split(u'|', Qt::SkipEmptyParts);
}

} // namespace

class TestResources : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void linesAreFilesOfBothVersions_data();
    void linesAreFilesOfBothVersions();
    void wrongValuesAreIgnored_data();
    void wrongValuesAreIgnored();
    void whatUnitsHaveThatSayNothing();
    void theStartOfTheMachineHasWeightsOfItsOwn();
    void limitsOfDisksAreTakenBack();
    void whatAVersionCannotDoIsNamed();
    void anEmptyValueTakesAllBack();
    void delegationNamesControllers();
    void aServiceAndItsSliceAreLimited();
    void optionsChangeWhileTheUnitRuns();
    void whatIsNotObeyedIsSaid();
    void privateDevicesCloseTheOthers();
    void whoRanOutOfMemoryEndsAsItSays_data();
    void whoRanOutOfMemoryEndsAsItSays();
    void whoIsStoppedWithoutMemoryIsKilled();
};

void TestResources::linesAreFilesOfBothVersions_data()
{
    QTest::addColumn<QByteArray>("lines");
    QTest::addColumn<QStringList>("legacy");
    QTest::addColumn<QStringList>("unified");
    const auto row = [](const char *lines, const char *legacy, const char *unified) {
        QTest::newRow(lines) << QByteArray(lines) << words(legacy) << words(unified);
    };
    row("", "", "");
    row("CPUWeight=200", "cpu.shares=2048|cpu.cfs_period_us=100000|cpu.cfs_quota_us=-1",
        "cpu.idle=0|cpu.weight=200|cpu.max=max 100000");
    row("CPUWeight=idle", "cpu.shares=2|cpu.cfs_period_us=100000|cpu.cfs_quota_us=-1",
        "cpu.idle=1|cpu.max=max 100000");
    row("CPUShares=512", "cpu.shares=512|cpu.cfs_period_us=100000|cpu.cfs_quota_us=-1",
        "cpu.idle=0|cpu.weight=50|cpu.max=max 100000");
    row("CPUShares=512\nCPUWeight=100",
        "cpu.shares=1024|cpu.cfs_period_us=100000|cpu.cfs_quota_us=-1",
        "cpu.idle=0|cpu.weight=100|cpu.max=max 100000");
    row("CPUQuota=20%", "cpu.shares=1024|cpu.cfs_period_us=100000|cpu.cfs_quota_us=20000",
        "cpu.idle=0|cpu.weight=100|cpu.max=20000 100000");
    row("CPUQuota=250%\nCPUQuotaPeriodSec=10ms",
        "cpu.shares=1024|cpu.cfs_period_us=10000|cpu.cfs_quota_us=25000",
        "cpu.idle=0|cpu.weight=100|cpu.max=25000 10000");
    // The quota in a period is at least a millisecond.
    row("CPUQuota=0.5%", "cpu.shares=1024|cpu.cfs_period_us=200000|cpu.cfs_quota_us=1000",
        "cpu.idle=0|cpu.weight=100|cpu.max=1000 200000");
    row("CPUQuota=50%\nCPUQuotaPeriodSec=5s",
        "cpu.shares=1024|cpu.cfs_period_us=1000000|cpu.cfs_quota_us=500000",
        "cpu.idle=0|cpu.weight=100|cpu.max=500000 1000000");
    row("AllowedCPUs=0-2 5,7\nAllowedMemoryNodes=0", "cpuset.cpus=0-2,5,7|cpuset.mems=0",
        "cpuset.cpus=0-2,5,7|cpuset.mems=0");
    row("MemoryMax=100M", "memory.limit_in_bytes=104857600",
        "memory.min=0|memory.low=0|memory.high=max|memory.max=104857600|memory.swap.max=max|memory."
        "oom.group=0");
    row("MemoryMax=25%", "memory.limit_in_bytes=262144000",
        "memory.min=0|memory.low=0|memory.high=max|memory.max=262144000|memory.swap.max=max|memory."
        "oom.group=0");
    row("MemoryLimit=5M", "memory.limit_in_bytes=5242880",
        "memory.min=0|memory.low=0|memory.high=max|memory.max=5242880|memory.swap.max=max|memory."
        "oom.group=0");
    row("MemoryLimit=5M\nMemoryMax=6M", "memory.limit_in_bytes=6291456",
        "memory.min=0|memory.low=0|memory.high=max|memory.max=6291456|memory.swap.max=max|memory."
        "oom.group=0");
    row("MemoryMin=1M\nMemoryLow=2M\nMemoryHigh=3M\nMemorySwapMax=0", "memory.limit_in_bytes=-1",
        "memory.min=1048576|memory.low=2097152|memory.high=3145728|memory.max=max|"
        "memory.swap.max=0|memory.oom.group=0");
    row("TasksMax=7", "pids.max=7", "pids.max=7");
    row("TasksMax=10%", "pids.max=100", "pids.max=100");
    row("TasksAccounting=yes", "pids.max=max", "pids.max=max");
    row("IOWeight=200", "blkio.bfq.weight=1000", "io.bfq.weight=109");
    row("BlockIOWeight=250", "blkio.bfq.weight=250", "io.bfq.weight=50");
    row("IODeviceWeight=/dev/sda 50", "blkio.bfq.weight=500|blkio.weight_device=8:0 250",
        "io.bfq.weight=100|io.weight=8:0 50");
    row("IOReadBandwidthMax=/dev/sda 5M\nIOWriteIOPSMax=/dev/sda 30\nIOWriteBandwidthMax=/ 1K",
        "blkio.bfq.weight=500|blkio.throttle.read_bps_device=8:0 5000000|"
        "blkio.throttle.write_bps_device=8:16 1000|blkio.throttle.write_iops_device=8:0 30",
        "io.bfq.weight=100|io.max=8:0 rbps=5000000 wbps=max riops=max wiops=30|"
        "io.max=8:16 rbps=max wbps=1000 riops=max wiops=max");
    row("BlockIOReadBandwidth=/dev/sda 5M",
        "blkio.bfq.weight=500|blkio.throttle.read_bps_device=8:0 5000000",
        "io.bfq.weight=100|io.max=8:0 rbps=5000000 wbps=max riops=max wiops=max");
    row("IODeviceLatencyTargetSec=/dev/sda 25ms", "blkio.bfq.weight=500",
        "io.bfq.weight=100|io.latency=8:0 target=25000");
    row("IOReadBandwidthMax=/dev/none 5M", "blkio.bfq.weight=500", "io.bfq.weight=100");
    row("DevicePolicy=strict\nDeviceAllow=/dev/null rw\nDeviceAllow=block-loop r",
        "devices.deny=a|devices.allow=b 7:* r|devices.allow=c 1:3 rw", "");
    row("DeviceAllow=block-loop", "devices.deny=a|devices.allow=c 1:3 rwm|devices.allow=b 7:* rwm",
        "");
    row("DevicePolicy=closed", "devices.deny=a|devices.allow=c 1:3 rwm", "");
    row("CPUWeight=50\nDisableControllers=cpu", "", "");
}

void TestResources::linesAreFilesOfBothVersions()
{
    QFETCH(QByteArray, lines);
    QFETCH(QStringList, legacy);
    QFETCH(QStringList, unified);
    QCOMPARE(written(lines, false), legacy);
    QCOMPARE(written(lines, true), unified);
}

void TestResources::wrongValuesAreIgnored_data()
{
    QTest::addColumn<QString>("kind");
    QTest::addColumn<QString>("value");
    QTest::addColumn<QString>("sentence");
    const auto row = [](const char *kind, const char *value, const char *sentence) {
        QTest::newRow(sentence) << QString::fromLatin1(kind) << QString::fromLatin1(value)
                                << QString::fromLatin1(sentence);
    };
    // In the words of systemd 252.
    row("MEMORYFLOOR", "bogus", "Invalid memory limit 'bogus', ignoring");
    row("CPUWEIGHT", "0", "Invalid CPU weight, ignoring: 0");
    row("CPUWEIGHT", "20000", "Invalid CPU weight, ignoring: 20000");
    row("TASKS", "-5", "Invalid maximum tasks value '-5', ignoring");
    row("TASKS", "101%", "Invalid maximum tasks value '101%', ignoring");
    row("QUOTA", "0", "Invalid CPU quota '0', ignoring.");
    row("QUOTA", "0%", "Invalid CPU quota '0%', ignoring.");
    row("MEMORY", "0", "Memory limit '0' out of range, ignoring.");
    row("SHARES", "1", "Invalid CPU shares, ignoring: 1");
    row("BLKWEIGHT", "5", "Invalid block IO weight, ignoring: 5");
    row("DEVALLOW", "null rw", "Invalid device node path 'null', ignoring.");
    row("DEVALLOW", "/dev/null rx", "Invalid device rights 'rx', ignoring.");
    row("DEVRATE", "/dev/vda",
        "Invalid device node or bandwidth specified in '/dev/vda', ignoring.");
    row("DEVWEIGHT", "/dev/vda",
        "Invalid device path or weight specified in '/dev/vda', ignoring.");
    row("DELEGATE", "maybe", "Invalid controller name 'maybe', ignoring");
    row("CPUS", "3-1", "Failed to parse X= value, ignoring: 3-1");
}

void TestResources::wrongValuesAreIgnored()
{
    QFETCH(QString, kind);
    QFETCH(QString, value);
    QFETCH(QString, sentence);
    QCOMPARE(qd::unitfile::wrongResource(kind, QStringLiteral("X"), value), sentence);
}

void TestResources::whatUnitsHaveThatSayNothing()
{
    const ResourceSettings service = defaultResources(machine(), false);
    QCOMPARE(service.tasksMax, 150u); // DefaultTasksMax=15%
    QVERIFY(service.memoryAccounting && service.tasksAccounting && !service.cpuAccounting);
    QCOMPARE(defaultResources(machine(), true).tasksMax, kInfinity);
    QCOMPARE(
        neededControllers(service, false),
        (QList<Controller>{Controller::Memory, Controller::Tasks}));
}

void TestResources::theStartOfTheMachineHasWeightsOfItsOwn()
{
    const QByteArray lines = "CPUWeight=50\nStartupCPUWeight=400";
    QVERIFY(written(lines, true, true).contains("cpu.weight=400"));
    QVERIFY(written(lines, true, false).contains("cpu.weight=50"));
    QVERIFY(written("StartupIOWeight=20", false, true).contains("blkio.bfq.weight=100"));
    QVERIFY(written("StartupIOWeight=20", false, false).contains("blkio.bfq.weight=500"));
}

void TestResources::limitsOfDisksAreTakenBack()
{
    const auto attributes = [](const QByteArray &lines, bool unified) {
        return groupAttributes(settings(lines), {Controller::Io}, facts(unified, false));
    };
    const QByteArray both = "IOReadBandwidthMax=/dev/sda 5M\nIOReadBandwidthMax=/ 5M";
    const QByteArray one = "IOReadBandwidthMax=/ 6M";
    const auto legacy = takenBack(attributes(both, false), attributes(one, false));
    QCOMPARE(legacy.size(), 1);
    QCOMPARE(legacy.first().file, "blkio.throttle.read_bps_device");
    QCOMPARE(legacy.first().value, "8:0 0");
    const auto unified = takenBack(attributes(both, true), attributes(one, true));
    QCOMPARE(unified.size(), 1);
    QCOMPARE(unified.first().value, "8:0 rbps=max wbps=max riops=max wiops=max");
}

void TestResources::whatAVersionCannotDoIsNamed()
{
    const ResourceSettings all = settings("AllowedCPUs=0\nMemoryHigh=5M\nDevicePolicy=closed");
    QCOMPARE(optionsNeedingV2(all), QStringList{"MemoryHigh"});
}

void TestResources::anEmptyValueTakesAllBack()
{
    const ResourceSettings usual = defaultResources(machine(), false);
    QCOMPARE(
        settings("CPUWeight=5\nCPUWeight=\nMemoryMax=5M\nMemoryMax=\nTasksMax=5\nTasksMax=\n"
                 "AllowedCPUs=1\nAllowedCPUs=\nIODeviceWeight=/dev/sda 5\nIODeviceWeight=\n"
                 "DeviceAllow=/dev/null\nDeviceAllow=\nCPUQuota=5%\nCPUQuota=\n"),
        usual);
    QCOMPARE(settings("AllowedCPUs=1\nAllowedCPUs=3,2").allowedCpus, (QList<int>{1, 2, 3}));
    QCOMPARE(
        settings("IODeviceWeight=/dev/sda 5\nIODeviceWeight=/dev/sda 6").ioDeviceWeights,
        (QList<qd::unitfile::DeviceNumber>{{"/dev/sda", 6}}));
}

void TestResources::delegationNamesControllers()
{
    const ResourceSettings some = settings("Delegate=cpu memory bogus");
    QVERIFY(some.delegate);
    QCOMPARE(some.delegatedControllers, (QStringList{"cpu", "memory"}));
    QVERIFY(neededControllers(some, true).contains(Controller::Cpu));
    QVERIFY(!settings("Delegate=yes\nDelegate=no").delegate);
    QVERIFY(settings("Delegate=yes").delegatedControllers.contains("pids"));
}

void TestResources::aServiceAndItsSliceAreLimited()
{
    World world;
    world.file("app.slice", "[Slice]\nMemoryMax=50M\n");
    world.file("a.service", "[Service]\nExecStart=/bin/run\nSlice=app.slice\nTasksMax=7\n");
    QCOMPARE(world.start("a.service"), "done");
    // The slice has its group and limits before the service is there.
    QCOMPARE(world.driver.limited.value("/app.slice").memoryMax, 50 * kMiB);
    QCOMPARE(world.driver.requests.last().controlGroup, "/app.slice/a.service");
    QCOMPARE(world.unit("app.slice").settings.description, "Slice /app");
    QCOMPARE(world.driver.requests.last().resources.tasksMax, 7u);
    world.stop("a.service");
    world.stop("app.slice");
    QVERIFY(!world.driver.limited.contains("/app.slice"));
}

void TestResources::optionsChangeWhileTheUnitRuns()
{
    World world;
    world.file("a.service", "[Service]\nExecStart=/bin/run\nMemoryMax=5M\n");
    world.start("a.service");
    const auto option = [](const char *name, const char *value) {
        qd::unitfile::Option out;
        out.section = QStringLiteral("Service");
        out.name = QLatin1String(name);
        out.value = QLatin1String(value);
        return out;
    };
    const auto done = world.manager.setOptions(
        QStringLiteral("a.service"), {option("MemoryMax", "9M"), option("CPUWeight", "30")},
        {QStringLiteral("/etc/systemd/system.control/a.service.d/50-MemoryMax.conf")});
    QVERIFY(done);
    QCOMPARE(world.driver.limited.value("/system.slice/a.service").memoryMax, 9 * kMiB);
    QCOMPARE(world.driver.limited.value("/system.slice/a.service").cpuWeight, 30u);
    QCOMPARE(world.unit("a.service").dropInPaths.size(), 1);
    QCOMPARE(world.state("a.service"), "active/running");
    // The files are what counts when they are read again, and that limits what runs.
    world.manager.reload();
    QCOMPARE(world.driver.limited.value("/system.slice/a.service").memoryMax, 5 * kMiB);
    QVERIFY(!world.manager.setOptions(QStringLiteral("none.service"), {}, {}));
}

void TestResources::whatIsNotObeyedIsSaid()
{
    World world;
    world.file(
        "a.service", "[Service]\nExecStart=/bin/run\nIPAccounting=yes\nManagedOOMSwap=auto\n"
                     "MemoryMax=nonsense\n");
    (void)world.manager.load(QStringLiteral("a.service"));
    QVERIFY(world.wasSaid("[/etc/systemd/system/a.service:3] IPAccounting= is not supported, "
                          "ignoring."));
    QVERIFY(world.wasSaid("[/etc/systemd/system/a.service:5] Invalid memory limit 'nonsense', "
                          "ignoring"));
    QVERIFY(!world.wasSaid("[/etc/systemd/system/a.service:4] ManagedOOMSwap= is not supported, "
                           "ignoring."));
}

void TestResources::privateDevicesCloseTheOthers()
{
    World world;
    world.file("a.service", "[Service]\nExecStart=/bin/run\nPrivateDevices=yes\n");
    world.file("b.service", "[Service]\nExecStart=/bin/run\nProtectClock=yes\n");
    const auto of = [&](const char *name) {
        return (*world.manager.load(QLatin1String(name)))->resources;
    };
    QCOMPARE(of("a.service").devicePolicy, DevicePolicy::Closed);
    QCOMPARE(of("b.service").devices.value(0).device, "char-rtc");
}

void TestResources::whoRanOutOfMemoryEndsAsItSays_data()
{
    QTest::addColumn<QByteArray>("lines");
    QTest::addColumn<QString>("policy");
    QTest::addColumn<QString>("state");
    QTest::addColumn<QStringList>("log"); ///< after the kernel has ended a child
    const auto row = [](const char *lines, const char *policy, const char *state, const char *log) {
        QTest::newRow(lines) << QByteArray(lines) << QString::fromLatin1(policy)
                             << QString::fromLatin1(state) << words(log);
    };
    const char *stopped = "run a.service /bin/true|signal 15 a.service /bin/run";
    row("", "stop", "failed/failed", stopped);
    row("OOMPolicy=stop\nDelegate=yes", "stop", "failed/failed", stopped);
    row("OOMPolicy=kill", "kill", "failed/failed", "signal 9 a.service /bin/run");
    row("OOMPolicy=continue", "continue", "active/running", "");
    row("Delegate=yes", "continue", "active/running", "");
    row("OOMPolicy=stop\nOOMPolicy=", "stop", "failed/failed", stopped);
}

void TestResources::whoRanOutOfMemoryEndsAsItSays()
{
    QFETCH(QByteArray, lines);
    QFETCH(QString, policy);
    QFETCH(QString, state);
    World world;
    world.file("a.service", "[Service]\nExecStart=/bin/run\nExecStop=/bin/true\n" + lines);
    world.start("a.service");
    QCOMPARE(toText(oomPolicyOf(world.unit("a.service").resources)), policy);
    world.driver.log.clear();
    world.manager.memoryRanOut(QStringLiteral("/system.slice/a.service"));
    world.settle();
    QVERIFY(world.wasSaid("a.service: A process of this unit has been killed by the OOM killer."));
    QCOMPARE(world.state("a.service"), state);
    QCOMPARE(world.result("a.service"), policy == u"continue" ? "success" : "oom-kill");
    QStringList log = world.driver.log;
    log.removeIf([](const QString &line) { return line.startsWith(u"release"); });
    QTEST(log, "log");
}

void TestResources::whoIsStoppedWithoutMemoryIsKilled()
{
    World world;
    world.file("a.service", "[Service]\nExecStart=/bin/stubborn\n");
    world.start("a.service");
    QVERIFY(world.ask(JobType::Stop, "a.service"));
    world.settle();
    QCOMPARE(world.state("a.service"), "deactivating/stop-sigterm");
    world.manager.memoryRanOut(QStringLiteral("/system.slice/a.service"));
    world.settle();
    QCOMPARE(world.state("a.service"), "failed/failed");
    QCOMPARE(world.result("a.service"), "oom-kill");
}

QD_TEST_MAIN(TestResources)
#include "tst_resources.moc"
