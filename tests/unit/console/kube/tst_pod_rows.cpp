// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/console_session.h"
#include "console/models/clusters/demo_connector.h"
#include "console/models/pods/object_details.h"
#include "console/models/pods/object_removal.h"
#include "console/models/pods/pod_graph.h"
#include "fake_transport.h"
#include "shared/formats/kube/status.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::models;

namespace {

constexpr const char *kRowUid = "0b9e1c52-5c1f-4a53-9d0e-7a3f6f1f2a10";

/// `line` has the cells, separated by commas.
QJsonObject tableRow(const QString &line)
{
    const QStringList cells = line.split(u',');
    const QJsonObject metadata{
        {"name", cells[0]},
        {"namespace", "n"},
        {"uid", kRowUid},
        {"resourceVersion", "7"},
        {"creationTimestamp", "2026-01-05T10:00:00Z"},
        {"labels", QJsonObject{{"app", cells[0]}}}};
    return {
        {"cells", QJsonArray::fromStringList(cells)},
        {"object", QJsonObject{{"metadata", metadata}}}};
}

QByteArray tablePage(const QStringList &lines, const QString &next = {})
{
    QJsonArray columns;
    for (const char *name :
         {"Name", "Ready", "Status", "Restarts", "Age", "IP", "Node", "Nominated Node",
          "Readiness Gates"})
        columns.append(QJsonObject{{"name", name}});
    QJsonArray rows;
    for (const QString &line : lines)
        rows.append(tableRow(line));
    return kube::toCompactJson(
        {{"apiVersion", "meta.k8s.io/v1"},
         {"columnDefinitions", columns},
         {"rows", rows},
         {"metadata", QJsonObject{{"resourceVersion", "5"}, {"continue", next}}}});
}

QByteArray tableEvent(const QByteArray &type, const QString &line)
{
    return R"({"type":")" + type + R"(","object":)" + tablePage({line}) + "}\n";
}

/// A Kubernetes-only session whose first page of pods was full.
struct LargeCluster {
    std::shared_ptr<test::FakeKubeTransport> server = std::make_shared<test::FakeKubeTransport>();
    demo::DemoConnector connector{"empty"};
    ConsoleSession session{connector, connector.clock()};
    PodsModel model;
    ObjectTable &table = *model.table();

    LargeCluster()
    {
        session.openContext("c", kubeclient::contextClient({"/k", "c", "https://c", {}}, server));
        model.setSession(&session);
        model.setSection("pods");
        model.setActive(true);
        sendFullPage();
    }
    test::FakeKubeStream *next(const QString &pathEnd) const
    {
        qsizetype index = 0;
        const auto isSent = [&] {
            const auto matches = [&](const auto &each) {
                return each && each->request.path.endsWith(pathEnd);
            };
            index = std::ranges::find_if(server->pending, matches) - server->pending.begin();
            return index < server->pending.size();
        };
        if (!QTest::qWaitFor(isSent, 60'000))
            qFatal("No request for %s", qPrintable(pathEnd));
        return server->pending.takeAt(index);
    }
    void sendFullPage() const
    {
        QJsonArray items;
        for (int i = 0; i < kubeclient::kListPageSize; ++i)
            items.append(tableRow(QString::number(i)).value("object"));
        next("/pods")->respond(kube::toCompactJson({{"items", items}}));
    }
    /// Returns the watch.
    test::FakeKubeStream *list() const
    {
        next("/nodes")->respond(tablePage({"one,Ready", "two,Ready"}));
        next("/pods")->respond(tablePage(
            {"a,1/1,Running,0,1d,10.0.0.1,one,<none>,<none>",
             "b,0/1,CrashLoopBackOff,12 (3m ago),1d,10.0.0.2,two,<none>,<none>"},
            "more"));
        next("/pods")->respond(tablePage(
            {"c,0/1,Pending,0,1d,<none>,<none>,<none>,<none>",
             "d,1/1,Running,0,1d,10.0.0.4,two,<none>,0/1"}));
        return next("/pods");
    }
    QVariant field(const QString &pod, const char *name) const
    {
        return table.record("Pod/n/" + pod).value(name);
    }
};

} // namespace

class TestPodRows : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aDamagedEventIsAppliedOrLeadsToANewListing()
    {
        QRandomGenerator random(33);
        LargeCluster cluster;
        QPointer watch(cluster.list());
        int listings = 0;
        for (int round = 0; round < 40; ++round) {
            QByteArray event = tableEvent("ADDED", "e,1/1,Running");
            event[random.bounded(int(event.size()) - 1)] = "x1\"{]"[random.bounded(5)];
            Q_EMIT watch->received(event);
            QVERIFY(!watch || kube::parseJsonObject(event));
            QCOMPARE(cluster.table.hasStaleRows(), !watch);
            if (watch)
                continue;
            cluster.next("/pods")->respond(tablePage({"a,1/1,Running"}));
            watch = cluster.next("/pods");
            Q_EMIT watch->opened();
            QTRY_COMPARE(cluster.table.count(), 1);
            ++listings;
        }
        QVERIFY(listings > 0 && listings < 40);
    }

