// SPDX-License-Identifier: GPL-3.0-or-later
// Seeded simulations of the controllers under faults. QD_KUBE_SEEDS=N runs N seeds of each.
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/pod.h"
#include "tests/support/proof.h"
#include "tests/unit/kube/controllers/model_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::simulation;

namespace {

constexpr Cluster::Faults kFaults{.failedWrites = 10, .lostResponses = 10, .maxLagMs = 100};
constexpr qint64 kSettleMs = 120'000;

void addSeeds(int count)
{
    QTest::addColumn<int>("seed");
    for (int seed = 1; seed <= std::max(count, qEnvironmentVariableIntValue("QD_KUBE_SEEDS"));
         ++seed)
        QTest::addRow("%d", seed) << seed;
}

QByteArray randomNumber(Cluster &cluster, int first, int last)
{
    return QByteArray::number(first + cluster.random.below(last - first + 1));
}

ObjectPtr randomPod(Cluster &cluster, const QString &app = {})
{
    const auto pods = cluster.list(Kind::Pod, app);
    return pods.empty() ? nullptr : pods[cluster.random.below(pods.size())];
}

/// Stops the faults, and records a problem if the controllers then keep writing.
void settle(Cluster &cluster)
{
    cluster.faults = {};
    cluster.run(kSettleMs);
    cluster.writes.clear();
    cluster.changeLeader();
    cluster.run(kSettleMs);
    for (const auto &[kind, count] : cluster.writes)
        cluster.problems.append("An idle cluster wrote a " + resourceOf(kind).kindName);
}

/// Records a problem when a write of a controller takes the pods of `app` outside the bounds.
void watchBounds(Cluster &cluster, const QString &app, int minServing, int maxActive)
{
    cluster.onChange = [=, &cluster](const Change &change, bool byController) {
        if (!byController || change.kind() != Kind::Pod || change.object().labels["app"] != app)
            return;
        if (!change.before && cluster.countPods(app) > maxActive)
            cluster.problems.append("maxSurge exceeded");
        if (change.before && isServing(change.before) &&
            !(change.after && isServing(change.after)) &&
            cluster.countPods(app, isServing) < minServing)
            cluster.problems.append("maxUnavailable exceeded");
    };
}

/// Changes the image at random times, also in the middle of a rollout, and ends with "final".
void rollRepeatedly(Cluster &cluster, const Key &key)
{
    cluster.faults = kFaults;
    for (int i = 0; i < 6; ++i) {
        static const QStringList images{"v1", "v2", "v3", "broken"};
        cluster.setImage(key, images[qsizetype(cluster.random.below(images.size()))]);
        cluster.run(qint64(cluster.random.below(1500)));
        if (cluster.random.below(2) == 0)
            cluster.changeLeader();
        cluster.run(qint64(cluster.random.below(500)));
    }
    cluster.setImage(key, "final");
    cluster.run(2000);
    settle(cluster);
}

bool servesFinalImage(const ObjectPtr &pod)
{
    return isServing(pod) && arrayAt(pod->json, "spec.containers").at(0)["image"] == "final";
}

void disrupt(Cluster &cluster, int step)
{
    const ObjectPtr pod = randomPod(cluster);
    const quint64 choice = cluster.random.below(6);
    if (choice == 0) {
        cluster.changeLeader();
    } else if (choice == 1) {
        cluster.changeLeader(3000);
    } else if (choice == 2 && pod && isActive(pod)) {
        cluster.finishPod(pod, false);
    } else if (choice == 3 && pod) {
        cluster.remove(pod->key);
    } else if (choice == 4) {
        cluster.loseNode(cluster.list(Kind::Node).front()->key.name);
        cluster.addNode("spare-" + QString::number(step));
    }
    cluster.run(qint64(cluster.random.below(600)));
}

} // namespace

