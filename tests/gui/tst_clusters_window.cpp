// SPDX-License-Identifier: GPL-3.0-or-later
// Several clusters in one window, read-only mode and recordings.
#include "console/client/capture/recorder.h"
#include "console/client/capture/replay_client.h"
#include "console/models/clusters/all_clusters.h"
#include "console/models/common/preferences.h"
#include "console/models/overview/usage_models.h"
#include "console/ui/window/look.h"
#include "shared/async/while_alive.h"
#include "tests/gui/desk.h"

#include <QPromise>
#include <QQmlComponent>
#include <QQmlEngine>
#include <QSignalSpy>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::models;
using qd::test::Desk;

class TestClustersWindow : public QObject {
    Q_OBJECT

    static bool openStaging(Desk &desk)
    {
        desk.stage.clusters().open("staging");
        return test::waitFor([&] { return desk.session().units()->total() > 0; });
    }
    static LiveTable *tableOf(Desk &desk)
    {
        QQuickItem *const table = desk.item("allTable");
        return table ? table->property("model").value<LiveTable *>() : nullptr;
    }

private Q_SLOTS:
    void init() { Preferences::instance().setDirectory({}); }

    void aSecondClusterOpensBesideTheFirst()
    {
        Desk desk;
        QVERIFY(desk.connected());
        ConsoleSession &harbour = desk.session();
        desk.click("addCluster");
        QVERIFY(desk.item("profileList") != nullptr);
        QTRY_VERIFY(desk.item("profileList")->hasActiveFocus());
        desk.press(Qt::Key_Down);
        desk.press(Qt::Key_Return);
        QTRY_COMPARE(desk.session().profile(), "staging");
        ConsoleSession &staging = desk.session();
        QCOMPARE(harbour.link(), ConsoleSession::Live);
        QVERIFY(staging.colorIndex() != harbour.colorIndex());
        QTRY_COMPARE(desk.window()->title(), "staging – Quarterdeck");

        desk.press(Qt::Key_2, Qt::ControlModifier);
        QTRY_VERIFY(desk.isShown("units"));
        desk.press(Qt::Key_1, Qt::AltModifier);
        QCOMPARE(&desk.session(), &harbour);
        QVERIFY(desk.isShown("nodes") && !desk.isShown("units"));

        desk.connector.client("staging")->loseConnection("gone");
        QVERIFY(desk.says("staging, Connection lost"));
        QVERIFY(desk.says("Cluster staging: Connection"));
        QVERIFY(desk.says("harbour, Errors: 2 "));
        QSignalSpy reported(&harbour, &ConsoleSession::failed);
        Q_EMIT staging.failed("Cannot stop a", "why");
        QCOMPARE(reported.value(0).value(0), "Cluster staging: Cannot stop a");

        desk.press(Qt::Key_PageDown, Qt::ControlModifier);
        QCOMPARE(&desk.session(), &staging);
        staging.setColorIndex(6);
        desk.click("disconnect");
        QTRY_COMPARE(&desk.session(), &harbour);
        QCOMPARE(desk.stage.clusters().sessions().size(), 1);
        QVERIFY(openStaging(desk));
        QCOMPARE(desk.session().colorIndex(), 6);
        desk.stage.clusters().open("harbour");
        QCOMPARE(&desk.session(), &harbour);
    }

