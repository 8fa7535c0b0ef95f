// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/drain.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "shared/formats/kube/pod.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::kubelet;

namespace {

using Type = Action::Type;

/// A node on which each action completes at once, except that containers exit only when told to.
struct SimulatedNode {
    explicit SimulatedNode(QByteArray spec)
        : pod{{"metadata", QJsonObject{{"name", "p"}, {"namespace", "n"}, {"uid", "u"}}},
              {"spec", parseJsonObject(spec.replace('\'', '"')).value()}}
        , machine(pod)
    {
    }

    /// Gives the actions since the last call, other than pulls, removals and probes.
    QString run(qint64 seconds = 0)
    {
        const qint64 endMs = seen.nowMs + seconds * 1000;
        for (;;) {
            const Step step = machine.step(seen);
            applyStatus(pod, machine.status(), false, seen.nowMs);
            for (const Action &action : step.actions) {
                if (!hanging.contains(action.type))
                    machine.complete(action, perform(action), seen.nowMs);
            }
            if (!step.actions.isEmpty())
                continue;
            seen.nowMs = std::min(step.wakeAtMs.value_or(endMs), endMs);
            if (step.wakeAtMs.value_or(endMs + 1) > endMs)
                return std::exchange(log, {}).join(", ");
        }
    }

    Result<void> perform(const Action &action)
    {
        const QString name = stringAt(action.container, "name");
        ++counts[action.type];
        if (failures.contains(action.type))
            return fail(failures[action.type], "no");
        if (action.type == Type::CreateSandbox || action.type == Type::ReleaseSandbox) {
            const bool creates = action.type == Type::CreateSandbox;
            seen.sandbox = creates ? QString::number(counts[action.type]) : QString();
            log += creates ? "create" : "release";
        } else if (action.type == Type::Start) {
            seen.runs.append(
                {name + QString::number(action.attempt),
                 name,
                 stringAt(action.container, "image"),
                 {},
                 seen.sandbox,
                 action.attempt,
                 action.failures,
                 Run::State::Running,
                 seen.nowMs});
            log += "start " + name;
        } else if (action.type == Type::Stop) {
            log += QStringLiteral("stop %1 %2").arg(name).arg(action.seconds);
        } else if (action.type == Type::Remove) {
            seen.runs.removeIf([&action](const Run &one) { return one.id == action.runId; });
        }
        return {};
    }

    QString exit(const QString &name, int exitCode)
    {
        for (Run &one : seen.runs) {
            if (one.container != name || one.state != Run::State::Running)
                continue;
            one.state = Run::State::Exited;
            one.exitCode = exitCode;
            one.reason = exitCode == 0 ? "Completed" : "Error";
            one.finishedMs = seen.nowMs;
        }
        return run();
    }

    QString remove(int graceSeconds)
    {
        setAt(pod, "metadata.deletionTimestamp", formatTime(seen.nowMs));
        setAt(pod, "metadata.deletionGracePeriodSeconds", graceSeconds);
        machine.update(pod);
        return run();
    }

    QString debug(const QString &name)
    {
        setAt(
            pod, "spec.ephemeralContainers",
            arrayAt(pod, "spec.ephemeralContainers") << QJsonObject{{"name", name}});
        machine.update(pod);
        return run();
    }

    QString summary() const { return summarizePod(pod).status; }
    QString phase() const { return stringAt(pod, "status.phase"); }

    QJsonObject pod;
    PodMachine machine;
    Observation seen{.nowMs = 1'700'000'000'000};
    QMap<Type, QString> failures; ///< error codes
    QList<Type> hanging;
    QMap<Type, int> counts;
    QStringList log;
};

} // namespace

