// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/proof.h"
#include "tests/unit/kube/controllers/model_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::simulation;

namespace {

struct PolicyJob {
    Cluster cluster;
    Key key;
    std::map<int, int> runs; ///< by index

    explicit PolicyJob(const QByteArray &fields, quint64 seed = 1)
        : cluster(seed)
        , key(cluster
                  .create(workload(
                      Kind::Job, "job",
                      "{'completionMode':'Indexed','completions':3,'parallelism':3," + fields +
                          '}'))
                  ->key)
    {
    }
    /// Each index exits with its codes in turn, and then keeps running.
    void play(const QList<QList<int>> &exitCodes, bool deletesFailedPods = false)
    {
        for (int round = 0; round < 60; ++round) {
            cluster.run(5000);
            for (const ObjectPtr &pod : cluster.list(Kind::Pod)) {
                const int index = pod->labels["batch.kubernetes.io/job-completion-index"].toInt();
                if (!isServing(pod) || runs[index] == exitCodes[index].size())
                    continue;
                const int exitCode = exitCodes[index][runs[index]++];
                finish(pod, exitCode);
                if (deletesFailedPods && exitCode != 0)
                    cluster.remove(pod->key);
            }
            if (deletesFailedPods) {
                cluster.run(qint64(cluster.random.below(30)));
                cluster.changeLeader();
            }
        }
    }
    void finish(const ObjectPtr &pod, int exitCode)
    {
        cluster.edit(pod->key, [&](QJsonObject &object) {
            QJsonObject container{{"name", "main"}};
            setAt(container, "state.terminated.exitCode", exitCode);
            setAt(container, "state.terminated.finishedAt", formatTime(cluster.wallUs() / 1000));
            setAt(object, "status.containerStatuses", QJsonArray{container});
            setAt(object, "status.phase", exitCode == 0 ? "Succeeded" : "Failed");
        });
    }
    QString outcome() const
    {
        const QJsonObject job = cluster.get(key);
        const QJsonObject end =
            findCondition(job, isConditionTrue(job, "Failed") ? "Failed" : "Complete");
        return QStringLiteral("%1 completed=%2 failed=%3 failures=%4")
            .arg(
                stringAt(end, "reason"), stringAt(job, "status.completedIndexes"),
                stringAt(job, "status.failedIndexes"))
            .arg(integerAt(job, "status.failed"));
    }
};

QString outcomeOf(const QByteArray &fields, const QList<QList<int>> &exitCodes)
{
    PolicyJob job(fields);
    job.play(exitCodes);
    return job.outcome() + job.cluster.problems.join(u'\n');
}

QByteArray onExitCode42(const QByteArray &action, const QByteArray &op = "In")
{
    return "'podFailurePolicy':{'rules':[{'action':'" + action + "','onExitCodes':{'operator':'" +
           op + "','values':[42]}}]}";
}

} // namespace

class TestKubeJobPolicies : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void failurePolicy()
    {
        QCOMPARE(
            outcomeOf(onExitCode42("FailJob"), {{0}, {1, 42}, {0}}),
            "PodFailurePolicy completed=0,2 failed= failures=2");
        QCOMPARE(
            outcomeOf(onExitCode42("FailJob", "NotIn"), {{0}, {42, 0}, {0}}),
            "CompletionsReached completed=0-2 failed= failures=1");
        QCOMPARE(
            outcomeOf(onExitCode42("Ignore") + ",'backoffLimit':0", {{0}, {42, 42, 0}, {0}}),
            "CompletionsReached completed=0-2 failed= failures=0");
        QCOMPARE(
            outcomeOf(onExitCode42("FailIndex") + ",'backoffLimitPerIndex':5", {{42}, {1, 0}, {0}}),
            "FailedIndexes completed=1,2 failed=0 failures=2");
    }

    void successPolicy()
    {
        const auto rule = [](const QByteArray &fields) -> QByteArray {
            return "'successPolicy':{'rules':[{" + fields + "}]}";
        };
        QCOMPARE(
            outcomeOf(rule("'succeededCount':1"), {{}, {0}, {}}),
            "SuccessPolicy completed=1 failed= failures=0");
        QCOMPARE(
            outcomeOf(rule("'succeededIndexes':'0,2'"), {{0}, {0}, {}}),
            " completed=0,1 failed= failures=0");
        QCOMPARE(
            outcomeOf(rule("'succeededIndexes':'0,2','succeededCount':1"), {{1, 0}, {0}, {}}),
            "SuccessPolicy completed=0,1 failed= failures=1");
    }

    void tooManyFailedIndexesEndTheJob()
    {
        QCOMPARE(
            outcomeOf("'backoffLimitPerIndex':0,'maxFailedIndexes':0", {{1}, {0}, {}}),
            "MaxFailedIndexesExceeded completed=1 failed=0 failures=2");
    }

    void eachIndexBacksOffAlone()
    {
        PolicyJob job("'backoffLimitPerIndex':3");
        job.cluster.run(5000);
        const auto pods = job.cluster.list(Kind::Pod);
        for (const int index : {0, 1}) {
            job.finish(pods[index], 1);
            job.cluster.run(6000);
            QCOMPARE(job.cluster.countPods("job"), 2);
        }
    }

    void countsSurviveFaultsAndDeletedPods()
    {
        for (quint64 seed = 1; seed <= 10; ++seed) {
            PolicyJob job(onExitCode42("Ignore") + ",'backoffLimitPerIndex':2", seed);
            job.cluster.faults = {.failedWrites = 15, .lostResponses = 15, .maxLagMs = 20};
            job.play({{1, 1, 1, 0}, {1, 42, 1, 42, 0}, {0}}, true);
            QCOMPARE(job.outcome(), "FailedIndexes completed=1,2 failed=0 failures=5");
            QCOMPARE(job.cluster.list(Kind::Pod).size(), 2U);
        }
    }
};

QD_TEST_MAIN(TestKubeJobPolicies)
#include "tst_kube_job_policies.moc"
