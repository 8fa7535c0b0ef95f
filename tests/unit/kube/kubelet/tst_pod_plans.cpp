// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/root_directory.h"
#include "agent/kube/kubelet/engine/compose_plan.h"
#include "agent/kube/kubelet/engine/fixed_addresses.h"
#include "agent/kube/kubelet/engine/log_layout.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "agent/kube/kubelet/engine/pressure.h"
#include "agent/kube/kubelet/engine/seccomp_profile.h"
#include "agent/kube/kubelet/pod_files.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::kubelet;

namespace {

QJsonObject quotedJson(QByteArray text)
{
    return parseJsonObject(text.replace('\'', '"')).value();
}

QJsonObject podWith(const QByteArray &spec)
{
    return quotedJson("{'metadata':{'name':'p','namespace':'n','uid':'u'},'spec':" + spec + "}");
}

const NodeFacts kNode{"node", "search lan\nnameserver 192.0.2.1\noptions ndots:1 rotate\n", ~0ULL};

} // namespace

class TestPodPlans : public QObject {
    Q_OBJECT

    State m_state;

    Result<ContainerPlan> plan(const QByteArray &fields, const QByteArray &image = "{'Cmd':['c']}")
    {
        const QJsonObject pod = podWith(
            "{'volumes':[{'name':'v','emptyDir':{}}],'containers':[{'name':'a'," + fields + "}]}");
        return planContainer(
            {m_state, pod, {}, {}}, allContainers(pod).first(), quotedJson(image), kNode);
    }

    QString refusal(const QByteArray &fields, const QByteArray &image = "{'Cmd':['c']}")
    {
        const auto planned = plan(fields, image);
        return planned ? QString() : planned.error().text();
    }

private Q_SLOTS:
    void noUlimitExceedsItsCeiling()
    {
        for (const int wanted : {-2, -1, 65}) {
            const QJsonObject limit{{"soft", wanted}, {"hard", wanted}};
            const QJsonObject options{{"ulimits", QJsonObject{{"memlock", limit}, {"odd", limit}}}};
            nativeruntime::Process process;
            QCOMPARE(planUlimits(process, options, {{"memlock", 64}}), QStringList{"memlock=64"});
            QCOMPARE(process.ulimits.size(), 1);
            QVERIFY(process.ulimits[0].soft == 64 && process.ulimits[0].hard == 64);
        }
    }

    void initTestCase()
    {
        const auto put = [this](Kind kind, const QByteArray &name, const QByteArray &fields) {
            m_state.put(makeObject(
                kind,
                quotedJson("{'metadata':{'namespace':'n','name':'" + name + "'}," + fields + "}"),
                1));
        };
        put(Kind::ConfigMap, "c", "'data':{'k':'v'}");
        put(Kind::Service, "my-db",
            "'spec':{'clusterIP':'10.100.1.1','ports':[{'port':5,'name':'a-b'}]}");
        put(Kind::Secret, "pull",
            "'data':{'.dockerconfigjson':'" +
                QByteArray(R"({"auths":{"r":{"username":"a","password":"b"}}})").toBase64() + "'}");
    }

