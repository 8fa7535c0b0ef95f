// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/json.h"
#include "shared/protocol/upgrade/check.h"
#include "shared/protocol/upgrade/migration.h"
#include "tests/support/proof.h"

using namespace qd::upgrade;
using qd::kube::annotationOf;

namespace {

QJsonObject
objectOf(const QString &kind, const QString &name, QString fields, QString metadata = {})
{
    const QString text = QString("{'kind': '%1', 'metadata': {'name': '%2', 'uid': '%2' %3}, %4}")
                             .arg(kind, name, metadata, fields);
    return qd::kube::parseJsonObject(text.toUtf8().replace('\'', '"')).value();
}

QJsonObject systemWith(const QString &annotations)
{
    return objectOf(
        "Namespace", "kube-system", "'spec': {}", ", 'annotations': {" + annotations + '}');
}

QStringList idsOf(const Facts &facts)
{
    QStringList ids;
    for (const Finding &finding : check(facts))
        ids += finding.id();
    return ids;
}

const QString kLimited =
    "'spec': {'containers': [{'resources': {'limits': {'ephemeral-storage': '1Mi'}}}]}";
const QString kBalancer =
    "'spec': {'type': 'LoadBalancer', 'ports': [{'port': 80, 'nodePort': 30001}]}";

} // namespace

