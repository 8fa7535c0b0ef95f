// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/docker_view.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/deployment/runner.h"
#include "shared/protocol/planning/docker_access.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::deploy;

namespace {

QJsonObject edited(QJsonObject object, const char *path, const QJsonValue &value)
{
    kube::setAt(object, path, value);
    return object;
}

QJsonObject ownedBy(QJsonObject object, const QString &application)
{
    kube::setEntry(object, "metadata.annotations", kOwnerAnnotation, application);
    return object;
}

QJsonObject shopObject(const QString &kind, const QString &name)
{
    return ownedBy(edited(referenceTo(kind, "shop", name), "metadata.uid", name), "shop/web");
}

QJsonObject boundClaim(const QString &name)
{
    return edited(shopObject("PersistentVolumeClaim", name), "spec.volumeName", name);
}

/// It has the claim of databaseSet().
QJsonObject podWithData(const QString &app)
{
    const QJsonArray volumes{edited({}, "persistentVolumeClaim.claimName", "data-db-0")};
    return edited(
        edited(shopObject("Pod", app), "spec.volumes", volumes), "metadata.labels.app", app);
}

QJsonObject databaseSet(const QString &whenScaled = "Retain")
{
    QJsonObject set = shopObject("StatefulSet", "db");
    kube::setAt(set, "spec.replicas", 1);
    kube::setAt(set, "spec.selector.matchLabels.app", "db");
    kube::setAt(set, "spec.template.metadata.labels.app", "db");
    kube::setAt(set, "spec.volumeClaimTemplates", QJsonArray{edited({}, "metadata.name", "data")});
    kube::setAt(set, "spec.persistentVolumeClaimRetentionPolicy.whenScaled", whenScaled);
    return set;
}

/// Serves the objects of one namespace. It records writes, and applies none.
class RecordingTarget final : public Target {
public:
    using Target::noteChange;
    using Target::Target;

    void put(const QJsonObject &object) { objects.insert(nameOf(object), object); }

    QMap<QString, QJsonObject> objects; ///< by nameOf()
    QStringList writes;

private:
    Task<QJsonObject> send(Request request) override
    {
        QString name = request.path.section("/shop/", 1);
        for (const QString kind : {"PersistentVolumeClaim", "Pod", "Secret"})
            name.replace(kind.toLower() + u's', kind);
        if (request.method != "GET")
            writes += QString::fromLatin1(request.method) + u' ' + name;
        if (name.contains(u'/'))
            co_return objects.value(name);
        co_return name.isEmpty() ? discovery() : listOf(name);
    }
    Task<> checkData(DataPoint) override { co_return {}; }
    Task<DataCopy> restore(DataPoint data, QString) override
    {
        writes += "restore " + data.claims.join(u',') + " from " + data.id;
        if (data.id == u"slow")
            co_return fail(Error{code::unreachable, "It waits"}.with("running", {}));
        co_return DataCopy();
    }
    Task<QByteArray> readLog(QJsonObject, QString, bool) override { co_return QByteArray(); }
    Task<ImagePins> pull(ImageNeed) override { co_return ImagePins(); }

    static QJsonObject discovery()
    {
        QJsonArray resources;
        for (const char *kind : {"PersistentVolumeClaim", "Pod", "Secret", "StatefulSet"})
            resources += QJsonObject{{"kind", kind}, {"name", kind}, {"namespaced", true}};
        return {{"resources", resources}};
    }
    QJsonObject listOf(const QString &kind) const
    {
        QJsonArray items;
        for (const QJsonObject &object : objects) {
            if (kube::stringAt(object, "kind") == kind)
                items += object;
        }
        return {{"items", items}};
    }
};

} // namespace

/// The rules by which a deployment protects data. Each test begins with an update of a database.
class TestDeploymentRules : public QObject {
    Q_OBJECT

