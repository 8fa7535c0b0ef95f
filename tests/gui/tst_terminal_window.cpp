// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/shell_list.h"
#include "desk.h"
#include "ssh_server.h"

#include <QClipboard>

using namespace qd;
using qd::terminal::ShellTab;
using qd::test::Desk;
using qd::test::SshServer;

namespace {

constexpr int kPatienceMs = 30'000;
const QString kNode = QStringLiteral("127.0.0.11"); // the first one of the invented cluster

/// A window whose first node has an SSH server.
struct SshDesk : Desk {
    explicit SshDesk(const SshServer &server) { stage.shells().setProperty("port", server.port); }
    terminal::ShellList &tabs()
    {
        if (!isShown("terminal"))
            stage.go(QStringLiteral("terminal"));
        return *item("terminal")->findChild<terminal::ShellList *>();
    }
    ShellTab *shell() { return tabs().current(); }
    bool is(ShellTab::Phase phase)
    {
        return QTest::qWaitFor(
            [&] { return shell() != nullptr && shell()->phase() == phase; }, kPatienceMs);
    }
    bool opensShell()
    {
        stage.go(QStringLiteral("terminal"));
        press(Qt::Key_N, Qt::ControlModifier | Qt::ShiftModifier);
        QMetaObject::invokeMethod(item("shellTransport"), "chosen", Q_ARG(QString, "ssh"));
        const auto before = tabs().tabs().size();
        click("openShell");
        return QTest::qWaitFor([&] { return tabs().tabs().size() > before; }, kPatienceMs);
    }
    bool shows(const QString &text)
    {
        const bool isThere =
            QTest::qWaitFor([&] { return accessible().contains(text); }, kPatienceMs);
        if (!isThere)
            qWarning().noquote() << "the terminal shows:" << accessible();
        return isThere;
    }
};

} // namespace

/// Terminals: a shell on a real SSH server, by keys and the mouse.
class TestTerminalWindow : public QObject {
    Q_OBJECT

    std::unique_ptr<SshServer> m_server;

private Q_SLOTS:
    void initTestCase()
    {
        m_server = std::make_unique<SshServer>(kNode);
        QVERIFY2(m_server->listens(), qPrintable(m_server->read("log")));
        qputenv("FLEETCTL_SSH_USERNAME", SshServer::run({"id", "-un"}).toUtf8());
        qputenv("FLEETCTL_SSH_KEY_FILE", m_server->path("user").toUtf8());
        const QString key = m_server->read("host.pub").section(u' ', 0, 1);
        m_server->write(
            "known", QStringLiteral("[%1]:%2 %3\n").arg(kNode).arg(m_server->port).arg(key));
    }
    void init() { qputenv("FLEETCTL_KNOWN_HOSTS_FILE", m_server->path("known").toUtf8()); }
    void cleanupTestCase() { m_server.reset(); }

    void anAdminsShellUsesTheControlConnection()
    {
        QD_PROVES("A2");
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        Q_EMIT desk.session().showObject("shell", "hello.service", "node-2");
        QVERIFY(desk.is(ShellTab::Open));
        QVERIFY(desk.shows("root@harbour:/#"));
        QCOMPARE(desk.shell()->place(), "hello.service on node-2");
        QCOMPARE(desk.client().lastRequest("node.shell")[u"unit"_qs].toString(), "hello.service");
        demo::CannedStream *stream = desk.client().stream("node.shell");
        QTRY_VERIFY(desk.item("terminalView")->hasActiveFocus());
        desk.type("g");
        QTRY_VERIFY(stream->written.contains(QByteArray("\0\0\0\1g", 5)));
        Q_EMIT stream->received("{\"result\":\"signal\",\"status\":9}\n");
        Q_EMIT stream->ended({});
        QTRY_COMPARE(desk.textOf("shellTrouble"), "The shell exited with status 137.");
        desk.click("shellAgain");
        QVERIFY(desk.is(ShellTab::Open));
        desk.press(Qt::Key_W, Qt::ControlModifier | Qt::ShiftModifier);
        QTRY_COMPARE(desk.client().stream("node.shell"), nullptr);
    }