    void rowsKeepTheirReasonsFiltersAndGraph()
    {
        LargeCluster cluster;
        QVERIFY(cluster.list()->request.wantsTable);
        QTRY_COMPARE(cluster.table.count(), 4);
        QCOMPARE(cluster.table.problemCount(), 3);
        QCOMPARE(cluster.field("b", "restarts").toInt(), 12);
        QCOMPARE(cluster.field("b", "created").toLongLong(), 1'767'607'200'000);
        QCOMPARE(cluster.field("c", "node").toString(), "");
        for (const char *filter : {"crashloop", "10.0.0.2", "app=b", "restarts>3", "name=b"})
            QCOMPARE(cluster.table.matching(filter, 9), QStringList{"Pod/n/b"});
        cluster.model.setSelector("app in (a,d)");
        QTRY_COMPARE(cluster.table.count(), 2);
        PodGraph graph;
        graph.setModel(&cluster.model);
        QCOMPARE(graph.property("description").toString(), "a → one, d → two");
    }

    void aFilterIgnoresCaseInEveryCell()
    {
        LargeCluster cluster;
        Q_EMIT cluster.list()->received(tableEvent("ADDED", "Éa,1/1,Running,0,1d,FD00::1,Three"));
        QTRY_COMPARE(cluster.table.count(), 5);
        for (const char *filter : {"éA", "fd00::1", "/^three$/"})
            QCOMPARE(cluster.table.matching(filter, 9), QStringList{"Pod/n/Éa"});
        QCOMPARE(cluster.table.matching("/^n$/ /^pod$/", 9).size(), 5);
    }

    void theLastChangeOfAFrameCounts()
    {
        QRandomGenerator random(35);
        LargeCluster cluster;
        auto *const watch = cluster.list();
        QTRY_COMPARE(cluster.table.count(), 4);
        cluster.table.sortBy(ObjectTable::Restarts, false);
        QMap<QString, int> restarts{{"a", 0}, {"b", 12}, {"c", 0}, {"d", 0}};
        for (int frame = 0; frame < 100; ++frame) {
            for (int change = random.bounded(9); change > 0; --change) {
                const QString name = QChar('a' + random.bounded(5));
                const bool isDeleted = random.bounded(3) == 0;
                restarts[name] = random.bounded(3);
                Q_EMIT watch->received(tableEvent(
                    isDeleted ? "DELETED" : "MODIFIED",
                    name + ",1/1,Running," + QString::number(restarts[name])));
                if (isDeleted)
                    restarts.remove(name);
            }
            cluster.table.flush();
            QStringList names = restarts.keys();
            std::ranges::stable_sort(names, {}, [&](const auto &name) { return restarts[name]; });
            QCOMPARE(cluster.table.total(), names.size());
            QCOMPARE(cluster.table.count(), names.size());
            for (int row = 0; row < names.size(); ++row) {
                QCOMPARE(cluster.table.keyAt(row), "Pod/n/" + names[row]);
                QCOMPARE(cluster.table.rowOf("Pod/n/" + names[row]), row);
            }
        }
    }

    void onlyTheParsedTokenContinuesAListing()
    {
        LargeCluster cluster;
        QByteArray page = tablePage({"a,1/1,Running"}, "right");
        cluster.next("/pods")->respond(page.insert(1, R"("a":{"continue":"wrong"},)"));
        QTRY_COMPARE(cluster.table.count(), 1);
        auto *const request = cluster.next("/pods");
        QCOMPARE(request->parameter("continue"), "right");
        page = tablePage({"b,1/1,Running"});
        request->respond(page.insert(1, R"("a":{"continue":"wrong"},)"));
        QTRY_COMPARE(cluster.table.count(), 2);
        QCOMPARE(cluster.next("/pods")->parameter("watch"), "true");
    }

    void thePodsOfADeadNodeAreNotHealthy()
    {
        LargeCluster cluster;
        cluster.list();
        QTRY_COMPARE(cluster.table.problemCount(), 3);
        auto *const nodes = cluster.next("/nodes");
        Q_EMIT nodes->received(tableEvent("MODIFIED", "one,NotReady"));
        QTRY_COMPARE(cluster.table.problemCount(), 4);
        Q_EMIT nodes->received(tableEvent("MODIFIED", "one,Ready"));
        QTRY_COMPARE(cluster.table.problemCount(), 3);
    }

