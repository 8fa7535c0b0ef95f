// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/streams/engine/usage_history.h"
#include "tests/support/proof.h"
#include "tests/unit/kube/controllers/model_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::simulation;

namespace {

/// Four ready pods, whose autoscaler aims at 100m of CPU. Its decisions are not applied.
struct ScaledWorkload {
    Cluster cluster;
    Key key;
    controllers::ScalingHistory history;
    QByteArray window = "15000ms";

    ScaledWorkload()
    {
        cluster.create(workload(Kind::Deployment, "web", "{'replicas':4}"));
        cluster.run(60'000);
        key =
            cluster
                .create(json("{'kind':'HorizontalPodAutoscaler','metadata':{'name':'web'},'spec':{"
                             "'scaleTargetRef':{'apiVersion':'apps/v1','kind':'Deployment',"
                             "'name':'web'},'maxReplicas':20,'metrics':[{'type':'Resource',"
                             "'resource':{'name':'cpu','target':"
                             "{'type':'AverageValue','averageValue':'100m'}}}]}}"))
                ->key;
    }
    qint64 decide(qint64 seconds, const controllers::Measurements &measurements)
    {
        return controllers::decideScaling(
                   cluster.state, *cluster.state.find(key), measurements, history,
                   cluster.wallUs() / 1000 + seconds * 1000)
            .replicas.value_or(4);
    }
    qint64 replicasAt(qint64 seconds, const QByteArray &cpu, qsizetype measured = 4)
    {
        QJsonArray usage;
        for (const ObjectPtr &pod : cluster.list(Kind::Pod)) {
            QJsonObject item =
                json("{'window':'" + window + "','containers':[{'usage':{'cpu':'" + cpu + "'}}]}");
            setAt(item, "metadata.name", pod->key.name);
            if (usage.size() < measured)
                usage.append(item);
        }
        return decide(seconds, {usage});
    }
};

} // namespace

class TestKubeAutoscaling : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void anAutoscalerIsCautious()
    {
        ScaledWorkload web;
        QCOMPARE(web.replicasAt(0, "0"), 4);
        QCOMPARE(web.replicasAt(15, "109m"), 4);
        QCOMPARE(web.replicasAt(30, "150m"), 6);
        QCOMPARE(web.replicasAt(45, "150m", 2), 4);
        QCOMPARE(web.replicasAt(60, "9"), 8);
        QCOMPARE(web.replicasAt(359, "0"), 4);
        QCOMPARE(web.replicasAt(360, "0"), 1);
        QCOMPARE(web.replicasAt(375, "0", 2), 2);
        QCOMPARE(web.replicasAt(999, "0", 0), 4);
        web.cluster.patch(
            web.key, "{'spec':{'behavior':{'scaleUp':{'policies':"
                     "[{'type':'Pods','value':1,'periodSeconds':60}]}}}}");
        QCOMPARE(web.replicasAt(1200, "9"), 5);
    }

    void aShortSampleDoesNotCount()
    {
        ScaledWorkload web;
        web.window = "500ms";
        QCOMPARE(web.replicasAt(0, "800m"), 4);
    }

    void theCpuTimeOfAStartIsIgnored()
    {
        ScaledWorkload web;
        for (const ObjectPtr &pod : web.cluster.list(Kind::Pod)) {
            web.cluster.setReady(pod->key, false);
            web.cluster.setReady(pod->key, true);
        }
        QCOMPARE(web.replicasAt(14, "150m"), 4);
        QCOMPARE(web.replicasAt(15, "150m"), 6);
        for (const ObjectPtr &pod : web.cluster.list(Kind::Pod))
            web.cluster.setReady(pod->key, false);
        QCOMPARE(web.replicasAt(30, "150m"), 4);
        QCOMPARE(web.replicasAt(300, "150m"), 6); // overloaded, not starting
    }

    void aBadExternalValueDoesNotScale()
    {
        ScaledWorkload web;
        web.cluster.patch(
            web.key, "{'spec':{'metrics':[{'type':'External','external':{'metric':{'name':'q'},"
                     "'target':{'type':'Value','value':'10'}}}]}}");
        qint64 seconds = 0;
        const auto replicasFor = [&](const QByteArray &items) {
            controllers::Measurements measurements;
            measurements.queried.append(arrayAt(json("{'items':[" + items + "]}"), "items"));
            return web.decide(seconds += 600, measurements);
        };
        QCOMPARE(replicasFor("{'value':'10'},{'value':'5'}"), 6);
        QCOMPARE(replicasFor("{'value':'5'}"), 2);
        QCOMPARE(replicasFor("{'value':'9E'},{'value':'9E'}"), 8);
        for (const char *bad : {"", "7", "{}", "{'value':'NaN'}"})
            QCOMPARE(replicasFor(bad), 4);
    }

    void aNodeMeasuresSinceAnEarlierRequest()
    {
        streams::UsageHistory history;
        const auto startAt = [&](qint64 seconds, qint64 cpuUs) {
            return history.windowStart("uid", "main", {cpuUs, seconds * 1000}).timeMs / 1000;
        };
        QCOMPARE(startAt(0, 10), 0);
        QCOMPARE(startAt(9, 20), 9);
        QCOMPARE(startAt(15, 30), 0);
        QCOMPARE(startAt(30, 40), 15);
        QCOMPARE(startAt(45, 5), 45); // restarted
        QCOMPARE(startAt(200, 50), 200);
    }
};

QD_TEST_MAIN(TestKubeAutoscaling)
#include "tst_kube_autoscaling.moc"