class TestPodMachine : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aHandoverAwaitsThePortAndDrainsBeforeTheGracePeriod()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        const auto annotate = [&node](const char *handover) {
            setEntry(node.pod, "metadata.annotations", "quarterdeck/handover", handover);
            node.machine.update(node.pod);
        };
        node.failures[Type::StartupProbe] = code::unreachable;
        annotate("{\"version\":1,\"port\":80}");
        QCOMPARE(node.run(600), "create, start a");
        QVERIFY(!isPodReady(node.pod));
        annotate("{\"version\":1}");
        node.run();
        QVERIFY(isPodReady(node.pod));
        QCOMPARE(node.remove(10), "");
        QCOMPARE(node.run(2), "");
        QCOMPARE(node.run(1), "stop a 10");
    }

    void aShortenedDrainKeepsTheGracePeriod()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        setEntry(node.pod, "metadata.annotations", "quarterdeck/handover", "{\"version\":1}");
        node.machine.update(node.pod);
        node.run();
        QVERIFY(!node.machine.isDraining());
        QCOMPARE(node.remove(10), "");
        QCOMPARE(node.run(1), "");
        QVERIFY(node.machine.isDraining());
        node.machine.endDrain();
        QCOMPARE(node.run(), "stop a 10");
        QVERIFY(!node.machine.isDraining());
        QVERIFY(!isPodReady(node.pod));
    }

    void aDrainBlocksOnlyANetworkThatNothingElseNeeds()
    {
        const auto podOf = [](const QString &ns, const QString &service, const QString &options) {
            QJsonObject pod{{"metadata", QJsonObject{{"namespace", ns}}}};
            setEntry(pod, "metadata.labels", "app.kubernetes.io/component", service);
            setEntry(pod, "metadata.annotations", "quarterdeck/compose", options);
            setEntry(pod, "metadata.annotations", "quarterdeck/keep-image-volumes", "true");
            return pod;
        };
        const QString joins = "{\"networkOf\":\"vpn\"}";
        const QJsonObject owner = podOf("a", "vpn", "{}"), guest = podOf("a", "web", joins);
        QVERIFY(mayBlockClients(owner, {owner, podOf("b", "web", joins)}));
        QVERIFY(!mayBlockClients(owner, {owner, guest}));
        QVERIFY(!mayBlockClients(guest, {owner, guest}));
        for (const char *spec :
             {"{'hostNetwork':true,'containers':[{'name':'a'}]}",
              "{'containers':[{'name':'a','lifecycle':{'preStop':{'httpGet':{'port':80}}}}]}"})
            QVERIFY(!mayBlockClients(SimulatedNode(spec).pod, {}));
    }

    void aNetworkWithPortsOfTheNodeIsReleasedBeforeItsPodEnds()
    {
        SimulatedNode node("{'containers':[{'name':'a','ports':[{'containerPort':80}]}]}");
        QVERIFY(mayReleaseNetworkLast(node.pod));
        setAt(node.pod, "metadata.finalizers", QJsonArray{"example.com/keep"});
        QVERIFY(!mayReleaseNetworkLast(node.pod));
        const char *published =
            "{'containers':[{'name':'a','ports':[{'containerPort':80,'hostPort':80}]}]}";
        QVERIFY(!mayReleaseNetworkLast(SimulatedNode(published).pod));
    }

    void extraStartupProbesOfAHandoverThinOutAndDoNotCount()
    {
        SimulatedNode node("{'containers':[{'name':'a','startupProbe':{'exec':{},'periodSeconds':2,"
                           "'failureThreshold':11}}]}");
        setEntry(node.pod, "metadata.annotations", "quarterdeck/handover", "{\"version\":1}");
        node.machine.update(node.pod);
        node.failures[Type::StartupProbe] = code::io;
        QCOMPARE(node.run(1), "create, start a");
        QCOMPARE(node.counts[Type::StartupProbe], 8);
        QCOMPARE(node.run(8), "");
        node.counts.clear();
        QCOMPARE(node.run(10), "");
        QCOMPARE(node.counts[Type::StartupProbe], 5);
        QCOMPARE(node.run(1), "stop a 30");
    }

    void backsOffAndRecovers()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        QCOMPARE(node.run(), "create, start a");
        QVERIFY(isPodReady(node.pod));
        QCOMPARE(node.exit("a", 1), "start a");
        for (const int delay : {10, 20, 40, 80, 160, 300, 300}) {
            QCOMPARE(node.exit("a", 1), "");
            QCOMPARE(node.summary(), "CrashLoopBackOff");
            node.machine = PodMachine(node.pod);
            QCOMPARE(node.run(delay - 1), "");
            QCOMPARE(node.run(1), "start a");
        }
        QCOMPARE(summarizePod(node.pod).restarts, 8);
        QCOMPARE(node.seen.runs.size(), 2);
        QCOMPARE(runForLog(node.pod, node.machine.status(), "a", true).value(), "a7");
        node.run(600);
        QCOMPARE(node.exit("a", 1), "start a");
    }

    void aComposeServiceBacksOffAsUnderDocker()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        setEntry(node.pod, "metadata.annotations", "quarterdeck/keep-image-volumes", "true");
        setEntry(node.pod, "metadata.labels", "app.kubernetes.io/component", "a");
        node.machine = PodMachine(node.pod);
        node.run();
        QCOMPARE(node.exit("a", 1), "start a");
        for (const int delay : {1, 1, 1, 2, 4, 7, 13, 26, 52, 60, 60}) { // rounded up
            QCOMPARE(node.exit("a", 1), "");
            QCOMPARE(node.run(delay - 1), "");
            QCOMPARE(node.run(1), "start a");
        }
        for (const int exitCode : {0, 0, 1}) {
            node.run(10);
            QCOMPARE(node.exit("a", exitCode), "start a");
        }
    }

    void followsTheRestartPolicy()
    {
        SimulatedNode never("{'restartPolicy':'Never','containers':[{'name':'a'},{'name':'b'}]}");
        never.run();
        QCOMPARE(never.exit("a", 1), "");
        QCOMPARE(never.phase(), "Running");
        QCOMPARE(never.exit("b", 0), "release");
        QCOMPARE(never.phase(), "Failed");
        SimulatedNode job("{'restartPolicy':'OnFailure','containers':[{'name':'a'}]}");
        job.run();
        QCOMPARE(job.exit("a", 1), "start a");
        QCOMPARE(job.exit("a", 0), "release");
        QCOMPARE(job.phase(), "Succeeded");
    }

    void ordersInitContainersAndSidecars()
    {
        SimulatedNode node("{'restartPolicy':'Never','containers':[{'name':'a'}],'initContainers':["
                           "{'name':'s','restartPolicy':'Always'},{'name':'i'},"
                           "{'name':'t','restartPolicy':'Always'}]}");
        QCOMPARE(node.run(), "create, start s, start i");
        QVERIFY(!isConditionTrue(node.pod, "Initialized"));
        QCOMPARE(node.exit("i", 0), "start t, start a");
        QCOMPARE(node.exit("s", 0), "start s");
        QCOMPARE(node.exit("a", 0), "stop t 30");
        QCOMPARE(node.exit("t", 143), "stop s 30");
        QCOMPARE(node.exit("s", 143), "release");
        QCOMPARE(node.phase(), "Succeeded");
        SimulatedNode failing("{'restartPolicy':'Never','containers':[{'name':'a'}],'"
                              "initContainers':[{'name':'i'}]}");
        failing.run();
        QCOMPARE(failing.exit("i", 1), "release");
        QCOMPARE(failing.summary(), "Init:Error");
    }

    void initializesAgainAfterARebootOnceConfirmed()
    {
        SimulatedNode node("{'initContainers':[{'name':'i'}],'containers':[{'name':'a'}]}");
        node.run();
        node.exit("i", 0);
        node.machine = PodMachine(node.pod);
        node.seen.sandbox.clear();
        node.seen.isConfirmed = false;
        QCOMPARE(node.exit("a", 255), "");
        node.seen.isConfirmed = true;
        QCOMPARE(node.run(), "create, start i");
        QCOMPARE(node.exit("i", 0), "start a");
    }

    void anEphemeralContainerRunsOnceAndDecidesNothing()
    {
        SimulatedNode node("{'restartPolicy':'OnFailure','initContainers':[{'name':'i'}],'"
                           "containers':[{'name':'a'}]}");
        node.run();
        QCOMPARE(node.debug("e"), "start e");
        QCOMPARE(node.exit("i", 0), "start a");
        QCOMPARE(node.exit("e", 1), "");
        node.machine = PodMachine(node.pod);
        QCOMPARE(node.run(600), "");
        QVERIFY(isPodReady(node.pod));
        QCOMPARE(runForLog(node.pod, node.machine.status(), "e", false).value(), "e0");
        QCOMPARE(node.debug("f"), "start f");
        QCOMPARE(arrayAt(node.pod, "status.ephemeralContainerStatuses").size(), 2);
        QCOMPARE(node.exit("a", 0), "stop f 30");
        QCOMPARE(node.exit("f", 137), "release");
        QCOMPARE(node.phase(), "Succeeded");
        QCOMPARE(node.debug("g"), "");
    }

    void anEvictionOutlastsTheAgentAndFreesTheRuns()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        node.run();
        node.machine.evict("low");
        QCOMPARE(node.run(), "stop a 2");
        node.machine = PodMachine(node.pod);
        QVERIFY(!node.machine.canEvict());
        QCOMPARE(node.exit("a", 0), "release");
        QCOMPARE(node.phase(), "Failed");
        QCOMPARE(stringAt(node.pod, "status.reason"), "Evicted");
        QCOMPARE(stringAt(node.pod, "status.message"), "low");
        QVERIFY(isConditionTrue(node.pod, "DisruptionTarget"));
        QVERIFY(node.seen.runs.isEmpty());
    }

    void neverRepeatsALostRun()
    {
        SimulatedNode node("{'restartPolicy':'Never','containers':[{'name':'a'}]}");
        node.run();
        node.seen.runs.clear();
        QCOMPARE(node.run(), "release");
        QCOMPARE(node.summary(), "ContainerStatusUnknown");
    }

    void appliesProbeThresholds()
    {
        SimulatedNode node(
            "{'containers':[{'name':'a','startupProbe':{'initialDelaySeconds':5},"
            "'readinessProbe':{'successThreshold':2},'livenessProbe':{'failureThreshold':2,"
            "'terminationGracePeriodSeconds':7}}]}");
        node.run(4);
        QCOMPARE(node.counts[Type::StartupProbe] + node.counts[Type::LivenessProbe], 0);
        node.run(10);
        QVERIFY(!isPodReady(node.pod));
        node.run(1);
        QVERIFY(isPodReady(node.pod));
        node.failures = {
            {Type::ReadinessProbe, code::io}, {Type::LivenessProbe, code::unknownOutcome}};
        node.run(29);
        QVERIFY(isPodReady(node.pod));
        QCOMPARE(node.run(1), "");
        QVERIFY(!isPodReady(node.pod));
        node.failures = {{Type::LivenessProbe, code::io}};
        QCOMPARE(node.run(19), "");
        QCOMPARE(node.run(1), "stop a 7");
        QCOMPARE(node.counts[Type::StartupProbe], 1);
    }

    void keepsTheStatusThroughARestartOfTheAgent()
    {
        SimulatedNode node(
            "{'containers':[{'name':'a','startupProbe':{'exec':{}},'readinessProbe':{'exec':{}},"
            "'lifecycle':{'postStart':{'exec':{}}}}]}");
        node.run(100);
        const QJsonObject before = node.pod;
        node.machine = PodMachine(node.pod);
        node.hanging = {Type::StartupProbe, Type::ReadinessProbe, Type::PostStart};
        QCOMPARE(node.run(100), "");
        QVERIFY(isPodReady(node.pod));
        QCOMPARE(node.pod, before);
    }

    void boundsPreStopByTheGracePeriod()
    {
        SimulatedNode node(
            "{'containers':[{'name':'a','lifecycle':{'preStop':{'exec':{}}}},{'name':'b'}]}");
        node.hanging = {Type::PreStop};
        node.run();
        QCOMPARE(node.remove(60), "stop b 60");
        QCOMPARE(node.remove(20), "stop b 20");
        QCOMPARE(node.run(19), "");
        QCOMPARE(node.run(1), "stop a 2");
        QCOMPARE(node.exit("a", 137), "");
        QVERIFY(!node.machine.isFinished());
        QCOMPARE(node.exit("b", 0), "release");
        QVERIFY(node.machine.isFinished());
    }

    void killsAfterAFailedPostStartOrTheDeadline()
    {
        SimulatedNode hooked("{'containers':[{'name':'a','lifecycle':{'postStart':{'exec':{}}}}]}");
        hooked.failures = {{Type::PostStart, code::io}};
        QCOMPARE(hooked.run(), "create, start a, stop a 30");
        QVERIFY(!isPodReady(hooked.pod));
        SimulatedNode late("{'activeDeadlineSeconds':9,'containers':[{'name':'a'}]}");
        QCOMPARE(late.run(8), "create, start a");
        QCOMPARE(late.run(1), "stop a 30");
        QCOMPARE(late.exit("a", 0), "release");
        QCOMPARE(late.phase(), "Failed");
        QCOMPARE(stringAt(late.pod, "status.reason"), "DeadlineExceeded");
    }

    void retriesPullsAndFollowsANewImage()
    {
        SimulatedNode node("{'containers':[{'name':'a','image':'old'}]}");
        const auto setImage = [&node](const char *image) {
            setAt(
                node.pod, "spec.containers",
                QJsonArray{QJsonObject{{"name", "a"}, {"image", image}}});
            node.machine.update(node.pod);
            return node.run();
        };
        node.failures = {{Type::Pull, "ErrImagePull"}};
        node.run();
        QCOMPARE(node.summary(), "ErrImagePull");
        node.run(69);
        QCOMPARE(node.summary(), "ImagePullBackOff");
        QCOMPARE(node.counts[Type::Pull], 3);
        node.failures.clear();
        QCOMPARE(setImage("fixed"), "start a");
        QCOMPARE(setImage("new"), "stop a 30");
        QCOMPARE(node.exit("a", 0), "start a");
    }

    void restoresReadinessOnlyWhenTheNodeIsBack()
    {
        SimulatedNode node("{'containers':[{'name':'a'}]}");
        node.run();
        setCondition(node.pod, {{"type", "Ready"}, {"status", "False"}}, 0);
        applyStatus(node.pod, node.machine.status(), true, 0);
        QVERIFY(!isPodReady(node.pod));
        applyStatus(node.pod, node.machine.status(), false, 0);
        QVERIFY(isPodReady(node.pod));
    }

    /// Whatever fails, a container never runs twice at once, and a deleted pod finishes.
    void holdsItsInvariantsUnderRandomFaults()
    {
        for (quint32 seed = 0; seed < 30; ++seed) {
            QRandomGenerator random(seed);
            SimulatedNode node(
                QByteArray("{'initContainers':[{'name':'i'},{'name':'s','restartPolicy':'Always'}],"
                           "'containers':[{'name':'a'},{'name':'b'}],'restartPolicy':'") +
                std::array{"Always", "OnFailure", "Never"}[seed % 3] + "'}");
            const QStringList names{"i", "s", "a", "b"};
            for (int round = 0; round < 25; ++round) {
                node.failures = {{Type(random.bounded(int(Type::Stop))), "Fault"}};
                if (random.bounded(4) == 0)
                    node.machine = PodMachine(node.pod);
                node.exit(names[random.bounded(4)], random.bounded(2));
                node.run(random.bounded(40));
                QSet<QString> running;
                for (const Run &run : std::as_const(node.seen.runs)) {
                    if (run.state != Run::State::Running)
                        continue;
                    QVERIFY(!running.contains(run.container) && !isPodTerminal(node.pod));
                    QVERIFY(seed % 3 != 2 || run.container == "s" || run.attempt == 0);
                    running.insert(run.container);
                }
                QVERIFY(!running.contains("i") || running.size() == 1);
            }
            node.failures.clear();
            node.remove(5);
            for (const QString &name : names)
                node.exit(name, 137);
            node.run(300);
            QVERIFY(node.machine.isFinished() && isPodTerminal(node.pod));
        }
    }
};

QD_TEST_MAIN(TestPodMachine)
#include "tst_pod_machine.moc"
