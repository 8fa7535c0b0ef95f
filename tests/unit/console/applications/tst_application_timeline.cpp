// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/timeline.h"

#include <QTest>

using namespace qd;
using namespace qd::applications;

namespace {

QDateTime at(int seconds)
{
    return QDateTime::fromSecsSinceEpoch(1'700'000'000 + seconds);
}

struct Story : TimelineFacts {
    /// Revision 1 with the backups a and b, and then revision 2 with c.
    Story()
        : TimelineFacts{"shop/shop", {"web"}, {"data"}}
    {
        event(0, "leader.changed", "node-1");
        deploy(10, "web:1");
        deploy(40, "web:2");
        for (const auto &[id, seconds] : {std::pair("a", 20), {"b", 30}, {"c", 50}})
            backups.append(
                {.id = id, .created = at(seconds), .state = "partial", .volumes = claims});
    }
    void deploy(int seconds, const QByteArray &image, const QString &note = {})
    {
        const auto objects = deploy::parseManifests(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"
            "spec: {template: {spec: {containers: [{image: '" +
            image + "'}]}}}");
        revisions.prepend(
            {int(revisions.size()) + 1,
             at(seconds),
             {"shop", "shop", "compose", *objects, {}, note}});
    }
    void event(int seconds, const QString &kind, const QString &subject, const QString &text = {})
    {
        events.append(
            {.id = subject,
             .time = at(seconds),
             .kind = kind,
             .subject = subject,
             .message = text});
    }
    TimelinePoint point(const QString &id) const
    {
        const auto all = buildTimeline(*this);
        return all.value(std::ranges::find(all, id, &TimelinePoint::id) - all.begin());
    }
    QString ways(const QString &id) const
    {
        QStringList words;
        for (const WayBack &way : point(id).ways)
            words += way.what + u'=' + way.point;
        return words.join(u' ');
    }
};

} // namespace

class TestApplicationTimeline : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aVersionGetsOnlyItsOwnData()
    {
        Story story;
        QCOMPARE(story.ways("1"), "version=1 both=b data=b");
        QCOMPARE(story.ways("a"), "version=1 both=a data=a");
        QCOMPARE(story.ways("2"), "data=c");
        story.backups[1].state = "damaged";
        QCOMPARE(story.ways("1"), "version=1 both=a data=a");
        QCOMPARE(story.ways("b"), "version=1");
        story.revisions.removeLast();
        QCOMPARE(story.ways("a"), "data=a");
    }

    void anUpdatesBackupPrecedesItWhateverTheClocksShow()
    {
        Story story;
        story.revisions[0].backup = "c";
        QCOMPARE(story.ways("1"), "version=1 both=c data=c");
        QCOMPARE(story.ways("2"), "");
    }

    void whatARollbackDisplacesBelongsToItsPredecessor()
    {
        Story story;
        story.deploy(60, "web:1", "Rollback to 1");
        story.event(62, "volume.replaced", "shop", "The restore x has");
        story.event(70, "deployment.succeeded", "shop/shop");
        story.event(80, "volume.replaced", "shop", "The restore y has");
        story.copies = {{"x", "data", "node-1", "trash"}, {"y", "data", "node-1", "fenced"}};
        QCOMPARE(story.ways("x"), "version=2 both=x data=x");
        QCOMPARE(story.ways("y"), "data=y");
        story.events.clear();
        QCOMPARE(story.ways("x"), "data=x");
        story.copies.append({"x", "more", "node-2", "waiting"});
        QCOMPARE(story.ways("x"), "");
    }

    void theDataOfANodeThatIsDownIsFenced()
    {
        Story story;
        QVERIFY(story.point("c").ways[0].effects.last().contains("goes to the trash"));
        story.downNodes += "node-1";
        QVERIFY(story.point("c").ways[0].effects.last().contains("is fenced"));
        QVERIFY(story.point("c").ways[0].warning.startsWith("Turn node-1 off"));
        QCOMPARE(story.ways("b"), "version=1 data=b");
    }

    void aBackupThatLacksAVolumeIsNoStateOfARevision()
    {
        Story story;
        story.claims = story.backups[0].volumes = QStringList{"data", "more"};
        const QJsonObject volume{{"persistentVolumeClaim", QJsonObject{{"claimName", "more"}}}};
        kube::setAt(
            story.revisions[1].application.objects[0], "spec.template.spec.volumes",
            QJsonArray{volume});
        QCOMPARE(story.ways("1"), "version=1 both=a data=a");
        QCOMPARE(story.ways("b"), "version=1 data=b");
        QVERIFY(story.point("2").detail.endsWith("mounts or other settings change"));
    }

    void itWarnsBeforeASiteLosesItsLogin()
    {
        Story story;
        for (deploy::Revision &each : story.revisions)
            each.application.objects += *deploy::parseManifests(
                "kind: Ingress\nspec: {rules: [{host: a.test, http: {paths: [{path: /}]}}]}");
        kube::setEntry(
            story.revisions[0].application.objects[1], "metadata.annotations", "x/auth-secret",
            "s");
        for (const int way : {0, 1})
            QCOMPARE(
                story.point("1").ways[way].warning, "a.test/ is no longer restricted by a login");
    }

    void itHasOnlyItsOwnCrashes()
    {
        Story story;
        for (const char *pod :
             {"shop/web-0", "shop/web-6d4cf56db6-2xk9p", "shop/web-db-0", "shop/web-admin-2xk9p",
              "lab/web-0"})
            story.event(25, "pod.failed", pod);
        QCOMPARE(
            std::ranges::count(buildTimeline(story), QString("web crashed"), &TimelinePoint::title),
            2);
        QCOMPARE(story.ways("shop/web-0"), "version=1 both=a data=a");
    }
};

QTEST_GUILESS_MAIN(TestApplicationTimeline)
#include "tst_application_timeline.moc"
