// SPDX-License-Identifier: GPL-3.0-or-later
// The engine on a message bus: a real dbus-daemon, which may end and come again.
#include "agent/units/bus/object_path.h"
#include "agent/units/bus/system_bus.h"
#include "tests/support/proof.h"

#include <QDBusPendingCall>
#include <QProcess>
#include <QSignalSpy>
#include <QStandardPaths>
#include <QTemporaryDir>
#include <QTest>

using namespace qd::units::bus;

namespace {

constexpr int kPatienceMs = 20'000;

/// Answers everything, with nothing.
class Anything final : public QDBusVirtualObject {
public:
    QString introspect(const QString &) const override { return {}; }
    bool handleMessage(const QDBusMessage &message, const QDBusConnection &connection) override
    {
        return connection.send(message.createReply());
    }
};

QByteArray configurationFor(const QString &socket)
{
    return "<busconfig><listen>unix:path=" + socket.toUtf8() +
           "</listen><policy context=\"default\"><allow own=\"*\"/>"
           "<allow send_destination=\"*\"/><allow eavesdrop=\"true\"/></policy></busconfig>";
}

} // namespace

class TestSystemBus : public QObject {
    Q_OBJECT

private Q_SLOTS:
    /// What it has asked the engine to keep is let go of then.
    void aClientThatLeavesIsMissedOnTheNextBusToo()
    {
        const QString program = QStandardPaths::findExecutable(QStringLiteral("dbus-daemon"));
        if (program.isEmpty())
            QSKIP("dbus-daemon is not installed");
        QTemporaryDir dir;
        const QString socket = dir.filePath(QStringLiteral("bus"));
        QFile file(dir.filePath(QStringLiteral("bus.conf")));
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write(configurationFor(socket));
        file.close();
        Anything object;
        SystemBus bus(&object);
        bus.join(socket);
        for (int life = 0; life < 2; ++life) {
            QProcess daemon;
            daemon.start(program, {"--nofork", "--config-file=" + file.fileName()});
            QSignalSpy gone(&bus, &SystemBus::clientGone);
            QString client;
            QTRY_VERIFY_WITH_TIMEOUT(!(client = callOnce(socket)).isEmpty(), kPatienceMs);
            QTRY_VERIFY_WITH_TIMEOUT(gone.contains(QVariantList{client}), kPatienceMs);
            daemon.kill(); // the next one is there before the engine looks
            QTRY_COMPARE_WITH_TIMEOUT(daemon.state(), QProcess::NotRunning, kPatienceMs);
        }
    }

private:
    /// Calls the engine and goes; gives the name that it had on the bus, nothing without an answer.
    static QString callOnce(const QString &socket)
    {
        const QString name = QStringLiteral("client");
        QString out;
        {
            const auto client =
                QDBusConnection::connectToBus(QStringLiteral("unix:path=") + socket, name);
            const QDBusPendingCall call = client.asyncCall(
                QDBusMessage::createMethodCall(kService, QStringLiteral("/x"), {}, "Anything"));
            if (QTest::qWaitFor([&call] { return call.isFinished(); }, kPatienceMs) &&
                !call.isError())
                out = client.baseService();
        }
        QDBusConnection::disconnectFromBus(name);
        return out;
    }
};

QD_TEST_MAIN(TestSystemBus)
#include "tst_system_bus.moc"
