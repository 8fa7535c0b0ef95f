// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/health/incidents.h"
#include "shared/protocol/health/wording.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTranslator>

using namespace qd;
using namespace qd::health;
using Fault = Evidence::Fault;

namespace {

const QDateTime kNoon = QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC);

/// The node "a" has shop's volume, whose backup is four minutes old.
struct Scene {
    Problems problems;
    IncidentFacts facts{
        .now = kNoon.addSecs(3600),
        .volumes = {{"pvc-1", "shop/data", "shop/shop", "a", {}, true, kNoon.addSecs(-240)}}};

    void add(RuleId rule, const QString &name, const QString &cause = {})
    {
        problems += problemOf(rule, Severity::Error, Subject::ofNode(name, name), cause);
        problems.last().since = kNoon;
    }
    void
    fail(const QString &name, const QString &service, Fault fault, const QString &node, int age = 0)
    {
        const QString key = name + u'/' + name;
        add("application.unhealthy", key);
        problems.last().since = kNoon.addSecs(-age);
        facts.evidence[problems.last().id += service] = {
            .application = key,
            .service = service,
            .fault = fault,
            .nodes = {node},
            .created = kNoon.addDays(-1),
            .since = kNoon.addSecs(-age)};
    }
    Incident first() const { return incidentsOf(problems, facts).value(0); }
    QString groups() const
    {
        QStringList all;
        for (const Incident &each : incidentsOf(problems, facts))
            all += each.id + u'=' + QString::number(each.problems.size());
        all.sort();
        return all.join(u' ');
    }
};

struct Brackets : QTranslator {
    bool isEmpty() const override { return false; }
    QString translate(const char *, const char *text, const char *, int) const override
    {
        return QString(text).contains(u'%') ? u'<' + QString(text) + u'>' : QString();
    }
};

} // namespace

