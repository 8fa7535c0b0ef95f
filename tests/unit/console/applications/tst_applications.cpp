// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/sources.h"
#include "console/models/applications/links.h"
#include "shared/os/text_file.h"
#include "shared/protocol/application/workloads.h"
#include "tests/support/form_definition.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::deploy;

namespace {

QJsonObject fixture(const char *name)
{
    const QString directory =
        qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/console/applications/";
    return kube::parseJsonObject(readFileBytes(directory + name, 1 << 20).value()).value();
}

/// `fields` are entries of a YAML flow mapping.
QJsonObject object(const QByteArray &kind, const QByteArray &name, const QByteArray &fields)
{
    QJsonObject made = parseManifests("x: {" + fields + "}").value().value(0)["x"].toObject();
    made["kind"] = QString(kind);
    made["apiVersion"] = kind == "Job" ? "batch/v1" : "v1";
    made["metadata"] = QJsonObject{{"name", QString(name)}, {"namespace", "shop"}};
    return made;
}

QJsonObject deployment(const QByteArray &name, const QByteArray &status)
{
    return object(
        "Deployment", name,
        "status: {" + status + "}, spec: {template: {metadata: {labels: {run: " + name +
            "}}, spec: {containers: [{envFrom: [{secretRef: {name: login}}]}], "
            "volumes: [{persistentVolumeClaim: {claimName: shared}}]}}}");
}

const QByteArray kReady = "replicas: 1, updatedReplicas: 1, readyReplicas: 1";

Result<Application> fromForm(QJsonObject fields)
{
    kube::setIfAbsent(fields, "image", "nginx");
    return test::formApplication(fields);
}

} // namespace

