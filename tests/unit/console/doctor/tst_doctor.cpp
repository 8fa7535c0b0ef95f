// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/doctor/bundle.h"
#include "console/client/doctor/examine.h"
#include "console/client/session/refusal.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/health.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::doctor;

namespace {

/// A cluster of three voters and some workers in which every probe succeeds.
class ModelCluster : public session::Client {
public:
    struct Agent {
        std::optional<Error> error;
        qint64 skewUs = 0;
        api::NodeInspection inspection;
        int largestPacket = 1450;
    };

    explicit ModelCluster(int count)
    {
        for (int i = 1; i <= count; ++i) {
            Node &node = nodes.emplace_back();
            node.id = node.name = QStringLiteral("n%1").arg(i);
            node.state = Node::State::Ready;
            node.worker = i > 3;
            agents[node.id].inspection = {
                {{"control", node.id, 7443}},
                {"/state", qint64(50) << 30, qint64(100) << 30, -1, 1, {}},
                {"pod-" + node.id, {}, {}, "10.244.0.2", 7, 1450, true},
                "10.100.0.1",
                "10.100.0.10"};
        }
    }

    Report examine(const Scope &scope = {})
    {
        std::optional<Result<Report>> report;
        QObject owner;
        examineCluster(*this, scope).spawn(&owner, [&](const auto &done) { report = done; });
        (void)test::waitFor([&] { return report.has_value(); });
        return report.value_or(Report()).value_or(Report());
    }

    State state() const override { return State::Connected; }
    QCborMap welcome() const override { return {}; }
    QFuture<Result<QCborMap>> call(
        const QString &method, const QCborMap &params, const session::CallOptions &options) override
    {
        return session::finishedCall(respond(method, params, options.node));
    }
    std::unique_ptr<session::Subscription> subscribe(const QString &, const QCborMap &) override
    {
        return nullptr;
    }
    std::unique_ptr<session::ByteStream>
    open(const QString &, const QCborMap &, const session::CallOptions &) override
    {
        return nullptr;
    }

    QList<Node> nodes;
    QHash<QString, Agent> agents;
    Result<api::HealthReport> health;
    QSet<QString> openPods;
    qsizetype maxOpenPods = 0;
    qsizetype maxTargets = 0;
    int calls = 0;

private:
    Result<QCborMap> respond(const QString &method, const QCborMap &params, const QString &node)
    {
        ++calls;
        if (method == u"node.list")
            return api::toMap(api::Listing<Node>{1, nodes});
        if (method == u"cluster.health")
            return health.map([](const api::HealthReport &report) { return api::toMap(report); });
        const Agent &agent = agents[node];
        if (agent.error)
            return fail(*agent.error);
        if (method == u"doctor.clock")
            return api::toMap(
                api::ClockReading{QDateTime::currentMSecsSinceEpoch() * 1000 + agent.skewUs});
        if (method == u"doctor.open") {
            openPods.insert(agent.inspection.pod.id);
            maxOpenPods = std::max(maxOpenPods, openPods.size());
            return api::toMap(agent.inspection);
        }
        if (method == u"doctor.close") {
            openPods.remove(params.value(QLatin1String("id")).toString());
            return QCborMap();
        }
        const qsizetype targets = params.value(QLatin1String("targets")).toArray().size();
        maxTargets = std::max(maxTargets, targets);
        return api::toMap(api::Items<api::ProbeOutcome>{
            QList<api::ProbeOutcome>(targets, {{}, agent.largestPacket})});
    }
};

/// "ID=STATUS" of each check that did not pass.
QString notPassed(const Report &report)
{
    QStringList words;
    for (const CheckResult &check : report.checks()) {
        if (check.status != Status::Passed)
            words.append(check.id + u'=' + statusName(check.status));
    }
    return words.join(u' ');
}

QString firstFinding(const Report &report, Check check)
{
    const Finding finding = report.checks().at(qsizetype(check)).findings.value(0);
    return finding.node + ": " + finding.message;
}

const Error kRefusal{code::limit, "Too many calls", {}, {}};

} // namespace

