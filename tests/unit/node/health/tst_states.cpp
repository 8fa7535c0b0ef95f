// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/evidence.h"
#include "agent/node/health/engine/lost_sites.h"
#include "agent/node/health/engine/running_work.h"
#include "agent/node/health/engine/stalls.h"
#include "agent/node/health/engine/states.h"
#include "shared/formats/kube/pod_fault.h"
#include "shared/protocol/health/maintenance.h"
#include "shared/protocol/health/planned_work.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::health;

namespace {

using WorkKind = PlannedWork::Kind;
using ShopFault = Evidence::Fault;

const QDateTime kStart = QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC);

QJsonObject quoted(QString fields)
{
    const QByteArray text = '{' + fields.replace(u'\'', u'"').toUtf8() + '}';
    const QJsonObject json = QJsonDocument::fromJson(text).object();
    if (json.isEmpty())
        qFatal("Invalid JSON in a test: %s", text.constData());
    return json;
}

/// The nodes "a" and "b". The application "shop" has the site shop.test in its service "web", and
/// the only copy of the volume of "db" on "a".
struct Shop {
    kube::State objects;
    WorkRecords records{
        .nodes = {{"a", "a", {}, Node::State::Ready}, {"b", "b", {}, Node::State::Ready}},
        .volumes = {{.name = "pv", .claim = "shop/data", .nodeName = "a"}}};
    Problems problems;
    ProblemWorkloads workloads;
    IncidentFacts links{
        .now = kStart.addSecs(60), .volumes = {{"pv", "shop/data", "shop/shop", "a"}}};
    QList<IngressRoute> routes{
        {.id = "ingress/shop/web#0",
         .source = "ingress/shop/web",
         .host = "shop.test",
         .backend = "web:80",
         .state = IngressRoute::State::Active}};
    IngressSettings ingress;

    Shop()
    {
        for (const QString node : {"a", "b"})
            put(kube::Kind::Node, node, "'status': {'nodeInfo': {'machineID': '" + node + "'}}");
        put(kube::Kind::Service, "web", "'spec': {'selector': {'app': 'web'}}");
        put(kube::Kind::Pod, "db-1", "'spec': {'nodeName': 'a'}");
        setReady("web", 1);
        setReady("db", 1);
    }

    kube::ObjectPtr put(kube::Kind kind, const QString &name, const QString &fields)
    {
        QJsonObject json = quoted(fields);
        json["metadata"] = quoted("'annotations': {'app.quarterdeck/owner': 'shop/shop'}");
        for (const char *path : {"metadata.name", "metadata.uid"})
            kube::setAt(json, path, name);
        if (kind != kube::Kind::Node)
            kube::setAt(json, "metadata.namespace", "shop");
        const kube::ObjectPtr object = kube::makeObject(kind, json, 1);
        objects.put(object);
        return object;
    }
    kube::ObjectPtr setReady(const QString &name, int ready)
    {
        return put(
            kube::Kind::Deployment, name,
            QString("'spec': {'replicas': 1, 'template': {'metadata': {'labels': {'app': '%1'}}}}, "
                    "'status': {'replicas': 1, 'updatedReplicas': 1, 'readyReplicas': %2}")
                .arg(name)
                .arg(ready));
    }
    void add(RuleId rule, const QString &name, int atSeconds = 10)
    {
        problems += problemOf(rule, Severity::Error, Subject::ofNode(name, name), "a cause");
        problems.last().since = kStart.addSecs(atSeconds);
    }
    void stop(const QString &name, ShopFault fault, const QString &node, int atSeconds = 10)
    {
        add("application.unhealthy", "shop/shop", atSeconds);
        const QString id = problems.last().id += u'/' + name;
        workloads[id] = setReady(name, 0);
        links.evidence[id] = {"shop/shop", name, fault, {}, {}, {node}};
    }
    void reboot(const QString &phase, bool restartsAgent = false)
    {
        records.reboots = {
            {.holders = {{"a", "a", phase, "Requested", kStart, kStart, restartsAgent}}}};
    }
    void rebootWithEffects()
    {
        reboot("rebooting");
        add("node.lost", "a");
        add("volume.lost", "pv");
        stop("db", ShopFault::Unschedulable, "a");
    }

