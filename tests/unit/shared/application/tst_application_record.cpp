// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/point.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/renames.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/command.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::definition;
using deploy::Change;
using deploy::Step;

namespace {

QJsonObject parsed(const QString &fields)
{
    return deploy::parseManifests("x: {" + fields.toUtf8() + "}").value().value(0)["x"].toObject();
}

QJsonObject workload(const QString &name, const QString &claim = {}, const QString &needs = {})
{
    QJsonObject object = parsed(
        QString("apiVersion: apps/v1, kind: Deployment, metadata: {name: %1}, spec: {replicas: 1, "
                "template: {spec: {containers: [{image: a, envFrom: [{secretRef: {name: %1-env}}], "
                "volumeMounts: [{name: d}]}], volumes: [{name: d, persistentVolumeClaim: "
                "{claimName: '%2'}}]}}}")
            .arg(name, claim));
    if (!needs.isEmpty())
        kube::setEntry(
            object, "metadata.annotations", "quarterdeck/depends-on",
            QString("Deployment/" + needs + "=ready"));
    return object;
}

/// The history of a Compose project with one service, newest first.
struct History {
    QList<deploy::Revision> revisions;
    QStringList warnings;

    Definition present() const
    {
        return revisions.isEmpty() ? Definition{"shop", "shop"} : definitionIn(revisions).value();
    }
    Version at(qsizetype age) const { return versionIn(revisions.mid(age)).value(); }

    void record(const Definition &definition, const Objects &objects)
    {
        deploy::Application app{"shop", "shop", "compose", objects};
        storeIn(app, definition);
        const int number = int(revisions.size()) + 1;
        revisions.prepend(deploy::decodeRevision(deploy::encodeRevision(app, number)).value());
    }
    void change(const std::function<void(Definition &)> &edit, bool hasNewSource = false)
    {
        Definition next = present();
        edit(next);
        warnings = settleSettings(next, present(), hasNewSource);
        record(next, render(next).value().objects);
    }
    void up(bool declaresDomain, const QString &key = "a", const QString &name = "web")
    {
        const auto edit = [&](Definition &next) {
            next.source = {.kind = "compose"};
            if (declaresDomain)
                next.source.domains += Domain{"a.test", name + ":80"};
            const QString value = QString::fromLatin1(key.toUtf8().toBase64());
            next.objects = {
                parsed(
                    QString(
                        "kind: Secret, metadata: {name: %1-env}, data: {DB_KEY: '%2', TITLE: '%2'}")
                        .arg(name, value)),
                parsed(QString("kind: Service, metadata: {name: %1}, spec: {selector: "
                               "{app.kubernetes.io/component: %1}}")
                           .arg(name)),
                workload(name, "data")};
        };
        change(edit, true);
    }
    void setOption(const QString &name, const QString &value)
    {
        change([&](Definition &next) { setDomain(next, {"a.test", {}, {{name, value}}}); });
    }
    void goTo(qsizetype age)
    {
        const Destination next = toVersion(at(age), at(0)).value();
        record(next.definition, next.objects);
    }

    /// None if the host is not served.
    std::optional<QString> allowList() const
    {
        const Objects &objects = revisions.first().application.objects;
        const auto route =
            std::ranges::find(objects, QString("Ingress/shop-https"), deploy::nameOf);
        if (route == objects.end())
            return std::nullopt;
        return kube::annotationOf(*route, "quarterdeck/allow-list");
    }
};

QStringList described(const QList<Step> &steps)
{
    static const QMap<Step::Kind, QString> verbs{
        {Step::Patch, "patch"},  {Step::Drain, "drain"}, {Step::Settle, "await"},
        {Step::Erase, "erase"},  {Step::Apply, "apply"}, {Step::Discard, "discard"},
        {Step::Revert, "revert"}};
    QStringList lines;
    for (const Step &step : steps) {
        QStringList names(
            int(step.awaited.isEmpty()), applications::serviceNameOf(step.change.object));
        for (const Change &each : step.awaited)
            names += applications::serviceNameOf(each.object);
        if (verbs.contains(step.kind))
            lines += verbs[step.kind] + u' ' + names.join(u'+');
    }
    return lines;
}

} // namespace

class TestApplicationRecord : public QObject {
    Q_OBJECT

private Q_SLOTS:
    /// Whenever the host is served, it has the restriction that was named last.
    void onlyItsNameChangesARestriction()
    {
        for (quint32 seed = 1; seed <= 60; ++seed) {
            QRandomGenerator random(seed);
            History shop;
            shop.up(true);
            QString named;
            for (int step = 0; step < 12; ++step) {
                const int choice = random.bounded(4);
                if (choice == 0) {
                    shop.goTo(random.bounded(shop.revisions.size()));
                } else if (choice == 1 && shop.allowList()) {
                    named = QStringList{"", "10.0.0.0/8", "10.1.0.0/16"}.at(random.bounded(3));
                    shop.setOption("allow-list", named);
                } else {
                    shop.up(random.bounded(3) > 0, "a", random.bounded(2) ? "web" : "site");
                }
                QVERIFY2(shop.allowList().value_or(named) == named, QByteArray::number(seed));
            }
        }
    }