class TestApplications : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void editedVariablesAreThoseOfTheEditedForm()
    {
        const auto indexIn = [](const Application &app) {
            return std::ranges::find(app.objects, QString("Deployment/web"), nameOf) -
                   app.objects.begin();
        };
        const auto rowsOf = [&](const Application &app) {
            return applications::variablesOf(app.objects[indexIn(app)], app.objects);
        };
        QRandomGenerator random(7);
        Application app = fromForm({}).value();
        for (int round = 0; round < 200; ++round) {
            const QString name(QChar(u'A' + random.bounded(3)));
            const QString value = "$(A)=$$" + QString::number(round);
            const QString field = QStringList{"set", "secrets", "unset"}.at(random.bounded(3));
            const QJsonObject old = rowsOf(app).value(name);
            const bool sets = field != u"unset";
            definition::Draft draft{test::definitionOf(app).value()};
            const auto edited = definition::setValue(
                draft.definition, {"web", "env", sets ? std::optional(value) : std::nullopt, name,
                                   field == u"secrets"});
            app = test::applicationOf(draft).value();
            QCOMPARE(edited.has_value(), sets || !old.isEmpty());
            const QJsonObject row = rowsOf(app).value(name);
            QCOMPARE(row["value"].toString(), sets ? value : QString());
            QCOMPARE(
                row["secret"].toBool(), field == u"secrets" || (sets && old["secret"].toBool()));
            QCOMPARE(rowsOf(fromForm(app.input).value()), rowsOf(app));
        }
    }

    void theFormKeepsValuesLiteralAndSecretsApart()
    {
        const auto app =
            fromForm({{"variables", "\ufeffA=$(B)\r\n\r\n\tB=x=y"}, {"secrets", "KEY=sesame"}});
        QVERIFY(app);
        const QByteArray workload = kube::toCompactJson(app->objects.last());
        QVERIFY(workload.contains("\"$$(B)\"") && workload.contains("\"x=y\""));
        QVERIFY(!workload.contains("sesame"));
        QCOMPARE(kube::stringAt(app->objects.first(), "data.KEY"), "c2VzYW1l");
        QVERIFY(
            fromForm({{"secrets", "K=1"}})->objects.last() !=
            fromForm({{"secrets", "K=2"}})->objects.last());
    }

    void theFormCanAskForTwoCopies()
    {
        const auto app = fromForm({{"volume", "/data"}, {"copies", "2"}});
        QVERIFY(app);
        QCOMPARE(kube::annotationOf(app->objects.first(), "quarterdeck/replicated"), "true");
        QVERIFY(!fromForm({{"volume", "/data"}, {"copies", "3"}}));
    }

    void badFieldsAreNamed()
    {
        const QList<QStringList> cases{
            {"image", " ", "Enter an image"},
            {"ports", "80,70000", "70000"},
            {"replicas", "-1", "Invalid replicas"},
            {"volume", "data", "absolute"},
            {"secrets", "A=1\nsesame", "Line 2 of the secrets"},
            {"variables", "A=1\nA=2", "twice"},
            {"domain", "a b", "Invalid domain"},
            {"domain", "a.test", "TCP port"},
            {"variables", QString(definition::kMaxFormBytes, u'x'), "too long"}};
        for (const QStringList &each : cases) {
            const auto app = fromForm({{each[0], each[1]}});
            QVERIFY2(!app && app.error().text().contains(each[2]), qPrintable(each[2]));
            QVERIFY(!app.error().text().contains("sesame"));
        }
        QVERIFY(!fromForm({{"volume", "/data"}, {"replicas", "2"}}));
    }

    void aDomainTakesOverThePortsOfTheIngress()
    {
        const auto app = fromForm({{"ports", "53:53/udp 80:3000"}, {"domain", "Shop.test"}});
        QVERIFY(app);
        QCOMPARE(kube::stringAt(app->objects[1], "spec.type"), "LoadBalancer");
        const auto published = kube::objectsAt(app->objects[1], "spec.ports");
        QVERIFY(published.size() == 1 && published[0]["port"].toInt() == 53);
        const QByteArray ingress = kube::toCompactJson(app->objects.last());
        QVERIFY(ingress.contains("\"number\":3000") && ingress.contains("shop.test"));
    }

    void oldPodsDoNotMakeARolloutReady()
    {
        QCOMPARE(statusOf(deployment("web", kReady)).state, Status::Done);
        QCOMPARE(
            statusOf(deployment("web", "replicas: 2, updatedReplicas: 1, readyReplicas: 1")).state,
            Status::Waiting);
        const auto job =
            object("Job", "j", "status: {conditions: [{type: Failed, status: 'True'}]}");
        QCOMPARE(statusOf(job).state, Status::Failed);
    }

    void storedRevisionsOpenAndAffectHealth()
    {
        const auto own = decodeRevision(fixture("revision-v1.json"));
        const auto helm = decodeRevision(fixture("helm-release.json"));
        QVERIFY(own && helm);
        QCOMPARE(own->number, 3);
        QCOMPARE(own->time.date(), QDate(2026, 12, 18));
        QCOMPARE(imagesOf(own->application.objects), "nginx");
        QCOMPARE(kube::stringAt(helm->application.input, "values"), "replicas: 2\n");
        models::ApplicationGrouping grouping;
        grouping.addRevision(*own);
        QCOMPARE(grouping.groups["shop/web"].cause, "Deployment/web: Missing");
        grouping.addRevision(*helm);
        QCOMPARE(grouping.groups["shop/web"].cause, "Helm: board 1.2.0: Upgrade failed");
        QCOMPARE(
            grouping.groups["shop/web"].parts["Service/web"].toMap()["note"].toString(), "Missing");
    }

    void revisionsRoundTripAndTruncationIsDetected()
    {
        QRandomGenerator random(33);
        for (int round = 0; round < 200; ++round) {
            QString line = "A=";
            for (int length = random.bounded(60); length > 0; --length)
                line += QChar(random.bounded(32, 0x500));
            const Application app = fromForm({{"variables", line}}).value();
            QJsonObject secret = encodeRevision(app, round);
            QCOMPARE(decodeRevision(secret).value().application.objects, app.objects);
            const QString data = kube::stringAt(secret, "data.release");
            kube::setAt(secret, "data.release", data.left(random.bounded(int(data.size()) - 4)));
            QVERIFY(!decodeRevision(secret));
        }
    }

    void hugeAndNewerRevisionsAreRefused()
    {
        const auto errorOf = [](const QByteArray &record) {
            QJsonObject secret;
            kube::setAt(secret, "data.release", QString(qCompress(record, 1).mid(4).toBase64()));
            const auto revision = decodeRevision(secret);
            return revision ? Error() : revision.error();
        };
        QCOMPARE(errorOf(QByteArray(kMaxRevisionBytes + 1, ' ')).code, code::limit);
        QVERIFY(errorOf("{\"version\": 2}").text().contains("Unknown format"));
    }

    void plainObjectsJoinTheirUsersAndSharedOnesAreNotRemoved()
    {
        models::ApplicationGrouping grouping;
        grouping.nodeAddress = "10.0.0.1";
        const QJsonObject broken = deployment("api", "replicas: 1, updatedReplicas: 1");
        grouping.diagnoses[identityOf(broken)] = {Status::Failing, "no image"};
        grouping.addObject(broken);
        grouping.addObject(deployment("web", kReady));
        grouping.addObject(
            object("Service", "front", "spec: {selector: {run: web}, ports: [{nodePort: 30080}]}"));
        grouping.addObject(object("Service", "unrelated", "spec: {}"));
        grouping.addObject(object("PersistentVolumeClaim", "shared", "spec: {}"));
        QCOMPARE(grouping.groups.keys().join(u' '), "shop/api shop/web");
        const auto web = grouping.groups["shop/web"];
        QCOMPARE(web.tone, applications::Healthy);
        QVERIFY(web.urls.value(0).endsWith("10.0.0.1:30080"));
        QCOMPARE(
            web.parts.keys().join(u' '),
            "Deployment/web PersistentVolumeClaim/shared Secret/login Service/front");
        QCOMPARE(web.objects.size(), 2);
        QCOMPARE(grouping.groups["shop/api"].cause, "Deployment/api: no image");
    }

    void eachLinkKnowsThePortBehindIt()
    {
        models::ApplicationGrouping grouping;
        grouping.nodeAddress = "10.0.0.1";
        grouping.addObject(deployment("web", kReady));
        grouping.addObject(object(
            "Service", "front",
            "spec: {selector: {run: web}, ports: [{port: 80, name: site}, {port: 5432}, "
            "{port: 81, nodePort: 30080}, {port: 53, protocol: UDP}]}"));
        grouping.addObject(object(
            "Ingress", "front",
            "spec: {rules: [{host: a.test, http: {paths: ["
            "{path: /, backend: {service: {name: front, port: {name: site}}}}, "
            "{path: /api, backend: {service: {name: front, port: {number: 81}}}}]}}]}"));
        QStringList found;
        for (const QVariant &each : models::linksOf(grouping.groups["shop/web"])) {
            QCOMPARE(each.toMap()["service"].toString(), "Service/shop/front");
            for (const char *field : {"name", "port", "scheme"})
                found += each.toMap()[field].toString();
        }
        QCOMPARE(
            found.join(u' '),
            "http://a.test 80 http http://10.0.0.1:30080 81 http front:5432 5432 ");
    }

    void aUnitOnASilentNodeIsNotHealthy()
    {
        models::ApplicationGrouping grouping;
        grouping.addUnit({.name = "web@1.service", .activeState = "active"}, false);
        QCOMPARE(grouping.groups["/web"].tone, applications::Healthy);
        grouping.addUnit({.name = "web@2.service", .activeState = "active"}, true);
        QCOMPARE(grouping.groups["/web"].tone, applications::Degraded);
    }
};

QTEST_GUILESS_MAIN(TestApplications)
#include "tst_applications.moc"
