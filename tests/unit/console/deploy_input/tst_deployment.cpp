// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/client_target.h"
#include "console/client/app_orders/deploy.h"
#include "shared/protocol/deployment/steps.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::deploy;

namespace {

QJsonObject parsed(const QByteArray &fields)
{
    return parseManifests("x: {" + fields + "}").value().value(0)["x"].toObject();
}

QJsonObject with(QJsonObject object, const char *path, const QJsonValue &value)
{
    kube::setAt(object, path, value);
    return object;
}

QJsonObject web()
{
    return parsed("apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, "
                  "spec: {template: {spec: {containers: [{image: a}]}}}");
}

Order randomOrder(QRandomGenerator &random)
{
    Order order{
        {{"shop", "web", "form", {web()}}, {}, {}, 1},
        {.backsUp = true, .restoresData = random.bounded(2) == 1}};
    for (int index = random.bounded(1, 8); index > 0; --index) {
        const bool isClaim = random.bounded(4) == 0;
        const QJsonObject object = with(
            isClaim ? parsed("kind: PersistentVolumeClaim") : with(web(), "spec.replicas", 1),
            "metadata.name", QString::number(index));
        const auto action = Change::Action(random.bounded(5));
        order.plan.changes.append(
            {action, object, action == Change::Create ? QJsonObject() : object});
    }
    return order;
}

} // namespace

class TestDeployment : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void anOomKillNamesTheLimit()
    {
        const auto textWith = [](const QByteArray &limits) {
            return statusOf(parsed(
                                "kind: Pod, spec: {containers: [{name: web, resources: {limits: {" +
                                limits +
                                "}}}]}, status: {containerStatuses: [{name: web, state: "
                                "{terminated: {exitCode: 137, reason: OOMKilled}}}]}"))
                .text;
        };
        QCOMPARE(textWith("memory: 64Mi"), "web ran out of memory; its limit is 64Mi");
        QVERIFY(textWith("memory: '67108864'").endsWith(" MiB"));
        QVERIFY(textWith("").contains("its node ran out of memory"));
    }

    void onlyAChangeByHandMakesAPlanStale()
    {
        const QJsonObject stored = with(web(), "spec.replicas", 1);
        const Change change{Change::Update, web(), stored};
        for (const char *path :
             {"status.replicas", "metadata.resourceVersion", "metadata.annotations.a",
              "spec.replicas"})
            QVERIFY2(!isStale(change, with(stored, path, 2)), path);
        for (const char *path : {"spec.template.spec.hostname", "metadata.uid"})
            QVERIFY2(isStale(change, with(stored, path, "b")), path);
        QVERIFY(isStale({Change::Unchanged, stored, stored}, with(stored, "spec.replicas", 2)));
        QVERIFY(isStale(change, {}));
        QVERIFY(isStale({Change::Create, web()}, stored));
        QVERIFY(!isStale({Change::Delete, stored, stored}, {}));
    }

    void crashesCountOnlyAfterTheOthersHaveStarted()
    {
        Execution run{.deadlineMs = 1'000'000};
        const auto verdict = [&run](int crashes, Status::State database) {
            QList<Observation> seen{
                {"db", {database, {}}, 0, {}, web()},
                {"web", {Status::Failing, "exited"}, crashes}};
            return judge(run, seen, 0, 1);
        };
        QVERIFY(!verdict(4, Status::Waiting).value());
        QVERIFY(!verdict(6, Status::Done).value());
        QCOMPARE(verdict(7, Status::Done).error().text(), "web: exited");
    }

    void anUnseenCrashRestartsTheSettling()
    {
        Execution run{.deadlineMs = 1'000'000};
        const auto isHealthy = [&run](int crashes, qint64 nowMs) {
            QList<Observation> seen{{"web", {}, crashes}};
            return judge(run, seen, 10, nowMs).value();
        };
        QVERIFY(!isHealthy(0, 1) && !isHealthy(1, 11) && !isHealthy(1, 12) && isHealthy(1, 22));
    }

    void aStepOfTheWallClockUsesUpNoTime()
    {
        struct : Clock {
            qint64 monotonicMs() const override { return elapsedMs; }
            qint64 wallUs() const override { return wallMs * 1000; }
            qint64 elapsedMs = 7;
            qint64 wallMs = 1000;
        } clock;
        const ClientTarget target(kubeclient::Client(nullptr), "shop", clock);
        clock.elapsedMs += 5;
        clock.wallMs += 3'600'000;
        QCOMPARE(target.nowMs(), 1005);
    }

    /// An agent continues what an earlier one has stored, by its position among the steps.
    void aStoredDeploymentKeepsItsSteps()
    {
        const auto order = Order::decode(
            parsed("baseRevision: 1, application: {objects: [{}]}, expired: [{}], "
                   "options: {backsUp: true, restoresData: true}, "
                   "changes: [{action: 2, object: {kind: Pod}}, {action: 4}]"),
            "shop", "web");
        const auto kindsOf = [&order](const QByteArray &stored) {
            QList<int> kinds;
            const auto run = api::fromCbor<Execution>(QCborMap::fromJsonObject(parsed(stored)));
            for (const Step &step : stepsOf(order.value(), run.value()))
                kinds += step.kind;
            return kinds;
        };
        using enum Step::Kind;
        QCOMPARE(
            kindsOf("failedAt: -1"),
            (QList<int>{Pull, BackUp, Check, Record, Erase, Apply, Erase, Verify, Prune}));
        QCOMPARE(
            kindsOf("failedAt: 7, deployment: {revision: 2, backup: b}"),
            (QList<int>{Discard, Stop, Restore, Revert, Revert, RecordRollback, Verify}));
    }

    void aRollbackUndoesEveryWriteButKeepsClaims()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 300; ++round) {
            const Order order = Order::decode(randomOrder(random).encode(), "shop", "web").value();
            Execution run = Execution::begin(order, "id", 1);
            run.deployment.backup = "b";
            const auto failing = random.bounded(stepsOf(order, run).size());
            QSet<QString> changed;
            while (run.deployment.isRunning()) {
                const auto [kind, change, awaited, isOptional] = stepsOf(order, run).at(run.next);
                const QString name = nameOf(change.object);
                QVERIFY(!run.isRollingBack() || !name.startsWith("Persistent"));
                if ((kind == Step::Apply || kind == Step::Erase) && name.startsWith("Deployment"))
                    changed += name;
                for (const Change &each : order.plan.changes) {
                    if (kind == Step::Stop && isScalable(each.before))
                        changed += nameOf(each.before);
                }
                if (kind == (change.action == Change::Create ? Step::Discard : Step::Revert))
                    changed -= name;
                const bool fails = !run.isRollingBack() && run.next == failing;
                conclude(order, run, fails ? fail(kUnhealthy, "no") : Result<bool>(true), 1);
            }
            QVERIFY2(
                changed.isEmpty() && !run.deployment.hasSucceeded(), QByteArray::number(round));
        }
    }
};

QTEST_GUILESS_MAIN(TestDeployment)
#include "tst_deployment.moc"