    void weighsCpuByRequest()
    {
        QCOMPARE(plan("'resources':{'requests':{'cpu':'250m'}}").value().launch.cpuWeight, 25);
        QCOMPARE(plan("'resources':{}").value().launch.cpuWeight, 1);
        QCOMPARE(cpuWeightFor(std::numeric_limits<qint64>::max()), 10'000);
    }

    void setsOnlySysctlsOfThePodsNamespaces()
    {
        QJsonObject pod =
            podWith("{'securityContext':{'sysctls':[{'name':'net/core/somaxconn','value':'9'},"
                    "{'name':'kernel.sem','value':'1 "
                    "2'},{'name':'net.core.rmem_max'},{'name':'net/../vm/x'}]}}");
        QCOMPARE(planSysctls(pod).settings.join(';'), "net.core.somaxconn=9;kernel.sem=1 2");
        setAt(pod, "spec.hostNetwork", true);
        setAt(pod, "spec.hostIPC", true);
        QCOMPARE(planSysctls(pod).ignored.size(), 4);
    }

    void keepsNfsTextInItsPlace()
    {
        const auto line = [](const NfsExport &source) {
            return nfsMountArguments(source, "/t").value_or(QStringList()).join('|');
        };
        QCOMPARE(line({"fd00::1", "/a b,rw"}), "[fd00::1]:/a b,rw|/t|-n|-o|retry=0,fg");
        QCOMPARE(
            line({"s", "/", true, {"bg,rw", "vers=4.1"}}),
            "s:/|/t|-n|-o|retry=0,rw,vers=4.1,fg,ro");
        for (const char *server : {"", "-o", "a,b", "a b", "a:/b", "a\n"})
            QCOMPARE(line({server, "/"}), "");
        for (const char *path : {"", "a", "/a\n"})
            QCOMPARE(line({"s", path}), "");
        for (const char *option : {"-f", "hard,remount", "bind", "a=\""})
            QCOMPARE(line({"s", "/", false, {option}}), "");
    }

    void theLowestThresholdDecidesAndTheConditionLingers()
    {
        PressureSignal disk(
            Pressure::Disk, "memory.available<1,nodefs.available<5%,nodefs.available<2Ki");
        for (const Supply enough : {Supply{2048, 1'000'000}, Supply{50, 1000}, Supply{}}) {
            disk.observe(enough, 0);
            QVERIFY(!disk.hasCondition());
        }
        disk.observe({49, 1000}, 0);
        QVERIFY(disk.isShort());
        disk.observe({500, 1000}, PressureSignal::kTransitionMs - 1);
        QVERIFY(!disk.isShort() && disk.hasCondition());
        disk.observe({500, 1000}, PressureSignal::kTransitionMs);
        QVERIFY(!disk.hasCondition());
        PressureSignal off(Pressure::Memory, {});
        off.observe({0, 1000}, 0);
        QVERIFY(!off.hasCondition());
    }

    void evictsInTheKubeletsOrderAndOnlyWhatHelps()
    {
        QMap<QString, PodFootprint> pods;
        const auto add = [&pods](const char *uid, qint64 used, int requested, int priority) {
            QJsonObject pod = podWith(
                "{'containers':[{'resources':{'requests':{'memory':'" +
                QByteArray::number(requested) + "Mi'}}}]}");
            setAt(pod, "metadata.uid", uid);
            setAt(pod, "spec.priority", priority);
            pods.insert(uid, {pod, used << 20});
        };
        add("within", 900, 1000, -5);
        add("important", 900, 0, 7);
        add("slightly", 500, 490, 0);
        add("far", 100, 0, 0);
        add("small", 49, 0, -9);
        add("static-1", 900, 0, 0);
        add("critical", 900, 0, 2'000'000'000);
        PressureSignal memory(Pressure::Memory, "memory.available<500Mi");
        QCOMPARE(memory.selectVictim(pods.values()), "");
        memory.observe({0, 1 << 30}, 0);
        for (const char *uid : {"far", "slightly", "important", "within", ""}) {
            QCOMPARE(memory.selectVictim(pods.values()), uid);
            pods.remove(uid);
        }
    }

    void namesLogsForCollectors()
    {
        const auto collects = [](const QByteArray &path) {
            return collectsLogs(podWith("{'volumes':[{'hostPath':{'path':'" + path + "'}}]}"));
        };
        QVERIFY(collects("/var/log") && collects("/var/log/") && collects("/var/log/pods"));
        QVERIFY(!collects("/") && !collects("/var/log/journal") && !collects("/var/log/podsx"));
        QJsonObject pod = podWith("{}");
        const QString id(32, 'a');
        QCOMPARE(logPathsOf(pod, "c", 2, id).file, "pods/n_p_u/c/2.log");
        setAt(pod, "metadata.name", QString(253, 'x'));
        const LogPaths paths = logPathsOf(pod, "c", 0, id);
        QCOMPARE(paths.link.section('/', 1).size(), 255);
        QVERIFY(isOwnLog(paths));
        QVERIFY(!isOwnLog({"pods/../c/0.log", paths.link}));
        QVERIFY(!isOwnLog(logPathsOf(pod, "c", 0, id + id)));
    }

    void expandsVariables()
    {
        const Variables variables{{"A", "1"}, {"B", "$(A)"}};
        QCOMPARE(
            expandVariables("$(A) $$(A) $$$(A) $(B) $(C) $A $(A $", variables),
            "1 $(A) $1 $(A) $(C) $A $(A $");
        QRandomGenerator random(1);
        for (int i = 0; i < 2000; ++i) {
            QString text;
            for (int length = random.bounded(12); length > 0; --length)
                text += "$()A"[random.bounded(4)];
            QCOMPARE(expandVariables(QString(text).replace("$", "$$"), variables), text);
        }
    }

    void boundsTheEnvironment()
    {
        QByteArray env = "{'name':'A','value':'xxxxxxxx'}";
        env += QByteArray(",{'name':'A','value':'$(A)$(A)$(A)$(A)'}").repeated(40);
        QCOMPARE(refusal("'env':[" + env + "]"), "the environment is larger than 2 MiB");
    }

    void buildsTheEnvironment()
    {
        const auto process =
            plan(
                "'envFrom':[{'prefix':'P_','configMapRef':{'name':'c'}}],'args':['$(X)'],"
                "'resources':{'limits':{'cpu':'1500m'}},"
                "'env':[{'name':'X','value':'$(P_k):$(MY_DB_SERVICE_PORT_A_B)'},"
                "{'name':'CPU','valueFrom':{'resourceFieldRef':{'resource':'limits.cpu'}}},"
                "{'name':'O','valueFrom':{'secretKeyRef':{'name':'x','key':'k','optional':true}}}]",
                "{'Entrypoint':['e'],'Cmd':['c'],'Env':['X=image']}")
                .value()
                .launch.process;
        QCOMPARE(process.arguments.join(' '), "e v:5");
        QCOMPARE(
            process.environment.filter(QRegularExpression("^(X|O|CPU|MY_DB_PORT)=")).join(' '),
            "X=v:5 CPU=2 MY_DB_PORT=tcp://10.100.1.1:5");
        QCOMPARE(refusal("'envFrom':[{'secretRef':{'name':'x'}}]"), "secret \"x\" not found");
        QCOMPARE(
            refusal("'env':[{'name':'A','valueFrom':{'configMapKeyRef':{'name':'c','key':'z'}}}]"),
            "couldn't find key z in ConfigMap n/c");
    }

    void enforcesRunAsNonRoot()
    {
        const QByteArray nonRoot = "'securityContext':{'runAsNonRoot':true}";
        for (const char *user : {"", "0", "00:5", "root", "+0", "app"})
            QVERIFY2(
                refusal(nonRoot, QByteArray("{'Cmd':['c'],'User':'") + user + "'}")
                    .contains("runAsNonRoot"),
                user);
        QCOMPARE(refusal(nonRoot, "{'Cmd':['c'],'User':'7:0'}"), "");
        QVERIFY(
            refusal("'securityContext':{'runAsNonRoot':true,'runAsUser':0}").contains("breaks"));
    }

    void combinesCapabilities()
    {
        const auto granted = [this](const QByteArray &lists) {
            return plan("'securityContext':{'capabilities':" + lists + "}")
                .value()
                .launch.process.capabilities;
        };
        QCOMPARE(granted("{'drop':['all'],'add':['NET_ADMIN']}"), QStringList{"CAP_NET_ADMIN"});
        QCOMPARE(granted("{'drop':['CAP_SETFCAP','SETPCAP']}").size(), 12);
        QCOMPARE(granted("{'add':['ALL'],'drop':['KILL']}").size(), 40);
    }

    void keepsPathsInsideVolumes()
    {
        QVERIFY(
            refusal(
                "'env':[{'name':'A','value':'..'}],'volumeMounts':[{'name':'v','mountPath':'/v',"
                "'subPathExpr':'$(A)/x'}]")
                .contains("must be a relative path"));
        for (const QByteArray path : {"../x", "/x", "./..data", "a/../../x", "."})
            QVERIFY(!projectVolume(
                {m_state, podWith("{}"), {}, {}},
                quotedJson(
                    "{'configMap':{'name':'c','items':[{'key':'k','path':'" + path + "'}]}}")));
        const QTemporaryDir directory;
        QVERIFY(QDir(directory.path()).mkdir("volume") && QDir(directory.path()).mkdir("outside"));
        QVERIFY(QFile::link(directory.filePath("outside"), directory.filePath("volume/absolute")));
        QVERIFY(QFile::link("../outside", directory.filePath("volume/relative")));
        const auto root = nativeruntime::RootDirectory::open(directory.filePath("volume"));
        QVERIFY(!root->openOrCreate("absolute/x") && !root->openOrCreate("relative/x"));
        QVERIFY(root->openOrCreate("a/b") && QFileInfo(directory.filePath("volume/a/b")).isDir());
        QVERIFY(QDir(directory.filePath("outside")).isEmpty());
    }

    void writesResolvConf()
    {
        const auto text = [](const QByteArray &spec) {
            return planPodSandbox(podWith(spec), kNode).resolvConf.value_or("");
        };
        const QString cluster = "search n.svc.cluster.local svc.cluster.local cluster.local lan\n"
                                "nameserver 10.100.0.10\noptions ndots:5\n";
        QCOMPARE(text("{}"), cluster);
        QCOMPARE(text("{'hostNetwork':true,'dnsPolicy':'ClusterFirstWithHostNet'}"), cluster);
        QCOMPARE(
            text("{'hostNetwork':true,'dnsConfig':{'options':[{'name':'ndots','value':'3'}]}}"),
            "search lan\nnameserver 192.0.2.1\noptions rotate ndots:3\n");
        QCOMPARE(
            text("{'dnsPolicy':'None','dnsConfig':{'nameservers':['192.0.2.9']}}"),
            "nameserver 192.0.2.9\n");
    }

    void aFixedAddressNeverLeavesItsPodOrHidesTheCluster()
    {
        const auto planned = [](const QString &address) {
            QJsonObject pod = podWith("{}");
            setEntry(
                pod, "metadata.annotations", "quarterdeck/compose",
                R"({"fixedAddresses": {")" + address + R"(": "absent"}})");
            network::Subnet own = network::parseSubnet(u"10.244.1.7/24").value();
            own.length = podNetworkIn("SUBNET=10.244.1.0/24\nNETWORK=10.244.0.0/16\n")->length;
            return planFixedAddresses({}, pod, own);
        };
        QVERIFY(!podNetworkIn("SUBNET=10.244.1.0/24\n") && !planned("10.244.9.2"));
        QVERIFY(planned("172.20.0.2").value().rules.contains("ip daddr 172.20.0.2 reject"));
        for (const char *address :
             {"10.244.1.1", "10.100.0.10", "127.0.0.11", "224.0.0.1", "172.20.0.2; flush ruleset"})
            QVERIFY2(!planned(address), address);
    }

    void classifiesQualityOfService()
    {
        const auto of = [](const QByteArray &resources) {
            return qosClass(podWith("{'containers':[{'resources':" + resources + "}]}"));
        };
        QCOMPARE(of("{}"), "BestEffort");
        QCOMPARE(of("{'limits':{'cpu':'1'}}"), "Burstable");
        QCOMPARE(
            of("{'limits':{'cpu':'1','memory':'1Gi'},'requests':{'cpu':'1000m'}}"), "Guaranteed");
    }

    void readsPullSecrets()
    {
        const QJsonObject pod =
            podWith("{'imagePullSecrets':[{'name':'missing'},{'name':'pull'},{'name':'pull'}]}");
        const std::pair<QString, QString> login{"r", "YTpi"};
        QCOMPARE(pullCredentials({m_state, pod, {}, {}}), QList({login, login}));
    }

    void resolvesDockersSeccompProfiles()
    {
        const SeccompTarget target{"x86_64", {6, 1, 0}, {"CAP_A", "CAP_B"}};
        const auto resolve = [&target](const QByteArray &fields) {
            const QJsonObject profile = quotedJson("{'defaultAction':'D'," + fields + "}");
            return resolveSeccompProfile(QString::fromUtf8(toCompactJson(profile)), target)
                .map([](const QString &filter) { return quotedJson(filter.toUtf8()); });
        };
        QCOMPARE(
            resolve("'listenerPath':'/s','syscalls':[{'name':'a','errnoRet':2}],'archMap':["
                    "{'architecture':'SCMP_ARCH_X86_64','subArchitectures':['SCMP_ARCH_X86']},"
                    "{'architecture':'SCMP_ARCH_AARCH64'}]")
                .value(),
            quotedJson("{'defaultAction':'D','syscalls':[{'names':['a'],'errnoRet':2}],"
                       "'architectures':['SCMP_ARCH_X86','SCMP_ARCH_X86_64']}"));
        for (const char *fields : {"'syscalls':{}", "'syscalls':[1]", "'syscalls':[{'names':'a'}]"})
            QVERIFY(!resolve(fields));

        // Each condition, with whether all and whether any of its parts hold.
        const QList<std::tuple<QByteArray, bool, bool>> conditions{
            {"{}", true, false},
            {"{'arches':['arm','amd64']}", true, true},
            {"{'arches':['arm64']}", false, false},
            {"{'caps':['CAP_A','CAP_B']}", true, true},
            {"{'caps':['CAP_A','CAP_C']}", false, true},
            {"{'minKernel':'6.1'}", true, true},
            {"{'minKernel':'6.10'}", false, false},
            {"{'minKernel':'4.8','caps':['CAP_C']}", false, true}};
        for (quint32 seed = 0; seed < 100; ++seed) {
            QRandomGenerator random(seed);
            const auto &included = conditions[random.bounded(int(conditions.size()))];
            const auto &excluded = conditions[random.bounded(int(conditions.size()))];
            const auto filter = resolve(
                "'syscalls':[{'names':['a'],'includes':" + std::get<0>(included) +
                ",'excludes':" + std::get<0>(excluded) + "}]");
            QCOMPARE(
                arrayAt(filter.value(), "syscalls").size(),
                int(std::get<1>(included) && !std::get<2>(excluded)));
        }
    }

    void readsOnlyItsOwnStoredFormat()
    {
        const QTemporaryDir directory;
        const PodPaths paths({directory.path(), {}, {}}, "u");
        QVERIFY(savePod(paths, podWith("{}")));
        const auto load = [&paths](const QByteArray &text) {
            QFile file(paths.state + "/pod.json");
            file.open(QIODevice::WriteOnly | QIODevice::Unbuffered);
            file.write(text);
            return loadPod(paths);
        };
        QCOMPARE(loadPod(paths).value(), podWith("{}"));
        QVERIFY(load(R"({"version":1,"pod":{"metadata":{"uid":"u"}}})"));
        QCOMPARE(load(R"({"version":2})").error().code, code::unsupported);
        QVERIFY(!load(""));
    }
};

QD_TEST_MAIN(TestPodPlans)
#include "tst_pod_plans.moc"
