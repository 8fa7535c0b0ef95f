// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/app_armor.h"
#include "agent/containers/native/container_files.h"
#include "agent/containers/native/counters.h"
#include "agent/containers/native/log_reader.h"
#include "agent/containers/native/monitor/log_framer.h"
#include "agent/containers/native/network_config.h"
#include "agent/containers/native/oci_config.h"
#include "agent/containers/native/probe_plan.h"
#include "agent/containers/native/probe_runner/messages.h"
#include "agent/containers/native/record.h"
#include "agent/containers/service/limit_support.h"
#include "shared/base/log_line.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QRandomGenerator>
#include <QRegularExpression>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::nativeruntime;

namespace {

using ReportState = monitor::Status::State;

QJsonObject parsedJson(const QByteArray &text)
{
    return QJsonDocument::fromJson(text).object();
}

QString userOutcome(const QString &spec)
{
    const QByteArray passwd = "# comment:x:0:0\n"
                              "broken:x:zero:0::/:/bin/sh\n"
                              "1000:x:0:0::/trap:/bin/sh\n"
                              "app:x:1000:100::/home/app:/bin/sh\r\n";
    const QByteArray group = "users:x:100:\nstaff:x:50:other,app\nwheel:x:10:application\n7:x:0:\n";
    const auto user = resolveUser(spec, passwd, group);
    if (!user)
        return user.error().code;
    QStringList groups;
    for (const qint64 gid : user->groups)
        groups.append(QString::number(gid));
    return QString("%1:%2 %3 %4").arg(user->uid).arg(user->gid).arg(groups.join(','), user->home);
}

/// What the reader makes of the entries that the journal stores for a framed stream.
QByteArray throughJournal(const std::string &framed)
{
    QByteArray out;
    QByteArray line;
    for (const char byte : framed) {
        if (byte != '\n' && byte != '\0') {
            line += byte;
            continue;
        }
        const QByteArray message = withoutTrail(line).toByteArray();
        if (message.startsWith("<6>") && message.size() > 3)
            out += unframeLine(message.mid(3), byte == '\n');
        line.clear();
    }
    return out;
}

} // namespace

