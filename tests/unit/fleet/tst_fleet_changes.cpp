// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/machine_patch.h"
#include "agent/fleet/http/server.h"
#include "agent/fleet/http/unit_request.h"
#include "shared/formats/unitfile/unit_file.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_node.h"

#include <QLocalSocket>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

/// `value` is JSON string content.
QByteArray unitWithCommand(const QByteArray &value)
{
    return R"({"options":[{"section":"Service","name":"ExecStart","value":")" + value +
           R"("},{"section":"Service","name":"Restart","value":"always"}]})";
}

/// The whole response.
QByteArray
sendRequest(const QString &socketPath, const QByteArray &line, const QByteArray &body = {})
{
    QLocalSocket socket;
    socket.connectToServer(socketPath);
    socket.write(
        line + " HTTP/1.1\r\nHost: fleet\r\nConnection: close\r\n" +
        "Content-Type: application/json\r\nContent-Length: " + QByteArray::number(body.size()) +
        "\r\n\r\n" + body);
    QByteArray response;
    const bool ended = qd::test::waitFor([&] {
        response += socket.readAll();
        return socket.state() == QLocalSocket::UnconnectedState;
    });
    return ended ? response : QByteArray();
}

} // namespace

class TestFleetChanges : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aValueMayHaveContinuationLines()
    {
        for (const char *value :
             {R"(/bin/sleep \\\n  999)", R"(/bin/sleep \\\n\\\n999\\\n)",
              R"(/bin/sleep \\\n# a comment \\\n999)"}) {
            const auto unit = v1::readUnitRequest(unitWithCommand(value));
            QVERIFY2(unit.has_value(), value);
            const unitfile::UnitFile file = unitfile::parse(unit->text.value_or(QByteArray()));
            QCOMPARE(file.value("Service", "ExecStart").simplified(), "/bin/sleep 999");
            QCOMPARE(file.value("Service", "Restart"), "always");
        }
    }

    void aValueMayNotAddOrSwallowLines()
    {
        for (const char *value :
             {R"(a\nUser=root)", R"(a \\\nb\nUser=root)", R"(a \\\nb\n[Unit])", R"(a \\\\\nb)",
              R"(a \\\nb \\)"})
            QVERIFY2(!v1::readUnitRequest(unitWithCommand(value)), value);
    }

    void changesAreReportedWithTheirStatus()
    {
        const QTemporaryDir directory;
        const QString socket = directory.filePath("fleet.sock");
        ManualClock clock;
        SharedLog log{clock};
        FleetNode node{1, log, clock, 30};
        node.start({});
        v1::Api api("1.0.0", *node.service, node.store, [] { return true; });
        v1::Server server({QHostAddress(QHostAddress::LocalHost), 0, socket}, api);
        QStringList reported;
        server.setChangeObserver([&reported](const http::Change &change) {
            QVERIFY(change.caller.startsWith(QString("uid %1").arg(geteuid())));
            QCOMPARE(change.protocol, "fleet");
            reported.append(
                QString("%1 %2 %3").arg(change.action, change.target).arg(change.status));
        });
        QVERIFY(server.start().has_value());
        QTRY_VERIFY(!node.service->state().machines().isEmpty());

        sendRequest(socket, "PUT /fleet/v1/units/a.service", unitWithCommand("/bin/true"));
        sendRequest(socket, "GET /fleet/v1/units/a.service");
        sendRequest(socket, "PUT /v1-alpha/units/%61.service", R"({"desiredState":"launched"})");
        sendRequest(socket, "DELETE /fleet/v1/units/a.service");
        sendRequest(socket, "DELETE /fleet/v1/units/b.service");
        const QByteArray patched = sendRequest(
            socket, "PATCH /fleet/v1/machines",
            R"([{"Op":"add","Path":"/m1/metadata/foo","Value":{"value":"bar"}}])");
        QVERIFY(patched.contains("\r\nContent-Type: application/json\r\n"));
        const QStringList expected{
            "unit.submit a.service 201", "unit.set-launched a.service 204",
            "unit.destroy a.service 204", "unit.destroy b.service 404", "machine.metadata m1 204"};
        QCOMPARE(reported, expected);
    }
};

QD_TEST_MAIN(TestFleetChanges)
#include "tst_fleet_changes.moc"