    template <class T>
    static Result<T> outcomeOf(Task<T> task)
    {
        std::optional<Result<T>> outcome;
        QObject owner;
        std::move(task).spawn(&owner, [&](const Result<T> &done) { outcome = done; });
        if (!QTest::qWaitFor([&] { return outcome.has_value(); }, 30'000))
            qFatal("A step has not ended");
        return *outcome;
    }

    /// Empty if the claims can be backed up and restored.
    QString refusal()
    {
        const auto found = outcomeOf(findClaims(&m_target, m_order, &m_run));
        return found ? QString() : found.error().text();
    }

    void skipTo(Step::Kind kind)
    {
        const QList<Step> steps = stepsOf(m_order, m_run);
        m_run.next = int(std::ranges::find(steps, kind, &Step::kind) - steps.begin());
        QVERIFY(m_run.next < steps.size());
    }
    void failAt(Step::Kind kind)
    {
        skipTo(kind);
        conclude(m_order, m_run, fail(kUnhealthy, "it has failed"), m_target.nowMs());
    }
    Step::Kind nextStep() const { return stepsOf(m_order, m_run).at(m_run.next).kind; }

    /// The writes of one attempt at the next step.
    QString attempt()
    {
        m_run = outcomeOf(deploy::advance(&m_target, m_order, m_run, false)).value();
        return std::exchange(m_target.writes, {}).join("; ");
    }

    SystemClock m_clock;
    RecordingTarget m_target{"shop", m_clock};
    Order m_order;
    Execution m_run;

private Q_SLOTS:
    void aChangeBeforeOrDuringAWaitEndsIt()
    {
        const SystemClock clock;
        RecordingTarget target("shop", clock);
        QObject owner;
        const auto wait = [&] {
            return target.awaitChange(std::chrono::hours(1)).spawn(&owner, ignore);
        };
        target.noteChange();
        const TaskHandle first = wait();
        QTRY_VERIFY(!first.isRunning());
        const TaskHandle second = wait();
        QCoreApplication::processEvents();
        QVERIFY(second.isRunning());
        target.noteChange();
        QTRY_VERIFY(!second.isRunning());
    }

    void init()
    {
        const QJsonObject set = databaseSet();
        m_order = {
            {{"shop", "web", "manifests", {set}}, {{Change::Update, set, set}}, {}, 1},
            {.backsUp = true, .restoresData = true}};
        m_run = Execution::begin(m_order, "id", m_target.nowMs());
        m_run.deployment.backup = "before";
        m_run.claims = QStringList{"data-db-0"};
        m_target.objects.clear();
        for (const QJsonObject &object :
             {set, boundClaim("data-db-0"), podWithData("db"),
              encodeRevision(m_order.plan.application, 1)})
            m_target.put(object);
    }

    void neitherRevisionMayLoseItsClaimsWhenItStops()
    {
        QCOMPARE(refusal(), "");
        m_order.plan.changes = {{Change::Update, databaseSet(), databaseSet("Delete")}};
        QVERIFY(refusal().contains("would delete its volumes"));
        m_order.plan.changes = {{Change::Update, databaseSet("Delete"), databaseSet()}};
        QVERIFY(refusal().contains("would delete its volumes"));
    }

    void aPodThatItCannotStopPreventsARestore()
    {
        m_target.put(podWithData("reader"));
        QVERIFY(refusal().contains("while Pod/reader runs"));
    }

    void onlyItsOwnClaimsAreRestored()
    {
        m_target.put(boundClaim("unrelated"));
        m_target.put(ownedBy(boundClaim("data-db-1"), "shop/other"));
        QCOMPARE(refusal(), "");
        QCOMPARE(m_run.claims, QStringList{"data-db-0"});
    }

    void aListThatMayLackClaimsIsRefused()
    {
        for (int i = 1; i < kMaxListed; ++i)
            m_target.put(boundClaim(QString::number(i)));
        QVERIFY(refusal().contains("too many claims"));
    }

    void aRestoreWaitsForTheLastWriter()
    {
        failAt(Step::Verify);
        QCOMPARE(attempt(), "PATCH StatefulSet/db");
        QCOMPARE(nextStep(), Step::Stop);
        m_target.objects.remove("Pod/db");
        attempt();
        QCOMPARE(attempt(), "restore data-db-0 from before");
    }

    void aWriterThatStaysCancelsTheRestore()
    {
        failAt(Step::Verify);
        m_run.deadlineMs = 0;
        attempt();
        QCOMPARE(nextStep(), Step::Revert);
        QVERIFY(m_run.deployment.cause.contains("while Pod/db runs"));
    }

    void aRollbackRestoresOnlyOnRequest()
    {
        m_order.options.restoresData = false;
        failAt(Step::Verify);
        QCOMPARE(nextStep(), Step::Revert);
    }

    void aRollbackKeepsDataThatNoNewPodHasUsed()
    {
        m_order.plan.changes.first().after = databaseSet();
        failAt(Step::Verify);
        QCOMPARE(nextStep(), Step::Revert);
    }

    void aFailedBackupChangesNothing()
    {
        failAt(Step::BackUp);
        QCOMPARE(m_run.deployment.phase, phase::kRefused);
    }

    void anAbortLetsARestoreFinish()
    {
        m_order.options.restoreFrom = "earlier";
        skipTo(Step::Restore);
        m_run.abortedBy = "maria";
        QCOMPARE(attempt(), "restore data-db-0 from earlier");
    }

    void aRestoreThatStillRunsIsNeverGivenUp()
    {
        m_order.options.restoreFrom = "slow";
        skipTo(Step::Restore);
        m_run.wait.erringSinceMs = m_target.nowMs() - 3'700'000;
        QCOMPARE(attempt(), "restore data-db-0 from slow");
        QVERIFY(m_run.deployment.isRunning() && !m_run.isRollingBack());
        QCOMPARE(nextStep(), Step::Restore);
    }

    void anUnattendedDeploymentReturnsNoHostToTheIngress()
    {
        namespace view = kube::dockerview;
        const auto routeThat = [](const char *value) {
            QJsonObject ingress = shopObject("Ingress", "web");
            kube::setEntry(ingress, "metadata.labels", view::kRouteLabel, value);
            return ingress;
        };
        const auto staysWithheld = [&](const QString &note) {
            QJsonObject manifest = routeThat(view::kYields);
            keepWithheld(manifest, routeThat(view::kWithheld), {.note = note});
            return view::isWithheld(manifest);
        };
        QVERIFY(staysWithheld("Update"));
        QVERIFY(staysWithheld("Commit 0123456789ab"));
        QVERIFY(!staysWithheld("Rollback to 1"));
    }

    void aLaterRevisionKeepsItsData()
    {
        failAt(Step::Verify);
        skipTo(Step::Restore);
        m_target.put(encodeRevision(m_order.plan.application, 2));
        QCOMPARE(attempt(), "");
        QCOMPARE(m_run.deployment.phase, phase::kFailed);
    }

    void aRemovedApplicationKeepsItsData()
    {
        failAt(Step::Verify);
        skipTo(Step::Restore);
        m_target.objects.remove(nameOf(encodeRevision(m_order.plan.application, 1)));
        QCOMPARE(attempt(), "");
        QCOMPARE(m_run.deployment.phase, phase::kFailed);
    }

    void aRollbackDeletesOnlyItsOwnObjectsAndNoClaim()
    {
        const QJsonObject secret = shopObject("Secret", "login");
        m_order.plan.changes = {
            {Change::Create, secret}, {Change::Create, boundClaim("data-db-0")}};
        failAt(Step::Verify);
        m_target.put(secret);
        QCOMPARE(attempt(), "DELETE Secret/login");
        QCOMPARE(nextStep(), Step::Verify);
        skipTo(Step::Discard);
        m_target.put(ownedBy(secret, "shop/other"));
        QCOMPARE(attempt(), "");
    }

    void aRollbackDoesNotRepeatAMigration()
    {
        const QJsonObject pod = edited(podWithData("migrate"), "status.phase", "Succeeded");
        m_order.plan.changes = {{Change::Delete, pod, pod}};
        failAt(Step::Verify);
        skipTo(Step::Revert);
        QCOMPARE(attempt(), "");
    }
};

QD_TEST_MAIN(TestDeploymentRules)
#include "tst_deployment_rules.moc"