class TestKubeControllerFaults : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void deploymentKeepsItsBounds_data() { addSeeds(18); }
    void deploymentKeepsItsBounds()
    {
        QFETCH(int, seed);
        Cluster cluster(seed);
        const int replicas = 1 + seed % 6, surge = seed % 3;
        const int unavailable = std::max<int>(surge == 0, seed / 3 % 3);
        QJsonObject web = workload(Kind::Deployment, "web", "{'revisionHistoryLimit':1}");
        setAt(web, "spec.replicas", replicas);
        setAt(web, "spec.strategy.rollingUpdate.maxSurge", surge);
        setAt(web, "spec.strategy.rollingUpdate.maxUnavailable", unavailable);
        const Key key = cluster.create(web)->key;
        cluster.run(5000);
        watchBounds(cluster, "web", replicas - unavailable, replicas + surge);
        rollRepeatedly(cluster, key);
        QCOMPARE(cluster.problems.join("; "), "");
        QCOMPARE(cluster.countPods("web", servesFinalImage), replicas);
        QCOMPARE(std::ssize(cluster.list(Kind::Pod)), replicas);
        QVERIFY(cluster.list(Kind::ReplicaSet).size() <= 2);
        QCOMPARE(
            findCondition(cluster.get(key), "Progressing").value("reason"),
            "NewReplicaSetAvailable");
    }

    /// The checks of the bounds are exact: bounds that are tighter by one pod are violated.
    void boundViolationsAreDetected()
    {
        Cluster cluster;
        const Key key = cluster.create(workload(Kind::Deployment, "web", "{'replicas':4}"))->key;
        cluster.run(5000);
        watchBounds(cluster, "web", 4, 4);
        rollRepeatedly(cluster, key);
        QVERIFY(cluster.problems.contains("maxSurge exceeded"));
        QVERIFY(cluster.problems.contains("maxUnavailable exceeded"));
    }

    void recreateNeverMixesVersions_data() { addSeeds(18); }
    void recreateNeverMixesVersions()
    {
        QFETCH(int, seed);
        Cluster cluster(seed);
        cluster.onChange = [&](const Change &change, bool) {
            if (change.kind() != Kind::Pod || change.before)
                return;
            for (const ObjectPtr &other : cluster.list(Kind::Pod)) {
                if (other->controllerUid != change.after->controllerUid)
                    cluster.problems.append("Pods of two versions exist");
            }
        };
        const auto web =
            workload(Kind::Deployment, "web", "{'replicas':3,'strategy':{'type':'Recreate'}}");
        rollRepeatedly(cluster, cluster.create(web)->key);
        QCOMPARE(cluster.problems.join("; "), "");
        QCOMPARE(cluster.countPods("web", servesFinalImage), 3);
    }

    void daemonSetKeepsItsBounds_data() { addSeeds(18); }
    void daemonSetKeepsItsBounds()
    {
        QFETCH(int, seed);
        Cluster cluster(seed, 5);
        const int surge = seed % 3, unavailable = surge > 0 ? 0 : 1 + seed % 2;
        QJsonObject agent = workload(Kind::DaemonSet, "agent");
        setAt(agent, "spec.updateStrategy.rollingUpdate.maxSurge", surge);
        setAt(agent, "spec.updateStrategy.rollingUpdate.maxUnavailable", unavailable);
        const Key key = cluster.create(agent)->key;
        cluster.run(5000);
        watchBounds(cluster, "agent", 5 - unavailable, 5 + surge);
        rollRepeatedly(cluster, key);
        QCOMPARE(cluster.problems.join("; "), "");
        QCOMPARE(cluster.countPods("agent", servesFinalImage), 5);
        QCOMPARE(integerAt(cluster.get(key), "status.updatedNumberScheduled"), 5);
    }

    void statefulSetUpdatesOnePodAtATimeAndKeepsItsVolumes_data() { addSeeds(6); }
    void statefulSetUpdatesOnePodAtATimeAndKeepsItsVolumes()
    {
        QFETCH(int, seed);
        Cluster cluster(seed);
        cluster.faults = kFaults;
        cluster.create(json(
            "{'kind':'StorageClass','metadata':{'name':'local'},'provisioner':'local.quarterdeck',"
            "'volumeBindingMode':'WaitForFirstConsumer'}"));
        const QByteArray spec =
            "{'replicas':3,'revisionHistoryLimit':1,'persistentVolumeClaimRetentionPolicy':"
            "{'whenScaled':'Delete'},'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{"
            "'storageClassName':'local','accessModes':['ReadWriteOnce'],"
            "'resources':{'requests':{'storage':'1Gi'}}}}]}";
        const Key key = cluster.create(workload(kinds::kStatefulSet, "db", spec))->key;
        cluster.changeLeader(3000);
        cluster.run(30'000);
        const auto volumes = cluster.list(kinds::kVolume);
        QCOMPARE(std::ssize(volumes), 3);
        watchBounds(cluster, "db", 2, 3);
        for (const char *image : {"v2", "v3", "v1", "final"}) {
            cluster.setImage(key, image);
            cluster.run(qint64(cluster.random.below(3000)));
            cluster.changeLeader();
        }
        settle(cluster);
        QCOMPARE(cluster.countPods("db", servesFinalImage), 3);
        QVERIFY(cluster.list(kinds::kVolume) == volumes);
        QCOMPARE(std::ssize(cluster.list(kinds::kControllerRevision)), 2);

        cluster.faults = kFaults;
        cluster.patch(key, "{'spec':{'replicas':2}}");
        cluster.run(2000);
        settle(cluster);
        for (const ObjectPtr &volume : cluster.list(kinds::kVolume))
            QCOMPARE(kinds::isReclaimable(*volume), kinds::claimKeyOf(*volume).name == "data-db-2");
        QCOMPARE(cluster.problems.join("; "), "");
    }

    void cronJobStartsEachRunOnce_data() { addSeeds(6); }
    void cronJobStartsEachRunOnce()
    {
        QFETCH(int, seed);
        const QString policy = QStringList{"Allow", "Forbid", "Replace"}[seed % 3];
        Cluster cluster(seed);
        cluster.faults = kFaults;
        QJsonObject cron =
            json("{'kind':'CronJob','metadata':{'name':'tick'},'spec':{'schedule':'* * * * *'}}");
        setAt(cron, "spec.concurrencyPolicy", policy);
        setAt(cron, "spec.jobTemplate.spec", valueAt(workload(Kind::Job, "tick"), "spec"));
        int started = 0;
        cluster.onChange = [&](const Change &change, bool) {
            started += change.kind() == Kind::Job && !change.before;
        };
        cluster.create(cron);
        for (int i = 0; i < 5; ++i) {
            cluster.changeLeader(20'000);
            cluster.run(55'000);
        }
        QCOMPARE(cluster.problems.join("; "), "");
        QCOMPARE(started, policy == "Forbid" ? 1 : 4);
        QCOMPARE(std::ssize(cluster.list(Kind::Job)), policy == "Allow" ? 4 : 1);
    }

    void jobCountsEachPodOnce_data() { addSeeds(10); }
    void jobCountsEachPodOnce()
    {
        QFETCH(int, seed);
        Cluster cluster(seed);
        cluster.faults = kFaults;
        QJsonObject job =
            workload(Kind::Job, "job", "{'completions':6,'parallelism':3,'backoffLimit':1000}");
        if (seed % 2 == 0)
            setAt(job, "spec.completionMode", "Indexed");
        const Key key = cluster.create(job)->key;
        int failed = 0;
        QSet<QString> succeeded; // pod names, or completion indexes
        cluster.onChange = [&](const Change &change, bool) {
            if (change.kind() != Kind::Pod || !change.before || !isActive(change.before) ||
                arrayAt(change.before->json, "metadata.finalizers").isEmpty() ||
                isActive(change.after))
                return;
            if (stringAt(change.after->json, "status.phase") != "Succeeded")
                ++failed;
            else
                succeeded << change.after->labels.value(
                    "batch.kubernetes.io/job-completion-index", change.after->key.name);
        };
        for (int step = 0; step < 400 && !isConditionTrue(cluster.get(key), "Complete"); ++step) {
            if (step < 30)
                disrupt(cluster, step);
            else
                cluster.run(10'000);
            const ObjectPtr pod = randomPod(cluster);
            if (pod && isActive(pod))
                cluster.finishPod(pod, true);
            if (pod && (step >= 30 || step % 2 == 0))
                cluster.remove(pod->key);
        }
        settle(cluster);
        QCOMPARE(cluster.problems.join("; "), "");
        QVERIFY(isConditionTrue(cluster.get(key), "Complete"));
        QVERIFY(succeeded.size() >= 6);
        QCOMPARE(integerAt(cluster.get(key), "status.succeeded"), succeeded.size());
        QCOMPARE(integerAt(cluster.get(key), "status.failed"), failed);
        for (const ObjectPtr &pod : cluster.list(Kind::Pod))
            QVERIFY(
                isPodTerminal(pod->json) && arrayAt(pod->json, "metadata.finalizers").isEmpty());
    }

    void convergesAndLeavesNoOrphans_data() { addSeeds(8); }
    void convergesAndLeavesNoOrphans()
    {
        QFETCH(int, seed);
        Cluster cluster(seed);
        cluster.faults = kFaults;
        const std::array keys{
            cluster.create(workload(Kind::Deployment, "web"))->key,
            cluster.create(workload(Kind::ReplicationController, "rc", "{'replicas':2}"))->key,
            cluster.create(workload(Kind::DaemonSet, "agent"))->key,
            cluster.create(workload(Kind::Job, "job", "{'backoffLimit':1000}"))->key,
            cluster
                .create(json("{'kind':'Service','metadata':{'name':'web'},"
                             "'spec':{'selector':{'app':'web'},'ports':[{'port':80}]}}"))
                ->key};
        for (int step = 0; step < 24; ++step) {
            if (step % 4 == 0)
                cluster.patch(keys[0], "{'spec':{'replicas':" + randomNumber(cluster, 0, 6) + "}}");
            if (step % 7 == 0)
                cluster.setImage(keys[0], step == 21 ? "final" : randomNumber(cluster, 1, 3));
            disrupt(cluster, step);
        }
        cluster.run(kSettleMs * 6); // longer than a Job's back-off
        settle(cluster);
        const qint64 replicas = integerAt(cluster.get(keys[0]), "spec.replicas");
        QCOMPARE(cluster.countPods("web"), replicas);
        QCOMPARE(cluster.countPods("web", servesFinalImage), replicas);
        QCOMPARE(integerAt(cluster.get(keys[0]), "status.availableReplicas"), replicas);
        QCOMPARE(cluster.countPods("rc"), 2);
        QCOMPARE(cluster.countPods("agent"), 3);
        QCOMPARE(cluster.countPods("job"), 1);
        QStringList serving;
        for (const ObjectPtr &pod : cluster.list(Kind::Pod, "web")) {
            if (isServing(pod))
                serving.append(pod->key.name);
        }
        QCOMPARE(cluster.inSlices("web"), serving);
        QCOMPARE(cluster.inEndpoints("web"), serving);

        cluster.faults = kFaults;
        for (int step = 0; step < std::ssize(keys); ++step) {
            cluster.remove(
                keys[step], (seed + step) % 2 ? Propagation::Background : Propagation::Foreground);
            disrupt(cluster, 100 + step);
        }
        settle(cluster);
        QCOMPARE(cluster.problems.join("; "), "");
        for (const Resource &resource : resources()) {
            if (resource.has(Resource::Namespaced) && resource.kind != Kind::ServiceAccount)
                QVERIFY2(cluster.list(resource.kind).empty(), qPrintable(resource.plural));
        }
    }
};

QD_TEST_MAIN(TestKubeControllerFaults)
#include "tst_kube_controller_faults.moc"
