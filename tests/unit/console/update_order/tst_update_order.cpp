// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/handover.h"
#include "shared/protocol/planning/update_order.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::deploy;

namespace {

QJsonObject parsed(QByteArray text)
{
    return kube::parseJsonObject(text.replace('\'', '"')).value();
}

/// The Deployment comes first, and its Ingress last.
Application routedApplication(const QByteArray &podFields = {})
{
    const QJsonObject deployment = parsed(
        "{'kind':'Deployment','metadata':{'name':'web','annotations':{'a':'b'}},"
        "'spec':{'template':{'metadata':{'labels':{'app.kubernetes.io/component':'web'},"
        "'annotations':{'quarterdeck/keep-image-volumes':'true'}},'spec':{" +
        podFields + "}}}}");
    const QJsonObject service =
        parsed("{'kind':'Service','metadata':{'name':'s'},'spec':{'ports':[{'port':81}],"
               "'selector':{'app.kubernetes.io/component':'web'}}}");
    const QJsonObject ingress = parsed("{'kind':'Ingress','spec':{'rules':[{'http':{'paths':["
                                       "{'backend':{'service':{'name':'s'}}}]}}]}}");
    return {"shop", "shop", "compose", {deployment, service, ingress}};
}

/// The handover, followed by the warnings.
QString choose(Application &app, const QString &asked)
{
    kube::setEntry(app.objects[0], "metadata.annotations", kube::kUpdateOrderAnnotation, asked);
    const auto warnings = chooseUpdateOrders(app, {});
    if (!warnings)
        return warnings.error().text();
    const auto handover = kube::handoverOf(app.objects[0]);
    if (!handover)
        return "none" + warnings->join(u' ');
    return (handover->startsFirst ? "start " : "stop ") + QString::number(handover->port) +
           warnings->join(u' ');
}

} // namespace

class TestUpdateOrder : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theOrderFollowsTheRequestAndThenTheDefault()
    {
        Application app = routedApplication();
        QCOMPARE(choose(app, ""), "start 81");
        QCOMPARE(choose(app, "stop-first"), "stop 81");
        QVERIFY(choose(app, "first").startsWith("Invalid update order of web"));
        kube::setEntry(app.objects.last(), "metadata.annotations", "quarterdeck/redirect", "a");
        QCOMPARE(choose(app, ""), "none");
        app.objects.removeLast();
        QCOMPARE(choose(app, "start-first"), "start 81");
        QCOMPARE(choose(app, ""), "none");
        app.objects.removeLast();
        QVERIFY(choose(app, "start-first").contains("no health check and no port"));
    }

    void manifestsStayAsTheyAre()
    {
        Application app = routedApplication();
        app.source = "manifests";
        QVERIFY(chooseUpdateOrders(app, {}));
        QCOMPARE(app.objects, routedApplication().objects);
    }

    void whatCannotRunTwiceStopsFirst()
    {
        const auto mounting = [](const QByteArray &type, const QByteArray &readOnly) -> QByteArray {
            return "'volumes':[{'name':'v','" + type +
                   "':{}}],'containers':[{'volumeMounts':" + "[{'name':'v','readOnly':" + readOnly +
                   "}]}]";
        };
        for (const QByteArray &fields : QByteArrayList{
                 mounting("persistentVolumeClaim", "false"), mounting("hostPath", "false"),
                 mounting("nfs", "false"), "'hostNetwork':true",
                 "'containers':[{'ports':[{'hostPort':80}]}]",
                 "'containers':[{'resources':{'limits':{'a.test/gpu':'1'}}}]",
                 "'containers':[{}],'volumes':[{'name':'0-device-0-rw'}]"}) {
            Application app = routedApplication(fields);
            QCOMPARE(choose(app, ""), "stop 81");
            QVERIFY(choose(app, "start-first").startsWith("stop 81The service web cannot"));
        }
        for (const QByteArray &fields :
             {mounting("persistentVolumeClaim", "true"), mounting("emptyDir", "false")}) {
            Application app = routedApplication(fields);
            QCOMPARE(choose(app, ""), "start 81");
        }
    }

    void theOwnerOfASharedNetworkAwaitsNoPort()
    {
        Application app = routedApplication();
        kube::setEntry(
            app.objects.emplaceBack(), "spec.template.metadata.annotations",
            kube::composepod::kOptions, "{\"networkOf\":\"web\"}");
        QCOMPARE(choose(app, ""), "stop 0");
    }

    void theAnnotationKeepsItsFormat()
    {
        const auto read = [](const QString &text) {
            QJsonObject pod;
            kube::setEntry(pod, "metadata.annotations", kube::kHandoverAnnotation, text);
            return kube::handoverOf(pod);
        };
        const QString stored = "{\"port\":8080,\"startsFirst\":true,\"version\":1}";
        QVERIFY((read(stored) == kube::Handover{true, 8080}));
        QVERIFY(!read("{\"version\":2}"));
        QVERIFY(!read("{\"version\":1,\"port\":65536}"));
        QRandomGenerator random(1);
        for (int round = 0; round < 1000; ++round) {
            QString text = stored;
            text.insert(random.bounded(text.size()), QChar(random.bounded(32, 127)));
            if (const auto handover = read(text))
                QVERIFY(read(handover->encode()) == handover);
        }
    }
};

QTEST_GUILESS_MAIN(TestUpdateOrder)
#include "tst_update_order.moc"