class TestUpgrade : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theRecordKeepsWhatTheClusterLacked()
    {
        QJsonObject system = systemWith("'quarterdeck/preemption': 'on', 'other': 'kept'");
        History history = historyOf(system);
        QVERIFY(history.awaits(Rule::DiskLimits) && !history.lacked(Rule::Preemption));

        history.migratedAtMs = 1'000'000;
        recordMigration(system, history);
        const History stored = historyOf(system);
        QCOMPARE(stored.migratedAtMs, history.migratedAtMs);
        QVERIFY(stored.lackedRules == history.lackedRules && !stored.awaits(Rule::DiskLimits));
        QCOMPARE(
            qd::kube::objectAt(system, "metadata.annotations").keys(),
            QStringList({"other", "quarterdeck/migration"}));
    }

    void unitsThatWillBeRefusedOrConfinedAreNamed()
    {
        Facts facts;
        facts.unitFiles = {
            {"denied.service", "[Service]\nIPAddressDeny=any\n"},
            {"image.service", "[Service]\nRootImage=/a.raw\n"},
            {"plain.service", "[Service]\nIPAccounting=yes\nProtectClock=no\nRootImage=\n"},
            {"typo@.service", "[Service]\nStateDirectory=%i\nProtectHome=ye\n"}};
        QCOMPARE(
            idsOf(facts),
            QStringList(
                {"unit-confinement:Unit/denied.service", "unit-refused:Unit/image.service",
                 "unit-refused:Unit/typo@.service"}));
    }

    void updatesThatAnInconsistentBackupWouldStopAreNamed()
    {
        const auto workload = [](const QString &name) {
            return objectOf(
                "Deployment", name,
                "'spec': {'template': {'spec': {'volumes': [{'persistentVolumeClaim': "
                "{'claimName': '" +
                    name + "'}}]}}}",
                ", 'namespace': 'a', 'annotations': {'app.quarterdeck/owner': 'a/" + name + "'}");
        };
        const QList<QJsonObject> objects{workload("db"), workload("db2")};
        qd::Backup flawed;
        flawed.state = "inconsistent";
        flawed.message = "volume a/db2: files changed";
        flawed.volumes = {"a/db", "a/db2"};
        qd::Backup sound;
        sound.state = "complete";
        sound.volumes = flawed.volumes;

        QCOMPARE(inconsistentApplications(objects, {flawed, sound}), QStringList());
        const Facts facts{.blockedUpdates = inconsistentApplications(objects, {sound, flawed})};
        QCOMPARE(idsOf(facts), QStringList("update-backup:Application/a/db2"));
    }

    void aPodThatHasLeftItsPinIsNamed()
    {
        const auto pod = [](const QString &name, const QString &running) {
            return objectOf(
                "Pod", name,
                "'status': {'containerStatuses': [{'image': 'db', 'imageID': '" + running + "'}]}",
                R"(, 'annotations': {'quarterdeck/images': '{\'db\': \'sha256:1 sha256:9\'}'})");
        };
        const Facts facts{
            systemWith({}), {pod("same", "sha256:1"), pod("moved", "sha256:2"), pod("new", {})}};
        QCOMPARE(idsOf(facts), QStringList{"moved-image:Pod/moved"});
    }

    void aWorkloadWhoseImportIsGoneIsNamed()
    {
        const auto pod = [](const QString &name, const QString &pin) {
            return objectOf(
                "Pod", name, "'spec': {'containers': [{'image': 'db'}]}",
                R"(, 'annotations': {'quarterdeck/images': '{\'db\': \')" + pin + R"(\'}'})");
        };
        Facts facts{
            systemWith({}),
            {pod("kept", "sha256:1"), pod("gone", "sha256:2"), pod("pulled", "sha256:3 sha256:9")}};
        facts.images = QSet<QString>{"sha256:1"};
        QCOMPARE(idsOf(facts), QStringList{"lost-image:Pod/gone"});
    }

    void aWorkloadIsNamedOnceAndOnlyForARuleThatTheClusterLacked()
    {
        const auto ownedBy = [](const QString &uid) {
            return ", 'ownerReferences': [{'controller': true, 'uid': '" + uid + "'}]";
        };
        const QString templated = "'spec': {'template': {" + kLimited + "}}";
        Facts facts{
            systemWith({}),
            {objectOf("Deployment", "web", templated),
             objectOf("ReplicaSet", "web-1", templated, ownedBy("web")),
             objectOf("Pod", "web-1-a", kLimited, ownedBy("web-1")),
             objectOf("Pod", "ended", kLimited + ", 'status': {'phase': 'Succeeded'}"),
             objectOf("StatefulSet", "db", templated, ownedBy("a-custom-object")),
             objectOf("CronJob", "nightly", "'spec': {'jobTemplate': {" + templated + "}}")}};
        QCOMPARE(
            idsOf(facts), QStringList(
                              {"disk-limits:CronJob/nightly", "disk-limits:Deployment/web",
                               "disk-limits:StatefulSet/db"}));
        facts.accepted = {"disk-limits:CronJob/nightly", "disk-limits:StatefulSet/db"};
        QCOMPARE(idsOf(facts), QStringList{"disk-limits:Deployment/web"});
        facts.system = systemWith("'quarterdeck/ephemeral-storage-limits': 'on'");
        QCOMPARE(idsOf(facts), QStringList());
    }

    void portsThatCloseAndMountsThatFailAreNamed()
    {
        const auto admin = [](const QString &more) {
            return "'spec': {'containers': [{'securityContext': {" + more +
                   "'capabilities': {'add': ['SYS_ADMIN']}}}]}";
        };
        const Facts facts{
            systemWith({}),
            {objectOf("Service", "manifest", kBalancer),
             objectOf(
                 "Service", "form", kBalancer,
                 ", 'annotations': {'app.quarterdeck/source': 'form'}"),
             objectOf(
                 "Service", "listed", kBalancer,
                 ", 'annotations': "
                 "{'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8'}"),
             objectOf("Pod", "mounts", admin({})),
             objectOf("Pod", "privileged", admin("'privileged': true, "))}};
        QCOMPARE(
            idsOf(facts), QStringList(
                              {"confinement:Pod/mounts", "node-ports:Service/form",
                               "source-ranges:Service/listed"}));
    }

    void aNetworkThatNarrowsIsNamed()
    {
        const QString inShop = ", 'namespace': 'shop'";
        const auto policy = [&inShop](const QString &name, const QString &range) {
            const QString from = "{'from': [{'ipBlock': {'cidr': '" + range + "'}}]}";
            return objectOf("NetworkPolicy", name, "'spec': {'ingress': [" + from + "]}", inShop);
        };
        Facts facts{
            systemWith("'quarterdeck/published-ports': 'on'"),
            {objectOf("Namespace", "shop", "'spec': {}"), objectOf("Node", "a", "'spec': {}"),
             objectOf("Node", "b", "'spec': {}"), objectOf("Pod", "web", "'spec': {}", inShop),
             objectOf("Service", "web", kBalancer, inShop), policy("lan", "10.0.0.0/8"),
             policy("all", "0.0.0.0/0"), objectOf("Service", "inner", "'spec': {}", inShop),
             objectOf(
                 "Service", "local",
                 "'spec': {'type': 'NodePort', 'externalTrafficPolicy': 'Local'}", inShop),
             objectOf(
                 "RoleBinding", "maria", "'roleRef': {'name': 'edit'}",
                 inShop + ", 'labels': {'quarterdeck/user': 'maria'}")}};
        QCOMPARE(
            idsOf(facts),
            QStringList(
                {"confined-network:Namespace/shop", "visitor-address:NetworkPolicy/shop/lan",
                 "visitor-address:Service/shop/web"}));

        facts.objects[0] = objectOf(
            "Namespace", "shop", "'spec': {}", ", 'labels': {'quarterdeck/network': 'open'}");
        facts.objects.removeAt(1);
        QCOMPARE(idsOf(facts), QStringList());
    }

    void theOldChoiceBecomesTheObjectsOwnSetting()
    {
        const History history = historyOf(systemWith({}));
        const QJsonObject service = migrated(history, objectOf("Service", "web", kBalancer));
        QCOMPARE(annotationOf(service, "quarterdeck/published-addresses"), "node");
        QCOMPARE(annotationOf(service, "quarterdeck/load-balancer"), "none");
        QCOMPARE(migrated(history, service), service);

        const QJsonObject chosen = objectOf(
            "Service", "web", kBalancer,
            ", 'annotations': {'quarterdeck/published-addresses': 'all', "
            "'quarterdeck/load-balancer': 'nodes'}");
        QCOMPARE(migrated(history, chosen), chosen);

        const QJsonObject volume = objectOf(
            "PersistentVolume", "disk", "'spec': {'local': {}}, 'status': {'phase': 'Bound'}");
        QCOMPARE(annotationOf(migrated(history, volume), "quarterdeck/fs-group"), "false");
    }

    void whatAwaitsADecisionHasNoEffectUntilTheMigration()
    {
        const QJsonObject service = objectOf(
            "Service", "web", kBalancer,
            ", 'annotations': {'quarterdeck/load-balancer': 'nodes', "
            "'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8'}");
        History history = historyOf(systemWith({}));
        QCOMPARE(
            qd::kube::objectAt(untilMigration(history, service), "metadata.annotations").keys(),
            QStringList({"quarterdeck/load-balancer", "quarterdeck/published-addresses"}));
        history.migratedAtMs = 0;
        QCOMPARE(untilMigration(history, service), service);
    }

    void anObjectFromAfterTheMigrationIsLeftAlone()
    {
        const History history{qd::kube::parseTime("2027-01-02T00:00:00Z"), {Rule::PublishedPorts}};
        const auto createdAt = [](const QString &day) {
            return objectOf(
                "Service", "web", kBalancer, ", 'creationTimestamp': '" + day + "T00:00:00Z'");
        };
        QVERIFY(migrated(history, createdAt("2027-01-01")) != createdAt("2027-01-01"));
        QCOMPARE(migrated(history, createdAt("2027-01-03")), createdAt("2027-01-03"));
    }
};

QD_TEST_MAIN(TestUpgrade)
#include "tst_upgrade.moc"
