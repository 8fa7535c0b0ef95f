// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/volume_sites.h"
#include "tests/unit/operations/volumes/replicated_cluster.h"

using namespace qd;
using namespace qd::test::replicas;

namespace {

struct MeshCluster : ReplicatedCluster {
    /// The sites of the nodes "a", "b", "c" and so on.
    explicit MeshCluster(const QStringList &sites)
    {
        char name = 'a';
        for (const QString &site : sites)
            addNode(QChar(name++), {{scheduling::kFoundSiteLabel, site}});
        put(kinds::kStorageClass,
            kinds::storageClassFor(kinds::kReplicatedClass, kinds::kReplicatedProvisioner));
    }
    void joinSites(const QStringList &nodes)
    {
        for (const QString &name : nodes)
            set(nodeKey(name), "metadata.labels.quarterdeck/site", "joined");
    }
    void removeData() { remove({kinds::kClaim, "default", "data"}); }
    /// Returns the spec of a pod that uses it.
    QString addReplicatedClaim()
    {
        put(kinds::kClaim,
            test::looseJson(
                "'metadata': {'namespace': 'default', 'name': 'new', 'uid': 'new'}, 'spec': "
                "{'storageClassName': 'replicated', 'accessModes': ['ReadWriteOnce']}"));
        return "'volumes': [{'persistentVolumeClaim': {'claimName': 'new'}}]";
    }
    /// The nodes of the replicas, in order.
    QString deploy(const QString &app, int replicas, const QString &spec = {})
    {
        QString nodes;
        for (int i = 0; i < replicas; ++i)
            nodes += ScheduledCluster::place(app + QString::number(i), spec, app);
        return nodes;
    }
};

} // namespace

class TestSites : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void podsStayWithTheirDataWhileTheyFit()
    {
        MeshCluster cluster({"home", "home", "office", "office", "office"});
        QCOMPARE(cluster.deploy("web", 5, test::requesting("'cpu': '1'")), "ababc");
    }

    void anotherApplicationsDataDoesNotCount()
    {
        MeshCluster cluster({"server", "home", "home"});
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.labels",
            QJsonObject{{"app.kubernetes.io/instance", "other"}});
        QCOMPARE(cluster.deploy("web", 3), "bca");
    }

    void replicasDoNotCrowdOnASiteOfOneNode()
    {
        QCOMPARE(MeshCluster({"server", "home", "home"}).deploy("web", 3), "abc");
    }

    void aPodThatPrecedesItsApplicationsClaimMeetsItsData()
    {
        MeshCluster cluster({"server", "home", "home"});
        cluster.removeData();
        QCOMPARE(cluster.deploy("web", 1), "b");
        QCOMPARE(cluster.deploy("db", 1, cluster.addReplicatedClaim()), "c");
    }

    void aNewApplicationAgreesOnOneOfEqualSites()
    {
        MeshCluster cluster({"home", "office", "home", "office"});
        cluster.removeData();
        const QString spec = cluster.addReplicatedClaim();
        const QString web = cluster.deploy("web", 2);
        QVERIFY(web == "ac" || web == "bd");
        QVERIFY(web.contains(cluster.deploy("db", 1, spec)));
    }

    void withoutASiteOfTwoTheUserDecides()
    {
        MeshCluster cluster({"one", "", ""});
        QVERIFY(cluster.deploy("db", 1, cluster.addReplicatedClaim())
                    .contains("3 node(s) had no second node in their site"));
        QVERIFY(!checkSiteHasPeer(cluster.state, "b"));
        cluster.joinSites({"b", "c"});
        QCOMPARE(cluster.outcomeOf("db0"), "b");
        QVERIFY(checkSiteHasPeer(cluster.state, "b"));
    }

    void aLostCopyIsRebuiltOnlyInItsSite()
    {
        MeshCluster cluster({"home", "home", "server"});
        cluster.outdatePeer();
        cluster.lose("b");
        cluster.pass(700);
        QCOMPARE(cluster.record().peer, "b");
        QVERIFY(cluster.row().message.contains("quarterdeck/site"));
        cluster.addNode("d", {{scheduling::kFoundSiteLabel, "home"}});
        cluster.pass(3);
        QCOMPARE(cluster.record().peer, "d");
    }

    void aNewVolumeLeavesALoneNode()
    {
        MeshCluster cluster({"one", "two", "home", "home"});
        cluster.input.reports.clear();
        cluster.editRecord([](auto &record) { record = {.id = "r0", .phase = Phase::Creating}; });
        cluster.pass(6);
        QCOMPARE(cluster.place().current.node, "c");
        QCOMPARE(cluster.record().peer, "d");
    }

    void aRequestedMoveCrossesTheLine()
    {
        MeshCluster cluster({"home", "home", "office", "office"});
        cluster.editPlace([](VolumePlace &place) { place.request = "d"; });
        cluster.pass(3);
        QCOMPARE(cluster.record().peer, "d");
    }

    void copiesThatAreApartStayAndAreReported()
    {
        MeshCluster cluster({"home", "server", "home"});
        cluster.pass(700);
        QCOMPARE(cluster.record().peer, "b");
        QVERIFY(!siteWarning(cluster.state, "a", "b").isEmpty());
        QCOMPARE(siteWarning(cluster.state, "a", "c"), "");
    }

    void theLabelMeansNothingWithoutAMesh()
    {
        MeshCluster cluster(QStringList{});
        cluster.joinSites({"a", "c"});
        QCOMPARE(cluster.deploy("web", 3), "abc");
        QVERIFY(checkSiteHasPeer(cluster.state, "b"));
        QCOMPARE(siteWarning(cluster.state, "a", "b"), "");
    }
};

QD_TEST_MAIN(TestSites)
#include "tst_sites.moc"
