// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/console_session.h"
#include "console/models/clusters/demo_connector.h"
#include "console/models/common/manifest_text.h"
#include "console/models/pods/object_details.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"
#include "tests/support/time_bound.h"

#include <QElapsedTimer>

using namespace qd;
using namespace qd::models;

namespace {

QJsonObject fromYaml(const QString &text)
{
    return kube::parseYamlDocuments(text.toUtf8()).value().first();
}

QString changedLines(const QString &before, const QString &after)
{
    QStringList lines;
    for (const DiffLine &line : diffObjects(fromYaml(before), fromYaml(after))) {
        if (line.kind != DiffLine::Same)
            lines.append((line.kind == DiffLine::Added ? u'+' : u'-') + line.text.trimmed());
    }
    return lines.join(u'|');
}

} // namespace

class TestPodModels : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void diagnosis_data()
    {
        QTest::addColumn<QString>("status");
        QTest::addColumn<QString>("expected");
        const QString container = "containerStatuses: [{name: c, image: i, %1}]";
        QTest::newRow("ready") << "conditions: [{type: Ready, status: 'True'}]"
                               << "||";
        QTest::newRow("completed") << "phase: Succeeded"
                                   << "||";
        QTest::newRow("evicted") << "reason: Evicted, message: m"
                                 << "The pod stopped: Evicted|m|";
        QTest::newRow("crash")
            << container.arg("restartCount: 4, state: {waiting: {reason: CrashLoopBackOff}}, "
                             "lastState: {terminated: {exitCode: 137, reason: OOMKilled}}")
            << "Container c keeps exiting|Out of memory (OOMKilled), exit code 137. "
               "Restarted 4 times.|c previous";
        QTest::newRow("init")
            << "initContainerStatuses: [{name: i, state: {terminated: {exitCode: 2}}}], " +
                   container.arg("state: {waiting: {reason: PodInitializing}}")
            << "Container i failed|Exit code 2.|i";
        QTest::newRow("image") << container.arg(
                                      "state: {waiting: {reason: ErrImagePull, message: m}}")
                               << "Cannot get the image i|m|";
        QTest::newRow("probe") << container.arg("state: {running: {}}")
                               << "Container c is running but not ready|warned|c";
        QTest::newRow("between crashes")
            << "conditions: [{type: Ready, status: 'True'}], containerStatuses: [{name: c, "
               "restartCount: 2, lastState: {terminated: {exitCode: 1}}}]"
            << "Container c was restarted after a failure|Exit code 1. Restarted 2 times.|c "
               "previous";
        QTest::newRow("mount") << "phase: Pending"
                               << "The pod is starting|warned|";
    }
    void diagnosis()
    {
        QFETCH(QString, status);
        QFETCH(QString, expected);
        const PodDiagnosis found = PodDiagnosis::of(
            fromYaml("spec: {nodeName: node}\nstatus: {" + status + "}"),
            {fromYaml("{type: Normal, message: fine}"),
             fromYaml("{type: Warning, message: warned}")});
        QCOMPARE(
            found.title + u'|' + found.text + u'|' + found.logContainer +
                (found.logPrevious ? " previous" : ""),
            expected);
    }

    void aRolloutIsAvailableOnlyWhenItIsComplete()
    {
        const auto stateOf = [](const QString &status) {
            return ObjectSummary::rolloutOf(fromYaml(
                                                "{kind: Deployment, metadata: {generation: 2}, "
                                                "spec: {replicas: 2}, status: {" +
                                                status + "}}"))
                .state;
        };
        const QString seen = "observedGeneration: 2, updatedReplicas: 2, ";
        QCOMPARE(stateOf(seen + "replicas: 2, readyReplicas: 2"), "Available");
        QCOMPARE(stateOf(seen + "replicas: 3, readyReplicas: 2"), "Updating");
        QCOMPARE(stateOf(seen + "replicas: 2, readyReplicas: 1"), "Degraded");
        QCOMPARE(stateOf("updatedReplicas: 2, replicas: 2, readyReplicas: 2"), "Updating");
        QCOMPARE(
            stateOf(
                "conditions: [{type: Progressing, reason: ProgressDeadlineExceeded, message: m}]"),
            "Stalled");
    }

    void aDiffOmitsServerFieldsAndSecretValues()
    {
        QCOMPARE(
            changedLines(
                "{metadata: {resourceVersion: '1'}, spec: {replicas: 1}, status: {a: 1}}",
                "{metadata: {resourceVersion: '2'}, spec: {replicas: 3}, status: {a: 2}}"),
            "-replicas: 1|+replicas: 3");
        const QString secret = "{kind: Secret, data: {a: same, b: %1}, metadata: {annotations: "
                               "{kubectl.kubernetes.io/last-applied-configuration: %1}}}";
        QCOMPARE(
            changedLines(secret.arg("old"), secret.arg("new")),
            "-b: '*** (before)'|+b: '*** (after)'");
    }

    void anEditKeepsConcurrentChangesToOtherFields()
    {
        QCOMPARE(
            mergeEdits(
                fromYaml("spec: {replicas: 1, image: a, paused: true}"),
                fromYaml("spec: {replicas: 1, image: b}"),
                fromYaml("{spec: {replicas: 5, image: a, paused: true}, status: {}}")),
            fromYaml("{spec: {replicas: 5, image: b}, status: {}}"));
    }

    void aFieldIsFoundInTheText()
    {
        const QString yaml =
            "metadata:\n  name: a\nspec:\n  # comment\n  containers:\n  - image: a\n"
            "    ports:\n    - name: p\n  - name: b\n    image: b\n  name: x\n";
        QCOMPARE(lineOfField(yaml, "spec.containers[1].image"), 10);
        QCOMPARE(lineOfField(yaml, "spec.containers[0].name"), 6);
        QCOMPARE(lineOfField(yaml, "spec.containers[0].ports[0].name"), 8);
        QCOMPARE(lineOfField(yaml, ".spec.name"), 11);
        QCOMPARE(lineOfField(yaml, "name"), 0);
    }

    void tenThousandPodsDoNotBlockTheEventLoop()
    {
        demo::DemoConnector connector("empty");
        ConsoleSession session(connector, connector.clock());
        session.connectTo("harbour");
        QTRY_VERIFY(session.client());
        PodsModel model;
        model.setSession(&session);
        model.setSection("pods");
        model.setActive(true);
        QTRY_COMPARE_WITH_TIMEOUT(model.table()->phase(), LiveTable::Ready, 60'000);

        QJsonObject pod = fromYaml(
            "{kind: Pod, metadata: {namespace: n}, spec: {nodeName: a, containers: [{name: c}]},"
            "status: {phase: Running, containerStatuses: [{name: c, state: {running: {}}}]}}");
        for (int batch = 0; batch < 10; ++batch) {
            QList<QCborMap> events;
            for (int index = batch * 1'000; index < (batch + 1) * 1'000; ++index) {
                kube::setAt(pod, "metadata.name", QStringLiteral("pod-%1").arg(index));
                kube::setAt(pod, "metadata.labels.shard", QString::number(index % 100));
                events.append(QCborMap::fromJsonObject({{"type", "ADDED"}, {"object", pod}}));
            }
            connector.client()->publish("kube.pods", events, {});
        }
        QElapsedTimer turn;
        qint64 longestTurnMs = 0;
        QTimer pulse;
        pulse.callOnTimeout([&] { longestTurnMs = std::max(longestTurnMs, turn.restart()); });
        pulse.start(1);
        turn.start();
        QTRY_COMPARE_WITH_TIMEOUT(model.table()->count(), 10'000, 120'000);
        model.setSelector("shard in (1,2)");
        QTRY_COMPARE_WITH_TIMEOUT(model.table()->count(), 200, 120'000);
        qInfo() << "Longest turn of the event loop:" << longestTurnMs << "ms";
        QD_TIME_BOUND(longestTurnMs <= 250);
    }
};

QD_TEST_MAIN(TestPodModels)
#include "tst_pod_models.moc"