    void readOnlyIsPerClusterAndRemembered()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_2, Qt::ControlModifier);
        QVERIFY(desk.item("units") != nullptr);
        desk.session().units()->setCurrentKey("hello.service");
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.says("Cluster: harbour"));
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(!desk.accessible().contains("Cluster: harbour"));
        desk.click("clusterTab0");
        desk.click("readOnlyItem");
        QVERIFY(desk.says("text: read-only"));
        QVERIFY(!desk.session().mayOperate() && !desk.session().mayAdminister());
        QSignalSpy failed(&desk.session(), &ConsoleSession::failed);
        desk.session().act("stop", "hello.service");
        QTRY_COMPARE(failed.size(), 1);
        QVERIFY(failed[0][1].toString().contains("read-only mode"));
        QVERIFY(!desk.client().calls().contains("unit.stop hello.service"));
        QVERIFY(desk.connected());
        QVERIFY(desk.session().isReadOnly());

        QVERIFY(openStaging(desk));
        QVERIFY(desk.session().mayAdminister());
        desk.stage.clusters().lockReadOnly();
        desk.session().connectTo("staging");
        desk.session().setReadOnly(false);
        QVERIFY(desk.session().isReadOnly());
    }

    void aReplyForADestroyedModelIsDropped()
    {
        QPromise<Result<int>> first;
        QPromise<Result<int>> second;
        auto model = std::make_unique<QObject>();
        QList<int> received;
        for (auto *promise : {&first, &second}) {
            promise->start();
            promise->future().then(whileAlive(
                model.get(), [&received](const Result<int> &reply) { received.append(*reply); }));
        }
        first.addResult(Result<int>(1));
        first.finish();
        model.reset();
        second.addResult(Result<int>(2));
        second.finish();
        QCOMPARE(received, QList<int>{1});
    }

    void theFilePickerResolvesTypedNamesAndAsksBeforeReplacing()
    {
        const QTemporaryDir directory;
        Desk desk;
        QQmlComponent component(qmlEngine(desk.window()));
        component.setData("import Quarterdeck\nFilePicker { saving: true; suffix: 'js' }", {});
        const std::unique_ptr<QObject> picker(component.createWithInitialProperties(
            {{"parent", QVariant::fromValue(desk.window()->contentItem())}}));
        QVERIFY2(picker, qPrintable(component.errorString()));
        QSignalSpy chosen(picker.get(), SIGNAL(chosen(QUrl)));
        const auto select = [&picker](const QUrl &selection) {
            return QMetaObject::invokeMethod(picker.get(), "select", Q_ARG(QUrl, selection));
        };
        QFile file(directory.filePath("a b#1.js"));
        const QUrl url = QUrl::fromLocalFile(file.fileName());
        const QString typed = directory.filePath("a b#1");
        QList<QUrl> selections{QUrl::fromLocalFile(typed)};
#ifndef Q_OS_WIN // Only Qt 6.4's own dialog omits the scheme, and Windows has Qt 6.8.
        selections += {QUrl("/elsewhere/" + file.fileName()), QUrl(typed)};
#endif
        for (const QUrl &selection : selections) {
            QVERIFY(select(selection));
            QCOMPARE(chosen.size(), 1);
            QCOMPARE(chosen.takeFirst()[0].toUrl(), url);
        }

        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(select(selections.last()));
        QVERIFY(desk.says("Replace the file?"));
        QCOMPARE(chosen.size(), 0);
        desk.click("askButton");
        QTRY_COMPARE(chosen.size(), 1);
        QCOMPARE(chosen[0][0].toUrl(), url);
    }

    void oneListCoversAllClusters()
    {
        Desk desk;
        QVERIFY(desk.connected());
        ConsoleSession &harbour = desk.session();
        QVERIFY(openStaging(desk));
        ConsoleSession &staging = desk.session();
        desk.stage.clusters().setCurrent(&harbour);
        desk.stage.go("clusters");
        LiveTable *const rows = tableOf(desk);
        QVERIFY(rows != nullptr);
        QTRY_COMPARE(rows->total(), 3 + staging.nodes()->total());
        desk.press(Qt::Key_3);
        QTRY_VERIFY(rows->keyAt(0).count(u'/') == 2);
        desk.press(Qt::Key_2);
        QTRY_COMPARE(rows->total(), harbour.units()->total() + staging.units()->total());
        desk.connector.client("harbour")->removeUnit("hello.service");
        QTRY_COMPARE(rows->rowOf("harbour/hello.service"), -1);

        desk.connector.client("staging")->loseConnection("gone");
        QTRY_VERIFY(rows->hasStaleRows());
        for (int row = 0; row < rows->count(); ++row)
            QCOMPARE(
                rows->cellAt(row, rows->ageColumn()).startsWith("last known"),
                rows->keyAt(row).startsWith("staging/"));

        rows->setFilter("cluster:staging");
        QCOMPARE(rows->count(), staging.units()->total());
        const QString key = rows->keyAt(0);
        QSignalSpy shown(&staging, &ConsoleSession::showObject);
        rows->setCurrentKey(key);
        desk.press(Qt::Key_Return);
        QTRY_COMPARE(&desk.session(), &staging);
        QCOMPARE("staging/" + shown.value(0).value(1).toString(), key);
        QCOMPARE(rows->total(), 0); // hidden, so unsubscribed
    }

    void aDroppedCaptureGoesBackInTime()
    {
        Desk desk;
        desk.stage.clusters().setRecording(true);
        QVERIFY(desk.connected());
        ConsoleSession &live = desk.session();
        const QTemporaryDir directory;
        const QUrl file = QUrl::fromLocalFile(directory.filePath("incident.qdcapture"));
        QSignalSpy saved(&live, &ConsoleSession::done);
        desk.stage.clusters().saveCapture(file);
        QTRY_COMPARE(saved.size(), 1);

        desk.connector.clock().advanceWall(60'000);
        desk.client().removeUnit("hello.service");
        desk.client().publish("events", {{{"id", "new"}, {"message", "hello is gone"}}}, {});
        desk.connector.clock().advanceWall(60'000);
        desk.client().loseConnection("gone");
        desk.stage.clusters().saveCapture(file);
        QTRY_COMPARE(saved.size(), 2);

        desk.drop(file);
        QTRY_VERIFY(desk.session().isRecorded());
        ConsoleSession &recording = desk.session();
        QVERIFY(desk.says("incident (recording)") && desk.says("Recording, not live"));
        QVERIFY(recording.isReadOnlyLocked() && !recording.mayOperate());
        QCOMPARE(recording.link(), ConsoleSession::Lost);
        QTRY_COMPARE(recording.units()->total(), live.units()->total());

        desk.click("previousEvent");
        QTRY_COMPARE(desk.textOf("playbackEvent"), "Last event: hello is gone");
        QTRY_VERIFY(!recording.staleness()->isStale());
        QVERIFY(!recording.units()->find("hello.service"));
        desk.press(Qt::Key_Comma, Qt::ControlModifier);
        QTRY_VERIFY(recording.units()->find("hello.service"));
        desk.item("recordingBar")->setProperty("speed", 600);
        desk.click("playButton");
        QTRY_VERIFY(!recording.units()->find("hello.service"));
        desk.stage.go("store");
        QVERIFY(desk.says("Not recorded in this capture"));

        QSignalSpy failed(&recording, &ConsoleSession::failed);
        desk.stage.clusters().openCapture(
            QUrl::fromLocalFile(qEnvironmentVariable("QD_SOURCE_DIR") + "/README.md"));
        QVERIFY(failed.value(0).value(1).toString().endsWith("not a Quarterdeck capture"));
    }

    void usageFollowsTheSlider()
    {
        Desk desk;
        desk.connector.clock().advanceWall(-120'000); // the demo's history ends at its start time
        desk.stage.clusters().setRecording(true);
        QVERIFY(desk.connected());
        const QTemporaryDir directory;
        const QUrl file = QUrl::fromLocalFile(directory.filePath("usage.qdcapture"));
        QSignalSpy saved(&desk.session(), &ConsoleSession::done);
        for (const int count : {1, 2}) {
            desk.stage.clusters().saveCapture(file);
            QTRY_COMPARE(saved.size(), count);
            desk.connector.clock().advanceWall(120'000);
        }
        desk.stage.clusters().openCapture(file);
        QTRY_VERIFY(desk.session().isRecorded());
        models::UsageHistoryModel usage;
        usage.setSession(&desk.session());
        usage.setProperty("kind", "cluster");
        usage.setProperty("active", true);
        const auto field = [&usage](const char *name) {
            return usage.property("history").toMap().value(name);
        };
        QTRY_VERIFY(field("end").isValid());
        const qint64 end = field("end").toLongLong();
        const qint64 stepMs = field("stepSeconds").toLongLong() * 1000;
        const QVariantList all = field("cpuMillicores").toList();

        capture::ReplayClient &replay = *desk.session().replay();
        replay.seek(end - 3 * stepMs + 1);
        QCOMPARE(replay.position(), end - 3 * stepMs + 1);
        QTRY_COMPARE(field("end").toLongLong(), end - 3 * stepMs);
        QCOMPARE(field("cpuMillicores").toList().mid(3), all.first(all.size() - 3));
    }

    void theWindowRemembersItsGeometry()
    {
        const QTemporaryDir directory;
        const QRect geometry(20, 30, 960, 640);
        for (const bool isFirst : {true, false}) {
            window::Look look(directory.path());
            QQuickWindow window;
            window.resize(look.size());
            window.show();
            look.followGeometry(&window);
            if (isFirst)
                window.setGeometry(geometry);
            QTRY_COMPARE(window.geometry(), geometry);
            window.close();
        }
    }
};

QD_GUI_TEST_MAIN(TestClustersWindow)
#include "tst_clusters_window.moc"
