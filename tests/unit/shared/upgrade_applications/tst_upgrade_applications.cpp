// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/compose_marks.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/point.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/upgrade/applications.h"

#include <QTest>

using namespace qd;
using namespace qd::definition;
using upgrade::Rule;

namespace {

/// An object of the service `web` in the project `shop`.
QJsonObject objectOf(const QString &kind, const QString &name, const QByteArray &fields = "{}")
{
    QJsonObject object = kube::parseYamlDocuments(fields).value().value(0);
    object["kind"] = kind;
    kube::setAt(object, "metadata.name", name);
    kube::setEntry(object, "metadata.labels", "app.kubernetes.io/component", "web");
    kube::setEntry(object, "metadata.annotations", deploy::kSourceAnnotation, "compose");
    return object;
}

/// As a cluster without any of the rules has deployed it: the Service, and then the Deployment.
Objects earlierObjects(const QByteArray &pod = "{}")
{
    return {
        objectOf(
            "Service", "web", "spec: {clusterIP: None, selector: {a: b}, ports: [{port: 80}]}"),
        objectOf(
            "Deployment", "web",
            "spec: {template: {metadata: {labels: {a: b}}, spec: " + pod + "}}")};
}

Definition definitionOf(const Objects &objects)
{
    return {"shop", "shop", {"compose"}, objects};
}

Objects currentObjects()
{
    Objects objects = earlierObjects();
    compose::addMarks(objects[0]);
    isolate(objects, definitionOf(objects));
    return objects;
}

QJsonObject labelRoute()
{
    return objectOf(
        "Ingress", "web-route-a",
        "{metadata: {labels: {app.quarterdeck/from-labels: yields}}, spec: {rules: [{host: a.test, "
        "http: {paths: [{path: /, backend: {service: {name: web}}}]}}]}}");
}

QString consentFor(const Objects &former, const QJsonObject &added)
{
    const deploy::Change change{deploy::Change::Create, added};
    return changesForConsent(former, QList<deploy::Change>(1, change)).join(u'\n');
}

QJsonObject revisionOf(const Objects &objects, const StringMap &files = {}, int number = 1)
{
    Definition definition = definitionOf(objects);
    ComposeProject &project = definition.source.compose;
    project.directory = "/shop";
    project.paths = QStringList{"/shop/compose.yaml"};
    for (const auto &[name, text] : files.asKeyValueRange())
        project.files += SourceFile{
            .path = "/shop/" + name, .content = QString::fromLatin1(text.toUtf8().toBase64())};
    deploy::Application app{"shop", "shop", "compose", objects};
    storeIn(app, definition);
    return deploy::encodeRevision(app, number);
}

/// Each as "ID NAMES".
QStringList findingsIn(const Objects &secrets, const upgrade::History &history = {})
{
    QStringList lines;
    for (const upgrade::Finding &each : upgrade::checkApplications(history, secrets))
        lines += each.id() + u' ' + each.effect.section(": ", -1);
    return lines;
}

QStringList findingsFor(const Objects &objects, const StringMap &files = {})
{
    return findingsIn(Objects(1, revisionOf(objects, files)));
}

} // namespace