    void aNewKeyIsAskedAboutOnce()
    {
        qputenv("FLEETCTL_KNOWN_HOSTS_FILE", m_server->path("none-yet").toUtf8());
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        QVERIFY(desk.opensShell());
        QVERIFY(desk.is(ShellTab::Asking));
        const QString told = SshServer::run({"ssh-keygen", "-l", "-f", m_server->path("host.pub")})
                                 .section(u' ', 1, 1);
        QVERIFY(told.startsWith(QStringLiteral("SHA256:")));
        QVERIFY(desk.shows(told));
        desk.press(Qt::Key_Escape);
        QVERIFY(desk.is(ShellTab::Ended));
        QVERIFY(desk.textOf("shellTrouble").endsWith(QStringLiteral("was not trusted.")));
        desk.click("shellAgain");
        QVERIFY(desk.is(ShellTab::Asking));
        desk.click("trustKey");
        QVERIFY(desk.is(ShellTab::Open));
        QVERIFY(desk.opensShell()); // a second one, which knows the key
        QVERIFY(desk.is(ShellTab::Open));
        QCOMPARE(desk.tabs().tabs().size(), 2);
    }

    void whatIsTypedRunsThere()
    {
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        QVERIFY(desk.opensShell());
        QVERIFY(desk.is(ShellTab::Open));
        QTRY_VERIFY(desk.item("terminalView")->hasActiveFocus());
        desk.type(QStringLiteral(
            "echo \"/? $((6*7)) k\"; stty size\n")); // "/" and "?" are keys elsewhere
        QVERIFY(desk.shows(QStringLiteral("/? 42 k")));
        const terminal::Size size = desk.shell()->screen().size();
        QVERIFY(size.columns > 80 && size.rows > 24);
        QVERIFY(desk.shows(QStringLiteral("%1 %2").arg(size.rows).arg(size.columns)));
        // It hears of another size.
        desk.window()->resize(1000, 640);
        QTRY_VERIFY(desk.shell()->screen().size().columns < size.columns);
        const terminal::Size smaller = desk.shell()->screen().size();
        desk.type(QStringLiteral("stty size\n"));
        QVERIFY(desk.shows(QStringLiteral("%1 %2").arg(smaller.rows).arg(smaller.columns)));
        desk.type(QStringLiteral("exit 3\n"));
        QVERIFY(desk.is(ShellTab::Ended));
        QCOMPARE(desk.textOf("shellTrouble"), QStringLiteral("The shell exited with status 3."));
    }

    void textIsSelectedCopiedAndPasted()
    {
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        ShellTab *shell = desk.tabs().addSsh(kNode, QStringLiteral("node-1"));
        desk.press(Qt::Key_9, Qt::ControlModifier);
        QQuickItem *view = desk.item("terminalView");
        QVERIFY(view != nullptr);
        shell->replay("see /etc/hosts now");
        const QPoint word = view->mapToScene({view->width() / 100, 5}).toPoint();
        const double letter = view->width() / shell->screen().size().columns;
        QTest::mouseDClick(desk.window(), Qt::LeftButton, {}, word + QPoint(int(letter * 6), 0));
        desk.press(Qt::Key_C, Qt::ControlModifier | Qt::ShiftModifier);
        QCOMPARE(QGuiApplication::clipboard()->text(), QStringLiteral("/etc/hosts"));
        // What has gone by is scrolled to, and a key leads back.
        for (int i = 0; i < 200; ++i)
            shell->replay("\r\nline " + QByteArray::number(i));
        QVERIFY(desk.shows(QStringLiteral("line 199")));
        for (int i = 0; i < 20; ++i)
            desk.press(Qt::Key_PageUp, Qt::ShiftModifier);
        QVERIFY(desk.shows(QStringLiteral("see /etc/hosts now")));
        desk.press(Qt::Key_Space);
        QVERIFY(desk.shows(QStringLiteral("line 199")));
    }

    void whoIsNotLetInIsTold()
    {
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        desk.stage.shells().setProperty("keyFile", m_server->path("stranger"));
        QVERIFY(desk.opensShell());
        QVERIFY(desk.is(ShellTab::Ended));
        QVERIFY(desk.textOf("shellTrouble").endsWith(QStringLiteral("rejected all of your keys.")));
    }

    void aChangedKeyIsNotConnectedTo()
    {
        const QString right = m_server->read("host.pub").section(u' ', 1, 1);
        const QString other = m_server->read("stranger.pub").section(u' ', 1, 1);
        m_server->write("changed", m_server->read("known").replace(right, other));
        qputenv("FLEETCTL_KNOWN_HOSTS_FILE", m_server->path("changed").toUtf8());
        SshDesk desk(*m_server);
        QVERIFY(desk.connected());
        QVERIFY(desk.opensShell());
        QVERIFY(desk.is(ShellTab::Ended));
        QVERIFY(desk.textOf("shellTrouble").contains(QStringLiteral("DOING SOMETHING NASTY")));
    }
};

QD_GUI_TEST_MAIN(TestTerminalWindow)
#include "tst_terminal_window.moc"