class TestNativePlans : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void appArmorLetsStackedLabelsSignalAndTraceEachOther()
    {
        for (const QString rule : {"signal", "ptrace"}) {
            const QRegularExpression peer(rule + " peer=(\\S+), ");
            QString glob = peer.match(defaultProfileText()).captured(1).remove(u'"');
            glob.replace("**", ".*").replace(u'{', u'(').replace(u',', u'|').replace(u'}', u')');
            const QRegularExpression labels(QRegularExpression::anchoredPattern(glob));
            for (const QString form : {"%1", "%1//&unconfined", "chromium//&%1//&unconfined"})
                QVERIFY2(labels.match(form.arg(kDefaultAppArmor)).hasMatch(), qPrintable(form));
            for (const char *other : {"unconfined", "own//&unconfined", "quarterdeck-default2"})
                QVERIFY2(!labels.match(other).hasMatch(), other);
        }
    }

    void onlyOrdinaryContainersGetAProbeRunner()
    {
        Record plain{.pod = PodMember()};
        plain.launch.process.capabilities = defaultCapabilities();
        QVERIFY(allowsProbeRunner(plain, {1000}));
        QList<Record> others(9, plain);
        others[0].pod.reset();
        others[1].launch.privileged = true;
        others[2].launch.appArmorProfile = "custom";
        others[3].launch.limits.maxProcesses = 99;
        others[4].launch.process.ulimits = {{"RLIMIT_NPROC", 20, 200}};
        others[5].launch.process.capabilities += "CAP_SYS_ADMIN";
        others[6].launch.process.noNewPrivileges = true;
        others[7].pod->access.usesHostPids = true;
        others[8].pod->access.pidNamespacePath = "/pid";
        for (const Record &other : std::as_const(others))
            QVERIFY(!allowsProbeRunner(other, {1000}));
    }

    void encodesProbeRequests()
    {
        const auto encoded = [](const QStringList &command) {
            return encodeProbeRequest({{}, {"PATH=/a:/b:.:/c"}, "/w"}, command).replace('\0', '|');
        };
        QCOMPARE(encoded({"x", "", "y z"}), "/w|/a/x|/b/x||x||y z|");
        QCOMPARE(encoded({"./x"}), "/w|./x||./x|");
        QCOMPARE(encoded({"x", QString(4096, u'y')}), "");
        QCOMPARE(encoded({"x", QString(QChar::Null)}), "");
        QCOMPARE(encoded({}), "");
    }

    void decodesTheTailOfAnyOutput()
    {
        QRandomGenerator random(1);
        proberunner::Response response{3, 0, {}};
        const auto bytes =
            QByteArray::fromRawData(reinterpret_cast<char *>(&response), sizeof response);
        for (QByteArray all; all.size() < 3000;) {
            QCOMPARE(decodeProbeResponse(bytes).value().tail, all.right(proberunner::kTailBytes));
            all += char(random.bounded(256));
            response.tail[response.outputBytes++ % proberunner::kTailBytes] = all.back();
        }
        QVERIFY(!decodeProbeResponse(bytes.chopped(1)));
        response.exitCode = proberunner::kNotStarted;
        QVERIFY(!decodeProbeResponse(bytes));
    }

    void commandFollowsDockersRules()
    {
        const QJsonObject image = parsedJson(R"({"Entrypoint": ["e"], "Cmd": ["c"]})");
        const auto arguments = [&](const api::ContainerRun &request) {
            const auto launch = planLaunch(request, image, "h");
            return launch ? launch->process.arguments.join(' ') : launch.error().code;
        };
        QCOMPARE(arguments({}), "e c");
        QCOMPARE(arguments({.command = {"x", "y"}}), "e x y");
        QCOMPARE(arguments({.entrypoint = QStringList{"z"}}), "z");
        QCOMPARE(arguments({.command = {"x"}, .entrypoint = QStringList{""}}), "x");
        QCOMPARE(arguments({.entrypoint = QStringList()}), code::badInput);
    }

    void requestOverridesImage()
    {
        const QJsonObject image = parsedJson(
            R"({"Cmd": ["c"], "Env": ["PATH=/bin", "A=1", "UNSET"], "WorkingDir": "app/../srv",
                "StopSignal": "SIGQUIT", "Volumes": {"/var/lib/db/": {}, "/cache": {}}})");
        const auto launch = planLaunch(
            {.environment = {"A=2=3"}, .volumes = {"/host:/var:ro", "named:/cache"}}, image, "h");
        QVERIFY(launch);
        QCOMPARE(launch->process.environment, QStringList({"PATH=/bin", "HOSTNAME=h", "A=2=3"}));
        QCOMPARE(launch->process.workingDirectory, "/srv");
        QCOMPARE(launch->stopSignal, SIGQUIT);
        QStringList mounts;
        for (const Mount &mount : launch->mounts)
            mounts.append(mount.source + '>' + mount.target);
        QCOMPARE(mounts, QStringList({"named>/cache", "/host>/var", ">/var/lib/db"}));
    }

    void badPlansAreRefused()
    {
        const QJsonObject image = parsedJson(R"({"Cmd": ["c"]})");
        QVERIFY(!planLaunch({}, parsedJson(R"({"Cmd": ["c"], "StopSignal": "NONE"})"), "h"));
        QVERIFY(!planLaunch({.workingDirectory = "/proc/self/fd/7"}, image, "h"));
        QVERIFY(!planLaunch({.volumes = {"a1:/x", "b1:/x/"}}, image, "h"));
        QVERIFY(!planLaunch({.memoryBytes = 4096}, image, "h"));
        QVERIFY(!planSandbox({.ports = {"80:80"}, .network = "host"}, "id", "node"));
    }

    void signalNames()
    {
        QCOMPARE(parseSignal("winch").value_or(0), SIGWINCH);
        QCOMPARE(parseSignal("9").value_or(0), SIGKILL);
        QCOMPARE(parseSignal("SIGRTMIN+3").value_or(0), SIGRTMIN + 3);
        QCOMPARE(parseSignal("RTMAX").value_or(0), SIGRTMAX);
        for (const char *text : {"", "0", "65", "-9", "SIG", "TERM "})
            QVERIFY2(!parseSignal(text), text);
    }

    void users()
    {
        QCOMPARE(userOutcome("app"), "1000:100 100,50 /home/app");
        QCOMPARE(userOutcome("1000"), "1000:100 100,50 /home/app"); // not the user named "1000"
        QCOMPARE(userOutcome("app:staff"), "1000:50 50 /home/app");
        QCOMPARE(userOutcome("5:7"), "5:7 7 /");
        QCOMPARE(userOutcome("5"), "5:0 0 /");
        for (const char *spec :
             {"0abc", "broken", "-1", "+0", " 0", "0x0", "4294967296", "app:none", "app:1:2",
              "99999999999999999999", "# comment"})
            QCOMPARE(userOutcome(spec), code::badInput);
    }

    void configHasSafeDefaults()
    {
        const Launch launch =
            planLaunch({.command = {"c"}, .volumes = {"/my/hosts:/etc/hosts"}}, {}, "h").value();
        const SandboxAccess sandbox{.hostname = "h", .files = {{"/ours", "/etc/hosts"}}};
        const QJsonValue config = ociConfig(launch, {}, sandbox, "name");
        const QJsonObject capabilities = config["process"]["capabilities"].toObject();
        QCOMPARE(capabilities.keys(), QStringList({"bounding", "effective", "permitted"}));
        QVERIFY(!capabilities["bounding"].toArray().contains("CAP_SYS_ADMIN"));
        QCOMPARE(config["linux"]["resources"]["devices"][0]["allow"], QJsonValue(false));
        QVERIFY(config["linux"]["maskedPaths"].toArray().contains("/proc/kcore"));
        QVERIFY(config["linux"]["readonlyPaths"].toArray().contains("/proc/sys"));
        QCOMPARE(config["mounts"].toArray().last().toObject()["source"].toString(), "/my/hosts");
        const QJsonObject unprivileged = ociProcess(launch.process, {.uid = 5});
        QCOMPARE(unprivileged["capabilities"].toObject().keys(), QStringList{"bounding"});
        const QJsonValue onHost = ociConfig(launch, {}, {.usesHostNetwork = true}, "name");
        QVERIFY(onHost["linux"]["sysctl"].isUndefined());
    }

    void capabilitiesOpenTheSystemCallsThatTheyDoInDocker()
    {
        const auto allowed = [](const QStringList &capabilities) {
            Launch launch;
            launch.process.capabilities = capabilities;
            const QJsonValue config = ociConfig(launch, {}, {}, "name");
            QSet<QString> names;
            for (const QJsonValue rule : config["linux"]["seccomp"]["syscalls"].toArray()) {
                if (rule["action"] != "SCMP_ACT_ALLOW")
                    continue;
                for (const QJsonValue name : rule["names"].toArray())
                    names << name.toString();
            }
            return names;
        };
        const QSet<QString> always = allowed({});
        QCOMPARE(allowed(defaultCapabilities()) - always, QSet<QString>{"chroot"});
        QCOMPARE(allowed({"CAP_BPF"}) - always, QSet<QString>{"bpf"});
        QCOMPARE(allowed({"CAP_SYSLOG"}) - always, QSet<QString>{"syslog"});
        QCOMPARE(allowed({"CAP_PERFMON"}) - always, QSet<QString>{"perf_event_open"});
        QCOMPARE(allowed({"CAP_DAC_READ_SEARCH"}) - always, QSet<QString>{"open_by_handle_at"});
        const QSet<QString> forAdmin{"bpf",   "clone3", "perf_event_open",
                                     "setns", "syslog", "unshare"};
        QVERIFY((allowed({"CAP_SYS_ADMIN"}) - always).contains(forAdmin));
    }

    void cgroupV2ShowsWhichLimitsItEnforces()
    {
        const QTemporaryDir cgroups;
        const auto supportWith = [&cgroups](const char *name, const QByteArray &text) {
            QFile file(cgroups.filePath(name));
            if (!file.open(QIODevice::WriteOnly | QIODevice::Unbuffered) || file.write(text) < 0)
                return QList<bool>();
            const auto support = containers::LimitSupport::detect(cgroups.path());
            return QList{support.memory, support.cpu, support.processes};
        };
        QCOMPARE(supportWith("cgroup.controllers", "cpuset memory\n"), (QList{true, false, false}));
        QCOMPARE(supportWith("cgroup.controllers", "cpu io pids\n"), (QList{false, true, true}));
        QCOMPARE(supportWith("cpu.weight", "100"), (QList{false, false, true}));
        QCOMPARE(supportWith("cpu.max", "max"), (QList{false, true, true}));
    }

    void aMemoryLimitAllowsNoSwapIfTheKernelCanLimitIt()
    {
        const auto swapLimit = [](const QStringList &files) {
            const QTemporaryDir cgroups;
            for (const QString &name : files) {
                QDir().mkpath(QFileInfo(cgroups.filePath(name)).path());
                QFile(cgroups.filePath(name)).open(QIODevice::WriteOnly);
            }
            Launch launch;
            launch.limits.memoryBytes = 7'000'000;
            const QJsonValue config =
                ociConfig(launch, {}, {}, "n", {containers::canLimitSwap(cgroups.path())});
            return config["linux"]["resources"]["memory"]["swap"].toInt(-1);
        };
        const QString v1 = "memory/memory.limit_in_bytes";
        QCOMPARE(swapLimit({v1, "memory/memory.memsw.limit_in_bytes"}), 7'000'000);
        QCOMPARE(swapLimit({v1}), -1);
        QCOMPARE(swapLimit({"a.slice/memory.max", "a.slice/memory.swap.max"}), 7'000'000);
        QCOMPARE(swapLimit({"a.slice/memory.max"}), -1);
        QCOMPARE(swapLimit({"memory.max"}), -1);
        QCOMPARE(swapLimit({"a.slice/cgroup.procs"}), 7'000'000);
    }

    void recordsHaveAVersion()
    {
        const QByteArray stored = R"({"version": 1, "id": "0123456789abcdef0123456789abcdef",
            "name": "web", "created": 1700000000123, "sandbox": {"ports": ["8080:80"]},
            "launch": {"process": {"arguments": ["a", "b"]},
                "limits": {"memoryBytes": 8589934592}}})";
        const auto record = decodeRecord(stored);
        QVERIFY2(record, qPrintable(record ? QString() : record.error().text()));
        const auto again = decodeRecord(encodeRecord(*record));
        QVERIFY(again);
        QCOMPARE(again->launch.limits.memoryBytes, 8LL << 30);
        const Container row = toContainer(*again, {.state = ReportState::Running}, "10.0.0.2");
        QCOMPARE(row.created.toMSecsSinceEpoch(), 1700000000123);
        QCOMPARE(row.unit, "container-web-01234567.service");
        QCOMPARE(row.ports, QStringList{"0.0.0.0:8080->80/tcp"});
        QCOMPARE(decodeRecord(R"({"version": 2})").error().code, code::unsupported);
        QCOMPARE(decodeRecord(stored.left(50)).error().code, code::corrupt);
        QVERIFY(
            !decodeRecord(QByteArray(stored).replace("0123456789abcdef0", "../../../../../..")));
    }

    /// The agent of d7ef3b7e wrote it for a Compose service.
    void aReleasedRecordOpens()
    {
        QFile file(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/compatibility/container-d7ef3b7e.json");
        QVERIFY(file.open(QIODevice::ReadOnly));
        const Record record = decodeRecord(file.readAll()).value();
        QCOMPARE(record.launch.process.arguments.join(u' '), "sleep 1000");
        QCOMPARE(record.launch.limits.memoryBytes, 64 << 20);
        QVERIFY(record.launch.process.ulimits.isEmpty());
        const PodMember member = record.pod.value_or(PodMember());
        QCOMPARE(member.container, "web");
        QVERIFY(member.imageProbes.isEmpty() && !member.hasFullProbes);
    }

    void statusRoundTrips()
    {
        const monitor::Status status{ReportState::Exited, 3, 0, 137, 2, 10, 20, "two\nlines", true};
        QVERIFY(monitor::parseStatus(monitor::formatStatus(status)) == status);
        QVERIFY(monitor::parseStatus("1 1 1 42 0 0 5 0 0\n").value_or(status).pid == 42);
        for (const char *text : {"", "2 1 1 42 0 0 5 0 0\n", "1 9 1 42 0 0 5 0 0\n", "1 1 1 42"})
            QVERIFY2(!monitor::parseStatus(text), text);
    }

    void restartsAfterALostMonitor()
    {
        const monitor::Status running{.state = ReportState::Running};
        const monitor::Status succeeded{.state = ReportState::Exited, .finishedMs = 1};
        QVERIFY(!shouldRestart("no", running, true));
        QVERIFY(shouldRestart("on-failure", running, false));
        QVERIFY(!shouldRestart("on-failure", succeeded, true));
        QVERIFY(!shouldRestart("always", succeeded, false));
        QVERIFY(shouldRestart("always", succeeded, true));
        QCOMPARE(finalStatus(running, false, 5).exitCode, 137);
        QCOMPARE(finalStatus(running, true, 5).exitCode, 255);
        QVERIFY(finalStatus(succeeded, true, 5) == succeeded);
    }

    void anyTextSurvivesTheJournal()
    {
        QRandomGenerator random(17);
        const QByteArrayList pieces{
            "\n", " ", "\t", "\r", "<3>", "x", "\xff", "\xe2\x80\x8b", QByteArray(9000, 'y')};
        for (int round = 0; round < 200; ++round) {
            monitor::LogFramer framer(monitor::kStandardOutputPriority);
            QByteArray text;
            std::string framed;
            for (int count = random.bounded(12); count > 0; --count) {
                const QByteArray &piece = pieces.at(random.bounded(int(pieces.size())));
                text += piece;
                framed += framer.add(piece.toStdString());
            }
            QCOMPARE(throughJournal(framed + framer.flush()), text);
        }
    }

    void networkFiles()
    {
        const auto range =
            parseAddressRange("SUBNET=10.244.7.128/25\nGATEWAY=10.244.7.129\nMTU=1450\n");
        QVERIFY(range == AddressRange({"10.244.7.128/25", "10.244.7.129", 1450, false}));
        QVERIFY(!firewallRules(*range).contains("MASQUERADE"));
        QVERIFY(firewallRules({}).contains("-s 10.88.0.0/16 ! -o qd0 -j MASQUERADE"));
        QVERIFY(!parseAddressRange("SUBNET=10.0.0.0/24\nGATEWAY=10.0.1.1\nMTU=1450\n"));
        QVERIFY(!parseAddressRange(""));
        QCOMPARE(
            containerResolvConf("# x y\nnameserver 127.0.0.53\nnameserver ::1\n"
                                "nameserver\t192.0.2.1\nsearch example.org\n"),
            "nameserver 192.0.2.1\nsearch example.org\n");
    }

    void countersOnBothCgroupVersions()
    {
        const QMap<QString, QByteArray> files{
            {"/proc/1/cgroup", "3:pids:/c\n2:cpu,cpuacct:/c\n1:memory:/m/c\n0::/unit\n"},
            {"/sys/fs/cgroup/cpu,cpuacct/c/cpuacct.usage", "5000\n"},
            {"/sys/fs/cgroup/memory/m/c/memory.usage_in_bytes", "900\n"},
            {"/sys/fs/cgroup/memory/m/c/memory.stat", "inactive_file 1\ntotal_inactive_file 100\n"},
            {"/sys/fs/cgroup/pids/c/pids.current", "2\n"},
            {"/proc/2/cgroup", "0::/c\n"},
            {"/sys/fs/cgroup/c/cpu.stat", "usage_usec 5\n"},
            {"/sys/fs/cgroup/c/memory.current", "900\n"},
            {"/sys/fs/cgroup/c/memory.stat", "inactive_file 100\n"},
            {"/sys/fs/cgroup/c/pids.current", "2\n"},
            {"/proc/2/net/dev", "Inter-|\n  lo: 1 0 0 0 0 0 0 0 1\n eth0: 30 0 0 0 0 0 0 0 40\n"}};
        const auto read = [&files](const QString &path) { return files.value(path); };
        for (const int pid : {1, 2}) {
            const auto counters = readCounters(pid, true, read);
            QVERIFY(counters);
            QCOMPARE(counters->cpuUs, 5);
            QCOMPARE(counters->memoryBytes, 800);
            QCOMPARE(counters->processes, 2);
        }
        QCOMPARE(readCounters(2, true, read)->receivedBytes, 30);
        QCOMPARE(readCounters(2, true, read)->sentBytes, 40);
        QCOMPARE(readCounters(2, false, read)->sentBytes, 0);
        QVERIFY(!readCounters(3, true, read));
    }
};

QD_TEST_MAIN(TestNativePlans)
#include "tst_native_plans.moc"
