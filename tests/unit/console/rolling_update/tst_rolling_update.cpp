// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/engine/rolling_update.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::cli;

namespace {

QJsonObject versionedController(const QString &version, int replicas)
{
    const QString text =
        "{kind: ReplicationController, metadata: {name: %1, uid: u}, spec: {selector: "
        "&l {v: %1}, template: {metadata: {labels: *l}, spec: {containers: [{image: %1}]}}}}";
    QJsonObject controller = kube::parseYamlDocuments(text.arg(version).toUtf8()).value().first();
    if (replicas >= 0) {
        for (const char *path : {"spec.replicas", "status.replicas", "status.availableReplicas"})
            kube::setAt(controller, path, replicas);
    }
    return controller;
}

/// A namespace whose controllers reach their replica counts at once.
struct UpdateWorld {
    QMap<QString, QJsonObject> controllers;
    QString brokenImage; ///< its pods never become ready
    QStringList history; ///< the replicas of "new" and "old" after each step

    explicit UpdateWorld(int replicas)
    {
        controllers["old"] = versionedController("old", replicas);
    }
    qint64 replicas(const QString &name) const
    {
        return kube::integerAt(controllers[name], "spec.replicas");
    }

    /// The remaining controller, the error or the reason to wait; empty if the steps ran out.
    QString run(const RollingUpdate &update, int maxSteps = 100)
    {
        for (; maxSteps > 0; --maxSteps) {
            auto step = nextUpdateStep(update, controllers.values());
            if (!step || step->action == UpdateStep::Action::Wait)
                return step ? step->message : step.error().message;
            QJsonObject &written = step->controller;
            const qint64 count = kube::integerAt(written, "spec.replicas");
            const auto containers = kube::objectsAt(written, "spec.template.spec.containers");
            const bool isBroken = containers[0]["image"] == brokenImage;
            written["status"] =
                QJsonObject{{"replicas", count}, {"availableReplicas", isBroken ? 0 : count}};
            controllers[kube::stringAt(written, "metadata.name")] = written;
            if (step->action >= UpdateStep::Action::Delete)
                controllers.remove(kube::stringAt(written, "metadata.name"));
            history.append(QStringLiteral("%1,%2").arg(replicas("new")).arg(replicas("old")));
            if (!step->resultName.isEmpty())
                return step->resultName;
        }
        return {};
    }
};

} // namespace

class TestRollingUpdate : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void addsBeforeRemoving()
    {
        const QList<std::tuple<int, int, QString>> cases{
            {4, -1, "0,4 1,4 1,3 2,3 2,2 3,2 3,1 4,1 4,0"},
            {4, 2, "0,4 1,4 1,3 2,3 2,0"},
            {1, 3, "0,1 1,1 1,0 3,0"},
            {2, 0, "0,2 0,0"},
            {0, 2, "0,0 2,0"}};
        for (const auto &[before, after, expected] : cases) {
            UpdateWorld world(before);
            QCOMPARE(world.run({"old", versionedController("new", after)}), "new");
            world.history.removeDuplicates();
            QCOMPARE(world.history.join(u' '), expected);
            QCOMPARE(world.controllers.keys(), QStringList{"new"});
            QVERIFY(kube::objectAt(world.controllers["new"], "metadata.annotations").isEmpty());
        }
    }

    void rollsBackOrFinishesAfterAnyStep()
    {
        for (const RollingUpdate &update :
             {RollingUpdate{"old", versionedController("new", 5)},
              RollingUpdate{"old", {}, "new"}}) {
            const bool keepsName = !update.image.isEmpty();
            for (int steps = 1;; ++steps) {
                UpdateWorld world(3);
                if (!world.run(update, steps).isEmpty())
                    break;
                const QString outcome = world.run({.oldName = "old", .rollback = true});
                if (outcome == "old") {
                    QCOMPARE(world.controllers.values(), QList{versionedController("old", 3)});
                    continue;
                }
                QVERIFY2(steps > 7 && outcome.startsWith("Too late"), qPrintable(outcome));
                const QString name = world.run(update);
                QCOMPARE(world.controllers.keys(), QStringList{keepsName ? "old" : "new"});
                QCOMPARE(world.replicas(name), keepsName ? 3 : 5);
                QCOMPARE(
                    kube::objectAt(world.controllers[name], "spec.selector").size(),
                    keepsName ? 2 : 1);
            }
        }
    }

    void keepsOldPodsUntilNewOnesAreReady()
    {
        UpdateWorld world(2);
        world.brokenImage = "new";
        RollingUpdate update{"old", versionedController("new", -1)};
        QCOMPARE(world.run(update), "0 of 1 pods of new are ready");
        QCOMPARE(world.replicas("old"), 2);
        QVERIFY(world.run({"old", {}, "other"}).startsWith("A different update"));
        QVERIFY(world.run({"new", {}, "other"}).contains("unfinished update of old"));
        QCOMPARE(UpdateWorld(world).run({.oldName = "old", .rollback = true}), "old");
        update.waitsForReadiness = false;
        QCOMPARE(world.run(update), "new");
    }

    void refusesUnsuitableControllers()
    {
        UpdateWorld world(1);
        QJsonObject overlapping = versionedController("old", 1);
        QVERIFY(world.run({"old", overlapping}).contains("same name"));
        kube::setAt(overlapping, "metadata.name", "new");
        QVERIFY(world.run({"old", overlapping}).contains("non-equal value in Selector"));
        QVERIFY(world.run({"old", {}, "old"}).contains("must be distinct"));
        QVERIFY(world.run({"none", {}, "new"}).contains("not found"));
        QVERIFY(world.run({.oldName = "old", .rollback = true}).startsWith("No update"));
        kube::setAt(
            world.controllers["old"], "spec.template.spec.containers",
            QJsonArray{QJsonObject(), QJsonObject()});
        QVERIFY(world.run({"old", {}, "new"}).contains("multi-container"));
        QVERIFY(world.history.isEmpty());
    }
};

QD_TEST_MAIN(TestRollingUpdate)
#include "tst_rolling_update.moc"