    void aDomainThatIsRemovedByItsNameStartsAgain()
    {
        History shop;
        shop.up(false);
        const Domain domain{"a.test", "web:80", {{"allow-list", "10.0.0.0/8"}}};
        shop.change([&](Definition &next) { setDomain(next, domain); });
        shop.change([](Definition &next) { QVERIFY(removeDomain(next, "a.test")); });
        History declared = shop;
        declared.up(true);
        QCOMPARE(declared.allowList(), "10.0.0.0/8");
        shop.change([](Definition &next) { setDomain(next, {"a.test", "web:80"}); });
        QCOMPARE(shop.allowList(), "");
    }

    void aClientOfTheLastReleaseLosesNoRestriction()
    {
        History shop;
        shop.up(true);
        shop.setOption("allow-list", "10.0.0.0/8");
        shop.up(false);
        kube::removeAt(shop.revisions[0].application.input, "definition.restrictions");
        shop.up(true);
        QCOMPARE(shop.allowList(), "10.0.0.0/8");
    }

    void dataBringsItsSecretsAndNamesTheRest()
    {
        History shop;
        shop.up(false, "old");
        shop.up(false, "new", "site");
        const Destination next = toData(shop.at(1), shop.at(0), {"data"}).value();
        QCOMPARE(valueIn(next.objects, {"site", field::kEnv, {}, "DB_KEY"}), "old");
        QCOMPARE(valueIn(next.objects, {"site", field::kEnv, {}, "TITLE"}), "new");
        QCOMPARE(next.notes.size(), 2);
        QVERIFY(
            next.notes[0].endsWith("site.env.DB_KEY") && next.notes[1].endsWith("site.env.TITLE"));
        QVERIFY(secretWarnings(shop.at(1), next).isEmpty());
        QCOMPARE(secretWarnings(shop.at(1), shop.at(0)).size(), 1);
        QCOMPARE(toData(shop.at(1), shop.at(0), {"other"})->objects, shop.at(0).objects);
    }

    void manySecretsReturnInLinearTime()
    {
        const auto versionWith = [](const char *value) {
            QJsonObject secret = parsed("kind: Secret, metadata: {name: web-env}");
            QJsonObject data;
            for (int i = 0; i < 4000; ++i)
                data["KEY" + QString::number(i)] = value;
            secret["data"] = data;
            const Objects objects{secret, workload("web", "data")};
            return Version{{"shop", "shop", {"compose"}, objects}, objects};
        };
        const QDeadlineTimer quadratic(std::chrono::minutes(1));
        const auto next = toData(versionWith("YQ=="), versionWith("Yg=="), {"data"});
        QCOMPARE(next->definition.settings.overrides.size(), 4000);
        QVERIFY(!quadratic.hasExpired());
    }

    void onlyAnUnambiguousPairIsARename()
    {
        const Objects before{workload("db", "data"), workload("a"), workload("b")};
        const Objects after{workload("postgres", "data"), workload("c"), workload("d")};
        QCOMPARE(renamedServices(before, after), (StringMap{{"db", "postgres"}}));
        const StringMap renames = renamesAfter({{"first", "db"}}, before, after);
        QCOMPARE(renames, (StringMap{{"db", "postgres"}, {"first", "postgres"}}));
        QCOMPARE(
            renamesAfter(renames, after, before), (StringMap{{"first", "db"}, {"postgres", "db"}}));
    }

    void aRestoredHistoryCountsFromItsReturn()
    {
        const auto revision = [](int number, qint64 seconds, qint64 restoredSeconds) {
            return deploy::Revision{
                number, QDateTime::fromSecsSinceEpoch(seconds), {}, {}, {}, restoredSeconds * 1000};
        };
        const QList<deploy::Revision> all{
            revision(2, 200, 900), revision(1, 100, 901), revision(7, 500, 0)};
        for (const auto &[seconds, number] :
             {std::pair(50, 0), {150, 1}, {300, 2}, {600, 7}, {1000, 2}})
            QCOMPARE(deploy::revisionAt(all, seconds * 1000LL).number, number);
    }