class TestUpgradeApplications : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void anApplicationThatWasOpenAdmitsEveryClient()
    {
        Definition definition = definitionOf(earlierObjects());
        QVERIFY(keepClients(definition, currentObjects()).isEmpty());
        QVERIFY(keepClients(definition, {}).isEmpty());
        QVERIFY(definition.settings.connections.isEmpty());

        for (int round = 0; round < 2; ++round)
            QVERIFY(keepClients(definition, earlierObjects()).value(0).contains("'client.*'"));
        Objects policies;
        isolate(policies, definition);
        QCOMPARE(policies.size(), 2);
        QCOMPARE(kube::arrayAt(policies[1], "spec.ingress"), QJsonArray() << QJsonObject());
        QVERIFY(removeSetting(definition.settings, "client.*"));
    }

    void aServiceWithADomainKeepsStoppingFirst()
    {
        Objects routed = earlierObjects() << labelRoute();
        Definition definition = definitionOf(routed);
        QVERIFY(keepStopFirst(definition, earlierObjects()).isEmpty());
        QCOMPARE(keepStopFirst(definition, routed).size(), 1);
        QVERIFY(keepStopFirst(definition, routed).isEmpty());
        const Override order{"web", field::kUpdateOrder};
        QCOMPARE(valueIn(render(definition).value().objects, order).value_or(""), "stop-first");

        const Version point{definitionOf(routed), routed};
        QCOMPARE(
            valueIn(toVersion(point, point).value().objects, order).value_or(""), "stop-first");

        kube::setEntry(
            routed[1], "metadata.annotations", "quarterdeck/handover", "{\"version\":1}");
        definition = definitionOf(routed);
        QVERIFY(keepStopFirst(definition, routed).isEmpty());
    }

    void onlyWhatAnEarlierProjectDidNotHaveNeedsConsent()
    {
        const QByteArray link = "{spec: {storageClassName: quarterdeck-shared}, metadata: "
                                "{annotations: {quarterdeck/shared-from: one/books";
        const QList<std::pair<QJsonObject, QString>> cases{
            {labelRoute(), "a public route for a.test/"},
            {objectOf("PersistentVolumeClaim", "books", link + "}}}"), "shared with one/books"},
            {objectOf(
                 "PersistentVolumeClaim", "directories-of-one",
                 link + R"(, quarterdeck/directories: '{"project/_parent/tv": ""}'}}})"),
             "../tv becomes shared with one"},
            {objectOf(
                 "Service", "db", "metadata: {annotations: {quarterdeck/internal-networks: back}}"),
             "network back becomes internal"}};
        for (const auto &[added, text] : cases) {
            QVERIFY2(consentFor(earlierObjects(), added).contains(text), qPrintable(text));
            QCOMPARE(consentFor(earlierObjects() << added, added), "");
            QCOMPARE(consentFor(currentObjects(), added), "");
            QCOMPARE(consentFor({}, added), "");
        }
    }

    void theClaimsOfARemovedProjectRememberWhatItLacked()
    {
        const QJsonObject manifest = objectOf("PersistentVolumeClaim", "data");
        QJsonObject claim = manifest;
        upgrade::migrateApplicationObject({}, claim);
        QCOMPARE(claim, manifest);

        const upgrade::History history{{}, {Rule::NetworkIsolation, Rule::DockerHost}};
        upgrade::migrateApplicationObject(history, claim);
        Definition definition = definitionOf(earlierObjects());
        QCOMPARE(keepClients(definition, Objects(1, claim)).size(), 1);
        QVERIFY(!consentFor(Objects(1, claim), labelRoute()).isEmpty());

        QJsonObject applied = manifest;
        clearLackedRules(applied, claim, currentObjects());
        upgrade::migrateApplicationObject(history, applied);
        QVERIFY(!hasEarlierChoices(Objects(1, applied)));

        for (QJsonObject object : earlierObjects()) {
            upgrade::migrateApplicationObject(history, object);
            QVERIFY(earlierObjects().contains(object));
        }
    }

    void theCheckNamesUsersOfTheNodesDocker()
    {
        const QByteArray mount = "volumes: [{hostPath: {path: /var/run/docker.sock}}]";
        const QJsonObject mounting = revisionOf(earlierObjects("{" + mount + "}"), {}, 9);
        QCOMPARE(
            findingsIn(Objects(1, mounting)),
            QStringList{"docker-socket:Application/shop/shop web"});
        QVERIFY(findingsIn(Objects(1, mounting), {1, {}}).isEmpty());
        QVERIFY(findingsIn({revisionOf(earlierObjects(), {}, 10), mounting}).isEmpty());
        const QByteArray pinned = "{nodeSelector: {kubernetes.io/hostname: one}, " + mount + "}";
        QVERIFY(findingsFor(earlierObjects(pinned)).isEmpty());
    }

    void theCheckNamesWhatWouldChangeButNoValue()
    {
        const StringMap files{
            {"compose.yaml", "services:\n  web: {dns: 192.0.2.2, env_file: [a.env, {path: b.env, "
                             "format: raw}]}\n  inactive: {dns: 192.0.2.2}"},
            {".env", R"(A="x\0101")"},
            {"a.env", "B=\"\\b\"\nSAME='\\b'\nALSO=\"\\\\b\\n\"\nPLAIN=\\b"},
            {"b.env", "C='c'\nSAME=c"},
            {"mounted.conf", R"(D="\b")"}};
        const QStringList expected{
            "env-files:Application/shop/shop B, C, A",
            "compose-settings:Application/shop/shop web.dns"};
        QCOMPARE(findingsFor(earlierObjects(), files), expected);
        QVERIFY(findingsFor(currentObjects(), files).isEmpty());
    }

    void theCheckNamesIgnoredSettingsThatApplyOrAreRefused()
    {
        const StringMap files{
            {"compose.yaml",
             "services:\n  web: {volumes_from: [db], runtime: runsc, cpuset: 0, ipc: private, "
             "pid: $PID, cpu_shares: 1, group_add: [7], security_opt: [seccomp=a.json], "
             "volumes: ['/a:/a:ro,rshared', {bind: {create_host_path: false}}]}\n"
             "  inactive: {runtime: runsc}\nnetworks: {lan: {driver: weave}, m: {driver: "
             "bridge}}"}};
        const QStringList expected{
            "compose-settings:Application/shop/shop web.security_opt, web.volumes, "
            "web.volumes.bind.create_host_path, web.volumes_from",
            "compose-refused:Application/shop/shop web.cpuset, web.runtime, networks.lan.driver"};
        Objects deployed = earlierObjects();
        compose::addMarks(deployed[0]);
        QVERIFY(findingsFor(deployed, files).isEmpty());
        kube::setEntry(
            deployed[0], "metadata.annotations", compose::kStrictMark, QJsonValue::Undefined);
        QCOMPARE(findingsFor(deployed, files), expected);
    }

    void theCheckNamesARemovedKeyOnlyIfItIsFalse()
    {
        const QString key = "x-quarterdeck-docker-host";
        QCOMPARE(
            findingsFor(currentObjects(), {{"compose.yaml", key + ": false"}}),
            QStringList{"compose-keys:Application/shop/shop " + key});
        QVERIFY(findingsFor(currentObjects(), {{"compose.yaml", key + ": true"}}).isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestUpgradeApplications)
#include "tst_upgrade_applications.moc"
