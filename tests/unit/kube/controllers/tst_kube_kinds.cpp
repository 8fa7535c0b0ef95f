// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cron_schedule.h"
#include "agent/kube/kinds/workloads.h"
#include "agent/kube/schema/structural.h"
#include "agent/kube/server/engine/json_path.h"
#include "tests/support/proof.h"
#include "tests/unit/kube/controllers/model_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::simulation;

class TestKubeKinds : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void cronTimes()
    {
        const auto next = [](const char *text, const char *after, const char *zone = "UTC") {
            const auto time = kinds::CronSchedule::parse(text).value().next(
                parseTime(after).value(), QTimeZone(zone));
            return time ? formatTime(*time) : QString();
        };
        QCOMPARE(next("@weekly", "2027-01-01T00:00:00Z"), "2027-01-03T00:00:00Z");
        QCOMPARE(next("0 0 13 * MON", "2027-01-11T00:00:00Z"), "2027-01-13T00:00:00Z");
        QCOMPARE(next("0 0 29 feb ?", "2027-01-01T00:00:00Z"), "2028-02-29T00:00:00Z");
        QCOMPARE(next("0 0 30 2 *", "2027-01-01T00:00:00Z"), "");
        QCOMPARE(next("@every 1h30m", "2027-01-01T00:00:07Z"), "2027-01-01T01:30:07Z");
        QCOMPARE(
            next("30 2 * * *", "2027-03-27T12:00:00Z", "Europe/Berlin"), "2027-03-29T00:30:00Z");
        QCOMPARE(
            next("30 2 * * *", "2027-10-31T00:30:00Z", "Europe/Berlin"), "2027-10-31T01:30:00Z");
        for (const char *bad :
             {"", "* * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "* * * * 7", "@every 5"})
            QVERIFY2(!kinds::CronSchedule::parse(bad), bad);
    }

    void theLatestCronTimeIsThatOfAWalkByMinutes()
    {
        SeededRandom random(1);
        for (int i = 0; i < 200; ++i) {
            const qint64 step = 1 + qint64(random.below(59)), hour = qint64(random.below(24));
            const qint64 from = 30'000'000 + qint64(random.below(9999)),
                         to = from + qint64(random.below(4000));
            qint64 expected = 0;
            for (qint64 minute = from + 1; minute <= to; ++minute)
                expected = minute % 60 % step == 0 && minute / 60 % 24 >= hour ? minute : expected;
            const auto schedule =
                kinds::CronSchedule::parse(QString("*/%1 %2-23 * * *").arg(step).arg(hour));
            QCOMPARE(
                schedule->latest(from * 60'000, to * 60'000, QTimeZone::utc()).value_or(0),
                expected * 60'000);
        }
    }

    void aJsonPathFindsTheValueThatItWasBuiltAround()
    {
        SeededRandom random(1);
        for (int i = 0; i < 200; ++i) {
            QJsonValue value = i;
            QString path;
            for (int depth = 0; depth < 4; ++depth) {
                const QJsonObject object{{"a.b", value}, {"type", "Ready"}};
                const QJsonArray list{QJsonObject{{"type", "Other"}}, object};
                static const QStringList steps{
                    "", "[1]", "[-1:]", "[*]", "[?(@.type==\"Ready\")]", "[?(@.type != 'Other')]"};
                const QString &step = steps[qsizetype(random.below(steps.size()))];
                value = step.isEmpty() ? QJsonValue(object) : list;
                path.prepend(step + (random.below(2) == 0 ? ".a\\.b" : "['a.b']"));
            }
            QVERIFY2(server::firstAtJsonPath(value, path) == i, qPrintable(path));
            QVERIFY(server::firstAtJsonPath(value, path + "[").isUndefined());
        }
    }

    void schemaValidationIsBounded()
    {
        QCOMPARE(
            schema::validateValue({{"pattern", "(a+)+$"}}, QString(200, u'a') + u'!').size(), 1);
        QCOMPARE(schema::validateValue({{"pattern", "^a$"}}, "a\n").size(), 1);
        QVERIFY(schema::isValidPattern("^[\\w-.]+$"));
        QCOMPARE(schema::validateValue({{"pattern", "^[\\w-.]+$"}}, "a-b.c").size(), 0);
        QJsonArray many;
        while (many.size() < 1000)
            many.append(QJsonObject());
        const auto errors = schema::validateValue({{"items", QJsonObject{{"allOf", many}}}}, many);
        QCOMPARE(errors.value(0).message, "Forbidden: the object is too complex to validate");
    }

    void anUpgradeCollectsNoObjectWhoseOwnerWasNotServed()
    {
        Cluster cluster;
        const auto addDependent = [&](const QByteArray &name) {
            const Key key = cluster
                                .create(json(
                                    "{'kind':'Secret','metadata':{'name':'" + name +
                                    "','ownerReferences':[{'apiVersion':'apps/v1',"
                                    "'kind':'StatefulSet','name':'db','uid':'gone'}]}}"))
                                ->key;
            cluster.changeLeader();
            cluster.run(5000);
            return key;
        };
        const Key old = addDependent("old");
        cluster.create(json("{'kind':'ClusterRole','metadata':{'name':'cluster-admin'}}"));
        QVERIFY(!cluster.state.find(addDependent("new")));
        QVERIFY(cluster.state.find(old));
    }

    void anUpgradeKeepsTheDependentsOfKindsThatItAdds()
    {
        Cluster cluster;
        cluster.create(json("{'kind':'ClusterRole','metadata':{'name':'cluster-admin'}}"));
        const Key key =
            cluster
                .create(json("{'kind':'Secret','metadata':{'name':'a','ownerReferences':[{"
                             "'apiVersion':'v1','kind':'PodTemplate','name':'a','uid':'gone'}]}}"))
                ->key;
        cluster.run(5000);
        cluster.create(json("{'kind':'ClusterRole','metadata':{'name':'system:kube-scheduler'}}"));
        cluster.changeLeader();
        cluster.run(5000);
        QVERIFY(cluster.state.find(key));
    }

    void anOrderedSetDoesNotScaleDownWhileUnhealthy()
    {
        Cluster cluster;
        const Key key = cluster.create(workload(kinds::kStatefulSet, "db", "{'replicas':3}"))->key;
        cluster.run(15'000);
        for (const ObjectPtr &pod : cluster.list(Kind::Pod))
            cluster.setReady(pod->key, false);
        cluster.patch(key, "{'spec':{'replicas':0}}");
        cluster.run(15'000);
        QCOMPARE(cluster.countPods("db"), 3);
        for (const char *name : {"db-0", "db-1"})
            cluster.setReady(inDefault(Kind::Pod, name), true);
        cluster.run(15'000);
        QCOMPARE(cluster.countPods("db"), 0);
    }

    void aNamespaceKeepsItsContentUntilItsPodsAreGone()
    {
        Cluster cluster;
        const Key ns = cluster.create(json("{'kind':'Namespace','metadata':{'name':'team'}}"))->key;
        QJsonObject held = barePod("held", "a");
        setAt(held, "metadata.namespace", "team");
        setAt(held, "metadata.finalizers", QJsonArray{"example.com/hold"});
        const Key pod = cluster.create(held)->key;
        cluster.run(5000);
        cluster.remove(ns);
        cluster.run(5000);
        QVERIFY(cluster.state.find({Kind::ServiceAccount, "team", "default"}));
        QCOMPARE(
            stringAt(findCondition(cluster.get(ns), "NamespaceDeletionContentFailure"), "status"),
            "False");
        cluster.patch(pod, "{'metadata':{'finalizers':null}}");
        cluster.run(5000);
        QVERIFY(!cluster.state.find(ns));
    }

    void aDaemonSetAcceptsACopyOfItsRevision()
    {
        Cluster cluster;
        const Key key = cluster.create(workload(Kind::DaemonSet, "agent"))->key;
        cluster.run(5000);
        const ObjectPtr original = cluster.list(kinds::kControllerRevision).at(0);
        QJsonObject copy = original->json;
        setAt(copy, "metadata.name", "copy");
        setAt(copy, "revision", 2);
        cluster.create(copy);
        cluster.remove(original->key);
        cluster.run(5000);
        QCOMPARE(cluster.list(kinds::kControllerRevision).size(), 1U);
        cluster.setImage(key, "v2");
        cluster.run(5000);
        QCOMPARE(integerAt(cluster.list(kinds::kControllerRevision).at(0)->json, "revision"), 3);
    }

    void theApiServersSliceHasAFixedName()
    {
        Cluster cluster;
        cluster.create(json(
            "{'kind':'Service','metadata':{'name':'kubernetes'},'spec':{'ports':[{'port':443}]}}"));
        cluster.create(json("{'kind':'Endpoints','metadata':{'name':'kubernetes'},'subsets':[{"
                            "'addresses':[{'ip':'10.0.0.1'}],'ports':[{'port':6443}]}]}"));
        cluster.run(5000);
        QVERIFY(cluster.state.find(inDefault(Kind::EndpointSlice, "kubernetes")));
    }

    void aSigningRequestIsKeptForADay()
    {
        Cluster cluster;
        const ObjectPtr request = cluster.create(
            json("{'kind':'CertificateSigningRequest','metadata':{'name':'a'},'spec':{"
                 "'signerName':'example.com/a','usages':['any'],'request':'"
                 "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVF"
                 "QXd3QllUQXFNQVVHQXl0bGNBTWhBSlB0czFLbEtaYW9ING01cG1JbgpnRzhsUjQvTkg1Ylp6VmJ2ZjlR"
                 "U0h4QTRvQUF3QlFZREsyVndBMEVBcjd6RkcxK0RiTTRIMzduN2Y5Uk04dktyCmQwMnpyTkMrZnRTQks3"
                 "RUErSzdoSDN1ZDZoN0hHcGVWSDJ6YnU0NHlsellhaVZQWWZBUXc4dExtMkhIT0RnPT0KLS0tLS1FTkQg"
                 "Q0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg=="
                 "'}}"));
        QVERIFY(request);
        cluster.run(86'399'000);
        QVERIFY(cluster.state.find(request->key));
        cluster.run(2000);
        QVERIFY(!cluster.state.find(request->key));
    }

    void aPartitionKeepsTheOldTemplateAlsoForReplacedPods()
    {
        Cluster cluster;
        const Key key =
            cluster
                .create(workload(
                    kinds::kStatefulSet, "db",
                    "{'replicas':2,'updateStrategy':{'rollingUpdate':{'partition':1}}}"))
                ->key;
        cluster.run(9000);
        cluster.setImage(key, "v2");
        cluster.remove(inDefault(Kind::Pod, "db-0"));
        cluster.run(20'000);
        QStringList images;
        for (const ObjectPtr &pod : cluster.list(Kind::Pod))
            images.append(stringAt(objectsAt(pod->json, "spec.containers").first(), "image"));
        QCOMPARE(images, QStringList({"v1", "v2"}));
    }
};

QD_TEST_MAIN(TestKubeKinds)
#include "tst_kube_kinds.moc"