    void aWatchResumesAndAnExpiredOneListsAgain()
    {
        LargeCluster cluster;
        auto *watch = cluster.list();
        QCOMPARE(watch->parameter("resourceVersion"), "5");
        Q_EMIT watch->received(tableEvent("DELETED", "c") + tableEvent("MODIFIED", "a,0/1,Error"));
        QTRY_COMPARE(cluster.field("a", "state").toString(), "Error");
        QCOMPARE(cluster.table.count(), 3);
        Q_EMIT watch->ended({});
        watch = cluster.next("/pods");
        QCOMPARE(watch->parameter("resourceVersion"), "7");
        Q_EMIT watch->received(
            R"({"type":"ERROR","object":{"code":410,"reason":"Expired","message":"old"}})"
            "\n");
        QVERIFY(cluster.table.hasStaleRows() && !cluster.model.mayChange());
        cluster.next("/pods")->respond(tablePage({"d,1/1,Running"}));
        QTRY_COMPARE(cluster.table.count(), 1);
        QVERIFY(!cluster.table.hasStaleRows());
    }

    void theSelectedPodIsLoadedWhole()
    {
        LargeCluster cluster;
        cluster.list();
        ObjectDetails details;
        details.setModel(&cluster.model);
        cluster.table.setCurrentKey("Pod/n/b");
        const auto mayEdit = [&] {
            return details.property("object").toMap().value("verbs").toStringList().contains(
                "edit");
        };
        QVERIFY(!mayEdit() && details.yaml().isEmpty());
        QVERIFY(details.property("diagnosis").toMap().isEmpty());
        auto *const request = cluster.next("/namespaces/n/pods");
        QCOMPARE(request->parameter("fieldSelector"), "metadata.name=b");
        QJsonObject pod = tableRow("b").value("object").toObject();
        kube::setAt(pod, "status.reason", "Evicted");
        request->respond(kube::toCompactJson({{"items", QJsonArray{pod}}}));
        QTRY_VERIFY(mayEdit());
        QVERIFY(
            details.property("diagnosis").toMap().value("title").toString().contains("Evicted"));
    }

    void undoRestoresThePodThatWasOnlyARow()
    {
        LargeCluster cluster;
        cluster.list();
        ObjectRemoval removal;
        removal.setModel(&cluster.model);
        removal.prepare({"Pod/n/a"});
        removal.confirm();
        const QByteArray discovery =
            R"({"resources":[{"name":"pods","kind":"Pod","namespaced":true}]})";
        cluster.next("/api/v1")->respond(discovery);
        cluster.next("/pods/a")->respond(
            R"({"apiVersion":"v1","kind":"Pod","spec":{"hostname":"h"}})");
        auto *const deletion = cluster.next("/pods/a");
        QVERIFY(deletion->request.body.contains(kRowUid));
        deletion->respond("{}");
        QTRY_COMPARE(cluster.session.undoStack()->label(), "Deleted a");
        cluster.session.undoStack()->undo();
        cluster.next("/api/v1")->respond(discovery);
        QVERIFY(cluster.next("/pods")->request.body.contains("hostname"));
    }

    void withoutTablesOrNodesThePodsAreListedWhole()
    {
        for (const bool hasTables : {false, true}) {
            LargeCluster cluster;
            auto *const nodes = cluster.next("/nodes");
            const QPointer rows(cluster.next("/pods"));
            if (hasTables)
                Q_EMIT nodes->ended(kube::statusError(403, "Forbidden", "no"));
            else
                rows->respond(R"({"items":[]})");
            QTRY_VERIFY(!rows);
            cluster.sendFullPage();
            QTRY_COMPARE(cluster.table.count(), kubeclient::kListPageSize);
        }
    }

    void theLinkFollowsTheServer()
    {
        LargeCluster cluster;
        const Error down = fail(code::unreachable, "refused").value();
        Q_EMIT cluster.list()->ended(down);
        QCOMPARE(cluster.session.link(), ConsoleSession::Live);
        Q_EMIT cluster.next("/readyz")->ended(down);
        QTRY_COMPARE(cluster.session.link(), ConsoleSession::Lost);
        QVERIFY(cluster.session.staleness()->isStale());
        Q_EMIT cluster.next("/pods")->opened(); // as a node without a quorum may
        QCOMPARE(cluster.session.link(), ConsoleSession::Lost);
        Q_EMIT cluster.next("/readyz")->ended({});
        QTRY_COMPARE(cluster.session.link(), ConsoleSession::Live);
        QTRY_VERIFY(cluster.model.mayChange());
    }
};

QD_TEST_MAIN(TestPodRows)
#include "tst_pod_rows.moc"