    void servicesStopAndGoInTheReverseOrderOfTheirNeeds()
    {
        const Objects running{workload("web", {}, "db"), workload("db", "data")};
        deploy::Command command;
        QCOMPARE(
            described(deploy::stepsToStop(running, command).value()).join(", "),
            "patch web, drain web, patch db, drain db");
        const Objects stopped{
            applications::asStopped(running[0]), applications::asStopped(running[1])};
        QCOMPARE(
            described(deploy::stepsToStart(stopped, command, 1)).join(", "),
            "patch db, await db, patch web, await web");
        QCOMPARE(
            described(deploy::stepsToDelete(running, command)).join(", "),
            "erase web, await web, erase db, await web+db");
        command.waits = false;
        QStringList warnings;
        QCOMPARE(
            described(deploy::stepsToRestart(running, {}, command, 1, warnings).value()).join(", "),
            "patch web, patch db, drain db, patch db");
    }

    void aLoadThatFailsBeforeItsSwitchStartsTheServicesAgain()
    {
        const Objects running{workload("db", "data"), workload("web", {}, "db")};
        deploy::Order order{
            .plan = {{"shop", "shop"}},
            .options = {.rollsBack = false, .loadsDump = true},
            .mode = deploy::Order::Script,
            .version = deploy::kLoadOrderVersion,
            .action = deploy::action::kLoad,
            .script = deploy::stepsToLoad(running, {}).value()};
        order = deploy::Order::decode(order.encode(order.version), "shop", "shop").value();

        const qsizetype switchAt =
            std::ranges::find(order.script, Step::Restore, &Step::kind) - order.script.begin();
        QCOMPARE(switchAt, 6);
        for (int failing = 0; failing <= switchAt; ++failing) {
            deploy::Execution run = deploy::Execution::begin(order, "0123456789abcdef", 1);
            run.upgrade.podName = "copy";
            run.next = failing;
            deploy::conclude(order, run, fail(deploy::kUnhealthy, "cause"), 2);
            if (failing == 0) {
                QCOMPARE(run.deployment.phase, QString(deploy::phase::kRefused));
                continue;
            }
            QCOMPARE(
                described(deploy::stepsOf(order, run)).join(", "),
                "discard copy, patch db, await db, patch web, await web");
            while (run.deployment.isRunning())
                deploy::conclude(order, run, true, 3);
            QCOMPARE(run.deployment.summary(), "Rolled back: cause");
        }
    }

    void aStoppedWorkloadKeepsItsPod()
    {
        for (const char *kind : {"Deployment", "StatefulSet", "DaemonSet", "Job"}) {
            QJsonObject running = workload("db", "data");
            running["kind"] = kind;
            const QJsonObject stopped = applications::asStopped(running);
            QVERIFY2(applications::isStopped(stopped), kind);
            QCOMPARE(
                applications::mainContainerOf(stopped), applications::mainContainerOf(running));
            QCOMPARE(
                kube::objectsAt(stopped, "spec.template.spec.volumes"),
                kube::objectsAt(running, "spec.template.spec.volumes"));
        }
    }

    void aSuccessorWaitsForItsPredecessorInBothDirections()
    {
        const QJsonObject old = workload("db", "data");
        deploy::Order order{{{"shop", "shop", "compose", {old}}, {}, {}, 1}};
        order.plan.changes = {{Change::Create, workload("pg", "data")}, {Change::Delete, old, old}};
        auto run = deploy::Execution::begin(order, "id", 1);
        QCOMPARE(described(stepsOf(order, run)).join(", "), "erase db, drain db, apply pg");
        run.failedAt = int(stepsOf(order, run).size()) - 1;
        QCOMPARE(described(stepsOf(order, run)).join(", "), "discard pg, drain pg, revert db");

        // An order that an earlier release has stored keeps its positions.
        const auto earlier = deploy::Order::decode(order.encode(), "shop", "shop").value();
        run.failedAt = -1;
        QCOMPARE(described(stepsOf(earlier, run)).join(", "), "apply pg, erase db");
    }

    void aStoredScriptGoesOnAfterAFailedWait()
    {
        const QJsonObject stored = parsed(
            "version: 2, base: 0, action: stop, script: [{kind: 16, change: {action: 1}}, "
            "{kind: 17, change: {action: 0}, optional: true}, {kind: 16, change: {action: 1}}, "
            "{kind: 17, change: {action: 0}, optional: true}]");
        const auto order = deploy::Order::decode(stored, "shop", "shop").value();
        QVERIFY(!order.encode(deploy::kOrderVersion).contains("baseRevision")); // 0.4 needs that
        auto run = deploy::Execution::begin(order, "id", 1);
        QList<int> kinds;
        while (run.deployment.isRunning()) {
            kinds += stepsOf(order, run).at(run.next).kind;
            const bool fails = kinds.last() == Step::Drain;
            conclude(order, run, fails ? fail(deploy::kUnhealthy, "late") : Result<bool>(true), 1);
        }
        QCOMPARE(kinds, (QList<int>{Step::Patch, Step::Drain, Step::Patch}));
        QCOMPARE(run.deployment.summary(), "Failed: late");
    }
};

QTEST_GUILESS_MAIN(TestApplicationRecord)
#include "tst_application_record.moc"