class TestDoctor : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aThousandNodesAreSampledOrExaminedInGroups()
    {
        ModelCluster cluster(1'000);
        cluster.nodes[700].state = Node::State::Lost;
        const Report sample = cluster.examine();
        QCOMPARE(notPassed(sample), "");
        QCOMPARE(sample.clusterNodes, 1'000);
        QCOMPARE(sample.checkedNodes.size(), kMaxGroupNodes);
        for (const int index : {0, 1, 2, 700})
            QVERIFY(sample.checkedNodes.contains(cluster.nodes[index]));
        QVERIFY(cluster.calls <= 6 * kMaxGroupNodes + 2);

        QCOMPARE(cluster.examine({.isAll = true}).checkedNodes.size(), 1'000);
        QCOMPARE(cluster.maxOpenPods, kMaxGroupNodes);
        QVERIFY(cluster.openPods.isEmpty());
        QCOMPARE(cluster.examine({.nodes = {"n9", "n9", "n1"}}).checkedNodes.size(), 4);
    }

    void theLargestGroupStaysWithinTheAgentsLimit()
    {
        ModelCluster cluster(100);
        for (Node &node : cluster.nodes) { // as on an external etcd, where no node need be a worker
            node.worker = false;
            auto &listeners = cluster.agents[node.id].inspection.listeners;
            listeners = {listeners[0], {"raft", "a", 1}, {"kubernetes", "a", 2}};
        }
        QCOMPARE(notPassed(cluster.examine()), "");
        QVERIFY(cluster.maxTargets > 100 && cluster.maxTargets <= api::kMaxProbeTargets);
    }

    void aRefusedCertificateIsNoLackOfRights()
    {
        ModelCluster cluster(2);
        cluster.health = fail(code::denied, "The certificate is not valid yet");
        QVERIFY(firstFinding(cluster.examine(), Check::Health).contains("not valid yet"));
    }

    void whatCouldNotRunIsUnknown()
    {
        const QString others = " ports=unknown clocks=unknown disks=unknown pod-network=unknown "
                               "mtu=unknown services=unknown dns=unknown";
        ModelCluster cluster(4);
        cluster.agents["n4"].error = kRefusal;
        cluster.health = fail(kRefusal);
        const Report refused = cluster.examine();
        QCOMPARE(notPassed(refused), "agents=unknown" + others + " health=unknown");
        QCOMPARE(firstFinding(refused, Check::Dns), "n4: Not checked: Too many calls");
        QVERIFY(refused.status() == Status::Unknown);

        cluster.agents["n4"].error = Error{code::nodeUnreachable, "Cannot reach n4", {}, {}};
        cluster.health = api::HealthReport();
        QCOMPARE(notPassed(cluster.examine()), "agents=failed" + others);
    }

    void theClockThatDiffersFromTheMedianFails()
    {
        ModelCluster cluster(3);
        for (ModelCluster::Agent &agent : cluster.agents)
            agent.skewUs = 3'600'000'000; // the client's clock does not matter
        QCOMPARE(notPassed(cluster.examine()), "");
        cluster.agents["n1"].skewUs -= 90'000'000;
        const Report report = cluster.examine();
        QCOMPARE(notPassed(report), "clocks=failed");
        QCOMPARE(report.checks().at(qsizetype(Check::Clocks)).findings.size(), 1);
        QVERIFY(firstFinding(report, Check::Clocks)
                    .contains(QRegularExpression(R"(^n1: The clock is (89|90)\.\d s behind n)")));
    }

    void disksFailOrWarn()
    {
        constexpr qint64 kGiB = 1 << 30;
        const QList<std::pair<api::DiskProbe, QString>> cases{
            {{"/s", kGiB / 8, kGiB, -1, 1, {}}, "disks=failed"},
            {{"/s", kGiB, kGiB, 10, 1, {}}, "disks=failed"},
            {{"/s", kGiB, kGiB, -1, 1, "Read-only file system"}, "disks=failed"},
            {{"/s", kGiB, 20 * kGiB, -1, 1, {}}, "disks=warning"},
            {{"/s", kGiB, kGiB, -1, 2'000, {}}, "disks=warning"},
            {{"/s", 50 * kGiB, 1'000 * kGiB, -1, 1, {}}, ""}};
        ModelCluster cluster(3);
        for (const auto &[disk, expected] : cases) {
            cluster.agents["n2"].inspection.disk = disk;
            QCOMPARE(notPassed(cluster.examine()), expected);
        }
    }

    void podsWithoutAnOverlayFailUnlessTheNodeIsAlone()
    {
        ModelCluster cluster(2);
        cluster.agents["n1"].inspection.pod.hasOverlay = false;
        QCOMPARE(notPassed(cluster.examine()), "pod-network=failed mtu=unknown");
        cluster.nodes.removeLast();
        QCOMPARE(notPassed(cluster.examine()), "ports=skipped clocks=skipped mtu=skipped");
        cluster.agents["n1"].inspection.pod = {.error = "The CNI plugin bridge is missing"};
        QCOMPARE(
            notPassed(cluster.examine()), "ports=skipped clocks=skipped pod-network=failed "
                                          "mtu=unknown services=unknown dns=unknown");
    }

    void theHealthModelsProblemsKeepTheirSeverityAndRemedy()
    {
        using enum HealthProblem::Severity;
        ModelCluster cluster(3);
        HealthProblem problem;
        problem.summary = "web has stalled";
        problem.cause = "0 of 2 pods are ready";
        problem.remedy = "Read its log.";
        for (const auto &[severity, expected] :
             {std::pair(Warning, "warning"), {Unknown, "unknown"}, {Error, "failed"}}) {
            problem.severity = severity;
            cluster.health = api::HealthReport{{}, {problem}, {}};
            const QJsonObject json = cluster.examine().toJson();
            QCOMPARE(json[u"status"].toString(), expected);
            const QJsonValue finding = json[u"checks"][int(Check::Health)][u"findings"][0];
            QCOMPARE(finding[u"message"].toString(), "web has stalled: 0 of 2 pods are ready");
            QCOMPARE(finding[u"fix"].toString(), problem.remedy);
        }
    }

    void secretsAreRemovedFromText()
    {
        const QString secret = "0123456789abcdef0123456789abcdef";
        for (const char *form :
             {"join qd1.%1.ffff@10.0.0.1", "https://me:%1@registry/v2", "pull me:%1@host/app",
              "Authorization: Bearer %1", "GET /x?token=%1&a=b", "{\"password\": \"%1\"}",
              "eyJhbGciOiJI.%1.x",
              "-----BEGIN EC PRIVATE KEY-----\n%1\n-----END EC PRIVATE KEY-----",
              "cut off -----BEGIN PRIVATE KEY-----\\n%1"}) {
            const QString cleaned = withoutSecrets(QString(form).arg(secret));
            QVERIFY2(!cleaned.contains(secret) && cleaned.contains("[redacted]"), form);
        }
        const QString harmless =
            "admin anna@desk pulled db:1@sha256:" + secret + " from 10.0.0.1:80";
        QCOMPARE(withoutSecrets(harmless), harmless);
    }
};

QD_TEST_MAIN(TestDoctor)
#include "tst_doctor.moc"
