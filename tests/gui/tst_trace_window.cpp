// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/api/methods/trace.h"
#include "tests/support/systems.h"

#include <QTemporaryDir>

using namespace qd;
using qd::test::Desk;

namespace {

bool openTraceTab(Desk &desk)
{
    if (!desk.connected())
        return false;
    desk.stage.go("containers");
    if (!desk.says("5 of 8 running"))
        return false;
    QQuickItem *const view = desk.item("containerTable");
    auto *const table = view->property("model").value<models::LiveTable *>();
    table->setCurrentKey(table->matching("web-1", 1).value(0));
    view->forceActiveFocus();
    desk.press(Qt::Key_6);
    return true;
}

} // namespace

class TestTraceWindow : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*"))); }

    void theNodeTracesOnlyWhileTheTabIsVisible()
    {
        Desk desk;
        QVERIFY(openTraceTab(desk));
        QVERIFY(desk.says("nginx -s reload"));
        QCOMPARE(
            desk.client().lastRequest("trace.capture").value("filter").toString(),
            "container.id=c4719afa76fa");
        api::TraceFrame frame{.version = 1, .intervalMs = 2000};
        frame.sources = QStringList{"cpu", "io", "network", "commands"};
        frame.unavailable.insert("network", "No sock_diag.");
        frame.records = {{.type = "process", .pid = 7, .name = "<b>x", .cpuMs = 500, .bytes = 0}};
        Q_EMIT desk.client().stream("trace.capture")->received(api::toJsonLine(frame));
        QVERIFY(desk.says("Network I/O is not available. No sock_diag."));
        QVERIFY(desk.says("<b>x, PID 7: CPU 25.0%, file I/O 0 B/s, network I/O n/a"));
        desk.press(Qt::Key_1);
        QTRY_VERIFY(!desk.client().stream("trace.capture"));
    }

    void aSavedTraceCanBeOpened()
    {
        Desk desk;
        QVERIFY(openTraceTab(desk));
        QVERIFY(desk.says("nginx -s reload"));
        const QTemporaryDir directory;
        const QUrl file = QUrl::fromLocalFile(directory.filePath("web.trace"));
        QMetaObject::invokeMethod(desk.item("saveTraceFile"), "chosen", Q_ARG(QUrl, file));
        QVERIFY(QFile::exists(file.toLocalFile()));
        QVERIFY(qd::test::isPrivate(file.toLocalFile()));
        desk.press(Qt::Key_1);
        QTRY_VERIFY(!desk.accessible().contains("nginx -s reload"));
        QMetaObject::invokeMethod(desk.item("openTraceFile"), "chosen", Q_ARG(QUrl, file));
        QVERIFY(desk.says("nginx -s reload"));
    }

    void aFailedTraceShowsNoFigures()
    {
        Desk desk;
        QVERIFY(openTraceTab(desk));
        QVERIFY(desk.says("nginx -s reload"));
        Q_EMIT desk.client().stream("trace.capture")->ended({code::io, "The probe failed"});
        QVERIFY(desk.says("The probe failed"));
        QVERIFY(!desk.accessible().contains("nginx -s reload"));
    }
};

QD_GUI_TEST_MAIN(TestTraceWindow)
#include "tst_trace_window.moc"