    States judge()
    {
        const QList<PlannedWork> planned = plannedWorkOf(records, objects, links.now);
        links.covered = coverageOf(problems, planned, links);
        const States states = statesOf(
            {objects, problems, workloads, links, planned, records.nodes, {}, routes, ingress});
        links.outages = states.outages;
        return states;
    }
    /// Of the nodes, the application and its services.
    QString words()
    {
        QStringList all;
        for (const ObjectState &row : judge().rows)
            all += row.name + u'=' + row.word();
        return all.join(u' ');
    }
    Incidents incidents()
    {
        judge();
        return incidentsOf(problems, links);
    }
    QString headlines()
    {
        QStringList all;
        for (const Incident &each : incidents())
            all += each.state + u' ' + each.id;
        return all.join(", ");
    }
};

} // namespace

class TestStates : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aPodHasOneFault_data()
    {
        using kube::PodFault;
        QTest::addColumn<QString>("status");
        QTest::addColumn<int>("kind");
        QTest::addColumn<bool>("isFailing");
        const auto row = [](const char *name, const QString &state, int kind, bool isFailing) {
            QTest::newRow(name) << "'containerStatuses': [{'name': 'c', " + state + "}]" << kind
                                << isFailing;
        };
        const QString waits = "'state': {'waiting': {'reason': '%1'}}";
        const QString ended = "'%1': {'terminated': {'exitCode': 137, 'reason': '%2'}}";
        const QString backsOff = waits.arg("CrashLoopBackOff") + ", ";
        row("starting", waits.arg("ContainerCreating"), PodFault::None, false);
        row("image", waits.arg("ImagePullBackOff"), PodFault::Image, true);
        row("config", waits.arg("CreateContainerConfigError"), PodFault::CannotStart, true);
        row("exited", ended.arg("state", "Error"), PodFault::Crash, true);
        row("memory", backsOff + ended.arg("lastState", "OOMKilled"), PodFault::Memory, true);
        row("restarted", ended.arg("lastState", "Error"), PodFault::Crash, false);
        row("rebooted", ended.arg("state", "Unknown"), PodFault::None, false);
        row("rebooted twice", backsOff + ended.arg("lastState", "Unknown"), PodFault::None, false);
        QTest::newRow("evicted") << "'phase': 'Failed', 'reason': 'Evicted'"
                                 << int(PodFault::Stopped) << true;
    }
    void aPodHasOneFault()
    {
        QFETCH(QString, status);
        const kube::PodFault fault = kube::faultOf(quoted("'status': {" + status + "}"));
        QTEST(int(fault.kind), "kind");
        QTEST(fault.isFailing(), "isFailing");
    }

    void aRebootIsMaintenanceUntilItsDeadline()
    {
        Shop shop;
        QCOMPARE(shop.words(), "a=Running b=Running shop=Running db=Running web=Running");
        shop.rebootWithEffects();
        shop.stop("web", ShopFault::Crash, "b");
        QCOMPARE(
            shop.words(),
            "a=Maintenance b=Running shop=Maintenance db=Maintenance web=Maintenance");
        QCOMPARE(shop.headlines(), "Maintenance work/node/a");
        const Incident planned = shop.incidents().first();
        QCOMPARE(planned.summary, "a is rebooting");
        QCOMPARE(planned.choices.size(), 1);
        QVERIFY(!planned.choices.first().losesData);
        QCOMPARE(countOf({planned}, Incident::Severity::Error), 0);

        shop.links.now = planned.until;
        QCOMPARE(shop.words(), "a=Down b=Running shop=Down db=Down web=Down");
        QCOMPARE(shop.headlines(), "Down node/a");
        QCOMPARE(shop.incidents().first().choices.last().action, "replace");
        const auto work = plannedWorkOf(shop.records, shop.objects, shop.links.now);
        QCOMPARE(
            overdueProblems(work, shop.links.now).value(0).summary,
            "The reboot of a has passed its deadline");
    }

    void workCoversOnlyWhatItNames()
    {
        const auto after = [](const std::function<void(Shop &)> &change) {
            Shop shop;
            shop.rebootWithEffects();
            change(shop);
            return shop.headlines();
        };
        const QString failed = "Down application/shop/shop, Maintenance work/node/a";
        QCOMPARE(after([](Shop &shop) { shop.stop("web", ShopFault::Image, "a"); }), failed);
        QCOMPARE(after([](Shop &shop) { shop.stop("web", ShopFault::None, "a", -60); }), failed);
        QCOMPARE(
            after([](Shop &shop) { shop.add("node.lost", "b"); }),
            "Down node/b, Maintenance work/node/a");
        QCOMPARE(
            after([](Shop &shop) { shop.add("disk.space", "a"); }),
            "Degraded disk/a, Maintenance work/node/a");
        QCOMPARE(after([](Shop &shop) { shop.add("cluster.quorum", {}); }), "Down quorum");
        // The node has died before it could reboot.
        QCOMPARE(after([](Shop &shop) { shop.reboot("draining"); }), "Down node/a");
        // An upgrade takes no workload down.
        QCOMPARE(
            after([](Shop &shop) { shop.reboot("rebooting", true); }),
            "Down application/shop/shop, Maintenance work/node/a");
    }

    void whatARebootTookDownGetsTimeToStart()
    {
        Shop shop;
        shop.records.checked = {{.node = "a"}};
        shop.records.checked[0].reboot.last = {"a", {}, {}, "Requested", shop.links.now, kStart};
        shop.stop("db", ShopFault::None, "a");
        QCOMPARE(shop.incidents().first().summary, "a is starting");
        QVERIFY(shop.words().startsWith("a=Running b=Running shop=Maintenance"));
        shop.links.now = shop.links.now.addSecs(rulesOf(WorkKind::Reboot).settleSeconds);
        QVERIFY(shop.words().startsWith("a=Running b=Running shop=Degraded db=Down"));
    }

    void aDeploymentCoversNoFailedStep()
    {
        Shop shop;
        shop.records.applications = {
            {.key = "shop/shop", .order = "deploy", .phase = "Verifying", .started = kStart}};
        shop.stop("web", ShopFault::None, "b");
        QCOMPARE(shop.headlines(), "Deploying work/application/shop/shop");
        shop.records.applications[0].phase = "RollingBack";
        QCOMPARE(shop.headlines(), "Down application/shop/shop");
        shop.records.applications[0].phase = "Verifying";
        shop.links.evidence.begin()->fault = ShopFault::Crash;
        QCOMPARE(shop.headlines(), "Down application/shop/shop");
    }

    void aVolumeThatAwaitsItsDataIsNotLost()
    {
        Shop shop;
        shop.records.backups.pendingVolumes = QStringList{"shop/data"};
        shop.add("volume.lost", "pv");
        QCOMPARE(shop.incidents().first().summary, "shop/data is being restored");
        shop.records.backups.error = "Wrong password";
        QVERIFY(!shop.incidents().first().isPlanned());
    }

    void whatVisitorsLoseComesFirst()
    {
        Shop shop;
        shop.add("backup.failed", "backup");
        shop.stop("web", ShopFault::Crash, "b");
        shop.problems.last().severity = Severity::Warning;
        QCOMPARE(shop.headlines(), "Down application/shop/shop, Degraded backup");
        QCOMPARE(shop.incidents().first().sites, QStringList{"shop.test"});
    }

    void runningMeansReadyAndServed()
    {
        QRandomGenerator random(95);
        for (int round = 0; round < 500; ++round) {
            Shop shop;
            const auto chance = [&random] { return random.bounded(3) == 0; };
            const bool isUnready = chance(), isRejected = chance(), lacksQuorum = chance();
            if (chance())
                shop.rebootWithEffects();
            if (isUnready && chance())
                shop.stop("web", ShopFault(random.bounded(6)), chance() ? "a" : "b");
            shop.setReady("web", isUnready ? 0 : 1);
            if (isRejected)
                shop.routes[0].state = IngressRoute::State::Rejected;
            if (lacksQuorum)
                shop.add("cluster.quorum", {});
            const QString words = shop.words();
            QCOMPARE(words.contains("web=Running"), !isUnready && !isRejected && !lacksQuorum);
            QCOMPARE(words.contains("shop=Running"), words.endsWith("db=Running web=Running"));
            for (const Incident &incident : shop.incidents())
                QVERIFY(!incident.isPlanned() || !incident.choices.last().losesData);
        }
    }

    /// Each begins, waits by the table, and then runs for a while. A reboot or an upgrade stops its
    /// agent only after its wait.
    void bothOfEachPairOfOperationsEnd()
    {
        const int kinds = QMetaEnum::fromType<WorkKind>().keyCount();
        for (int pair = 0; pair < kinds * kinds; ++pair) {
            QList<PlannedWork> all{
                {.id = "first", .kind = WorkKind(pair / kinds), .nodes = {"a"}},
                {.id = "second", .kind = WorkKind(pair % kinds), .nodes = {"a"}}};
            for (int step = 0; step < 4; ++step) {
                for (PlannedWork &work : all) {
                    work.hasEnded = work.stopsAgent;
                    work.stopsAgent |= obstacleTo(work, all, kStart).isEmpty();
                }
            }
            QVERIFY2(all[0].hasEnded && all[1].hasEnded, qPrintable(QString::number(pair)));
            QVERIFY(!waitsFor(all[0].kind, all[1].kind) || rulesOf(all[0].kind).waitSeconds > 0);
        }
    }

    void aRebootAndABackupWaitForEachOther()
    {
        Shop shop;
        const auto obstacle = [&shop](WorkKind kind, const QString &node) {
            const auto running = plannedWorkOf(shop.records, shop.objects, kStart);
            return obstacleTo({.kind = kind, .nodes = {node}}, running, shop.links.now);
        };
        shop.records.backups.activity = "backup on a";
        QCOMPARE(obstacle(WorkKind::Reboot, "a"), "Waiting for the backup on a");
        QCOMPARE(obstacle(WorkKind::Reboot, "b"), "");
        shop.records.backups.activity = "backup on b";
        QCOMPARE(obstacle(WorkKind::Upgrade, "a"), "Waiting for the backup on b");
        shop.reboot("draining");
        QCOMPARE(obstacle(WorkKind::Backup, "a"), "");
        shop.reboot("rebooting");
        QCOMPARE(obstacle(WorkKind::Backup, "a"), "Waiting for the reboot of a");
        shop.links.now = kStart.addDays(1);
        QCOMPARE(obstacle(WorkKind::Backup, "a"), "");
    }

    void anUnansweredRequestForTheRunningWorkIsAnObstacle()
    {
        QVERIFY(obstacleOf({code::deadline, "Timed out"}).endsWith(u"Timed out"));
    }

    void theOnlyPublicNodeCarriesEverySite()
    {
        Shop shop;
        shop.ingress = {.enabled = true, .nodes = {"a", "b"}};
        QVERIFY(lostSites("b", shop.objects, shop.routes, shop.ingress).isEmpty());
        shop.ingress.publicNodes = QStringList{"b"};
        QCOMPARE(
            lostSites("b", shop.objects, shop.routes, shop.ingress).value(0).site, "shop.test");
        shop.add("node.lost", "b");
        QCOMPARE(shop.words(), "a=Running b=Down shop=Down db=Running web=Down");
        QCOMPARE(shop.incidents().first().sites, QStringList{"shop.test"});
    }

    void aSiteIsDownWithItsFloatingAddress()
    {
        Shop shop;
        shop.add("address.down", "ingress");
        QVERIFY(shop.words().endsWith("shop=Down db=Running web=Down"));
    }

    void aNodeThatHasReturnedGetsOnlyTheTimeToStart()
    {
        Shop shop;
        shop.reboot("verifying", true);
        shop.add("dns.down", "a");
        shop.links.now = kStart.addSecs(rulesOf(WorkKind::Upgrade).settleSeconds - 1);
        QCOMPARE(shop.headlines(), "Maintenance work/node/a");
        shop.links.now = shop.links.now.addSecs(1);
        QVERIFY(!shop.incidents().first().isPlanned());
    }

    void withoutAQuorumANodeSaysWhatItHasStopped()
    {
        Shop shop;
        shop.add("cluster.quorum", {});
        StateFacts facts{shop.objects, shop.problems, shop.workloads, shop.links};
        facts.self = "a";
        facts.stoppedUnits = {"here"};
        for (const auto &[name, node] : {std::pair("here", "a"), {"there", "b"}}) {
            Unit &unit = facts.units.emplace_back();
            std::tie(unit.name, unit.machineId, unit.activeState) =
                std::tuple(name, node, "active");
            unit.desired = unit.current = Unit::Target::Launched;
        }
        const QList<ObjectState> rows = statesOf(facts).rows;
        QCOMPARE(rows[0].word() + u' ' + rows[1].word(), "Down Unknown");
    }

    void aStallIsAdviceUntilItsDeadline()
    {
        ClusterFacts facts{.now = kStart, .nodes = Shop().records.nodes};
        api::NodeHealth checked{
            {{.node = "a", .version = "0.6.0"}, {.node = "b", .version = "0.5.0"}}};
        checked.nodes[0].runningSince = kStart;
        checked.nodes[0].reboot = {"a", "/run/reboot-required exists"};
        const auto rulesIn = [](const Problems &problems) {
            QStringList ids;
            std::ranges::transform(problems, std::back_inserter(ids), &HealthProblem::id);
            return ids.join(u' ');
        };
        QCOMPARE(rulesIn(stallsOf(facts, checked).advice), "reboot.due/a node.version/b");
        QCOMPARE(rulesIn(stallsOf(facts, checked).problems), "");
        checked.nodes[0].reboot = {"a", {}, "A budget", kStart.addSecs(120)};
        facts.now = kStart.addSecs(kMixedVersionSeconds);
        QCOMPARE(rulesIn(stallsOf(facts, checked).problems), "reboot.blocked/a node.version/b");
    }
};

QD_TEST_MAIN(TestStates)
#include "tst_states.moc"