class IncidentsTest : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aDeadNodeExplainsOnlyWhatDependsOnIt()
    {
        Scene scene;
        scene.add("volume.lost", "pvc-1");
        scene.add("node.lost", "a");
        scene.fail("shop", "db", Fault::Unschedulable, "a");
        scene.fail("shop", "web", Fault::Crash, "b");
        QCOMPARE(scene.groups(), "node/a=4");
        scene.fail("shop", "mail", Fault::Crash, "b", 600);
        scene.fail("blog", "web", Fault::Image, "a");
        scene.fail("wiki", "web", Fault::Unschedulable, "b");
        scene.add("backup.failed", "backup", "Wrong password");
        scene.add("node.silent", "c");
        QCOMPARE(
            scene.groups(), "application/blog/blog=1 application/shop/shop=1 "
                            "application/wiki/wiki=1 backup=1 node/a=4 node/c=1");
    }

    void restoringComesBeforeReplacingAndStatesItsLoss()
    {
        Scene scene;
        scene.add("node.silent", "a");
        QCOMPARE(scene.first().choices.value(1).command, "qdctl app restore shop/shop");
        QVERIFY(scene.first().choices.value(1).effect.contains("taken 4 minutes before"));
        QCOMPARE(scene.first().choices.value(2).action, "replace");
        scene.facts.volumes += VolumeFacts{"pvc-2", "shop/files", "shop/shop", "b"};
        QCOMPARE(scene.first().choices.value(1).command, "qdctl volume restore shop/data");
        scene.facts.volumes[1].node = "a";
        QCOMPARE(scene.first().choices.value(1).command, "qdctl volume restore shop/data");
        QVERIFY(scene.first().choices.value(2).effect.contains("shop/files for good"));
        scene.facts.volumes[0].backedUp = {};
        QVERIFY(scene.first().choices.value(1).effect.contains("there is no backup"));
        scene.facts = {}; // as when the client groups the problems
        QVERIFY(scene.first().choices.value(1).losesData);
    }

    void aFullDiskOffersVolumesUnlessTheyAreKnownToBeSmall()
    {
        Scene scene;
        scene.add("disk.space", "a");
        for (const qint64 bytes : {-1, 0, 1 << 30}) {
            scene.facts.volumes[0].usedBytes = bytes;
            QCOMPARE(scene.first().choices.value(0).action, bytes == 0 ? "prune" : "volumes");
            QCOMPARE(scene.first().cause.contains("volumes held"), bytes >= 0);
        }
    }

    void twoFaultsOfOneApplicationStayApart()
    {
        Scene scene;
        scene.fail("shop", "db", Fault::Memory, "a");
        scene.add("deployment.failed", "shop/shop");
        scene.fail("shop", "web", Fault::Image, "a");
        QCOMPARE(scene.groups(), "application/shop/shop/db=1 application/shop/shop=2");
    }

    void aRolledBackDeploymentAloneGivesNoState()
    {
        Scene scene;
        scene.add("deployment.failed", "shop/shop");
        QCOMPARE(scene.first().state, "");
        scene.fail("shop", "web", Fault::Image, "a");
        QCOMPARE(scene.first().state, "Degraded");
    }

    void aMuchLaterCrashIsAnotherIncident()
    {
        Scene scene;
        scene.add("disk.space", "a");
        scene.fail("shop", "db", Fault::Crash, "b");
        scene.fail("shop", "web", Fault::Crash, "a", -3000);
        QCOMPARE(scene.groups(), "application/shop/shop/web=1 application/shop/shop=1 disk/a=1");
    }

    void onlyAVolumeWithoutRoomExplainsACrash()
    {
        Scene scene;
        scene.add("volume.full", "pvc-1", "85% of its space used on a");
        scene.fail("shop", "db", Fault::Crash, "a");
        QCOMPARE(scene.groups(), "application/shop/shop=1 volume.full/pvc-1=1");
        scene.problems[0].cause = "100% of its space used on a";
        QCOMPARE(scene.groups(), "volume.full/pvc-1=2");
    }

    void aStartingNodeOnlyAsksToWait()
    {
        Scene scene;
        scene.facts.starting["a"] = kNoon;
        scene.fail("shop", "db", Fault::None, "a");
        QCOMPARE(scene.groups(), "node/a=1");
        QCOMPARE(scene.first().choices.last().action, "wait");
    }

    void aLostNodeIsDatedByItsSilence()
    {
        ClusterFacts facts{.now = kNoon};
        facts.nodes = {{.id = "a", .state = Node::State::Lost, .lastSeen = kNoon.addSecs(-80)}};
        QCOMPARE(clusterProblems(facts).value(0).since, kNoon.addSecs(-80));
        facts.quorum.silentNodes = {{"a", 69}};
        QCOMPARE(clusterProblems(facts).value(0).since, kNoon.addSecs(-69));
    }

    void everyProblemIsInOneIncidentInAnyOrder()
    {
        QRandomGenerator random(1);
        const QStringList names{"a", "b", "pvc-1", "*"};
        for (int round = 0; round < 200; ++round) {
            Scene scene;
            for (int index = 0; index < 20; ++index) {
                scene.add("node.lost", names[random.bounded(4)]);
                const Rule &rule = kRules[random.bounded(int(std::size(kRules)))];
                scene.problems.last().rule = QString::fromUtf8(rule.id);
                scene.problems.last().kind = rule.kind;
                scene.problems.last().id = QString::number(index);
                scene.fail(
                    "shop", QString::number(index), Fault(random.bounded(6)),
                    names[random.bounded(2)], random.bounded(40));
            }
            const Incidents incidents = incidentsOf(scene.problems, scene.facts);
            QStringList ids;
            for (const Incident &incident : incidents) {
                ids += incident.problems;
                QVERIFY(std::ranges::is_sorted(incident.choices, {}, &IncidentChoice::losesData));
            }
            QVERIFY(ids.removeDuplicates() == 0 && ids.size() == scene.problems.size());
            std::shuffle(scene.problems.begin(), scene.problems.end(), random);
            QVERIFY(incidentsOf(scene.problems, scene.facts) == incidents);
        }
    }

    void textsArePlainAndTranslated()
    {
        QCOMPARE(
            plainWords("web-6d4cf56db6-2xk9p: 0/3 nodes are available: 1 node(s) had untolerated "
                       "taint {node.kubernetes.io/unreachable: }, 2 node(s) didn't match "
                       "PersistentVolume's node affinity."),
            "web: The nodes are down, or do not have its volume");
        const QString unknown = "my-postgres-https: 0/2 nodes are available: 2 Too many pods.";
        QCOMPARE(plainWords(unknown), unknown);

        QTest::failOnWarning(QRegularExpression("QRegularExpression"));
        Brackets brackets;
        QCoreApplication::installTranslator(&brackets);
        Scene scene;
        scene.add("node.lost", "a");
        const Incident incident = translatedIncident(scene.first());
        QCOMPARE(incident.summary, "<a is down and has the only copy of the data of shop>");
        QVERIFY(incident.choices.value(1).effect.endsWith("<4 minutes> before it went down.>"));
        Incident repeated;
        repeated.phrases = QStringList{"Restart %1, or remove %1"};
        repeated.summary = "Restart a, or remove a";
        QCOMPARE(translatedIncident(repeated).summary, "<Restart a, or remove a>");
    }
};

QD_TEST_MAIN(IncidentsTest)
#include "tst_incidents.moc"
