// SPDX-License-Identifier: GPL-3.0-or-later
// fleetd's HTTP API, as fleetctl and the programs of its time ask it.
#include "agent/fleet/http/machine_patch.h"
#include "agent/fleet/http/page.h"
#include "agent/fleet/http/resources.h"
#include "agent/fleet/http/server.h"
#include "agent/fleet/http/unit_request.h"
#include "shared/net/http/client.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_node.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QLocalSocket>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

const QByteArray kUnit = "/fleet/v1/units/hello.service";
const QByteArray kOptions =
    R"("options":[{"section":"Unit","name":"Description","value":"Says <hello>"},)"
    R"({"section":"Service","name":"ExecStart","value":"/bin/sleep 100"}])";

struct Reply {
    int status = 0;
    QByteArray fields;
    QByteArray body;

    QString message() const
    {
        const QJsonObject error =
            QJsonDocument::fromJson(body).object().value(QLatin1String("error")).toObject();
        return error.value(QLatin1String("message")).toString();
    }
};

/// One machine of a cluster, and fleet's server on it, asked at its local socket.
struct Fleetd {
    QTemporaryDir dir;
    ManualClock clock;
    SharedLog log{clock};
    FleetNode node{1, log, clock, 30};
    bool inTouch = true;
    std::unique_ptr<v1::Api> api;
    std::unique_ptr<v1::Server> server;

    Fleetd()
    {
        node.start({{QStringLiteral("region"), QStringLiteral("east")}});
        v1::Server::Setup setup;
        setup.address = QHostAddress::LocalHost;
        setup.port = 0;
        setup.socket = dir.filePath(QStringLiteral("fleet.sock"));
        api = std::make_unique<v1::Api>(
            QStringLiteral("1.0.0"), *node.service, node.store, [this] { return inTouch; });
        server = std::make_unique<v1::Server>(setup, *api);
    }
    bool start()
    {
        return server->start().has_value() &&
               qd::test::waitFor([this] { return !node.service->state().machines().isEmpty(); });
    }
    Reply
    ask(const QByteArray &verb, const QByteArray &path, const QByteArray &body = {},
        const QByteArray &type = "Content-Type: application/json\r\n") const
    {
        QLocalSocket socket;
        socket.connectToServer(dir.filePath(QStringLiteral("fleet.sock")));
        socket.write(
            verb + ' ' + path + " HTTP/1.1\r\nHost: domain-sock\r\nConnection: close\r\n" +
            (body.isEmpty()
                 ? QByteArray()
                 : type + "Content-Length: " + QByteArray::number(body.size()) + "\r\n") +
            "\r\n" + body);
        QByteArray all;
        const bool whole = qd::test::waitFor([&] {
            all += socket.readAll();
            return socket.state() == QLocalSocket::UnconnectedState;
        });
        const qsizetype head = all.indexOf("\r\n\r\n");
        return whole && head > 0 ? Reply{all.mid(9, 3).toInt(), all.left(head), all.mid(head + 4)}
                                 : Reply{};
    }
    Reply get(const QByteArray &path) const { return ask("GET", path); }
};

/// The unit is named after the machine, which tells of it.
void addMachineWithUnit(ClusterState &state, const QString &id)
{
    const QString unit = id + QStringLiteral(".service");
    state.apply(state.keys().machineObject(id), encode(MachineDocument{id, {}, {}, {}}));
    state.apply(state.keys().jobObject(unit), encodeJob(unit, QString(40, u'f')));
    state.apply(state.keys().state(unit, id), encode(StateDocument()));
}

} // namespace

class TestFleetV1 : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aPageIsNamedByItsToken()
    {
        QCOMPARE(v1::pageToken(2), QByteArray("ZAACAA=="));
        QCOMPARE(v1::pageIn("nextPageToken=ZAACAA%3D%3D").value(), 2);
        QCOMPARE(v1::pageIn("alt=json").value(), 1);
        const auto complaint = [](const char *query) { return v1::pageIn(query).error().message; };
        QCOMPARE(complaint("nextPageToken=CgACAA=="), QStringLiteral("token limit must be 100"));
        QVERIFY(complaint("nextPageToken=ZAAAAA==").startsWith(QStringLiteral("token page")));
        QVERIFY(complaint("nextPageToken=ZAACAA==&nextPageToken=ZAACAA==")
                    .startsWith(QStringLiteral("too many")));
        QVERIFY(complaint("nextPageToken=%21").startsWith(QStringLiteral("invalid")));
        // A last page that is full is followed by an empty one.
        QCOMPARE(v1::rowsOf(2, 200).next, std::optional(3));
        QCOMPARE(v1::rowsOf(3, 200).end, 0);
        QCOMPARE(v1::rowsOf(3, 201).end, 201);
    }

    void allPagesTogetherWalkTheClusterOnce()
    {
        constexpr int kPages = 10;
        constexpr int kRows = kPages * v1::kPageRows;
        ClusterState state;
        for (int i = 0; i < kRows; ++i)
            addMachineWithUnit(state, QString::number(kRows + i));
        const quint64 before = state.looks();
        for (int page = 1; page <= kPages; ++page) {
            const QByteArray first = QByteArray::number(kRows + (page - 1) * v1::kPageRows);
            QVERIFY(v1::machinesJson(state, page).contains("[{\"id\":\"" + first));
            QVERIFY(v1::unitsJson(state, page).contains(first + ".service"));
            QVERIFY(v1::statesJson(state, {}, page).contains(first + ".service"));
            StateDocument news; // in a cluster that lives
            news.mainPid = page;
            state.apply(
                state.keys().state(QStringLiteral("1000.service"), QStringLiteral("1000")),
                encode(news));
        }
        QCOMPARE(state.looks() - before, quint64(3 * kRows));
    }

    void aPageShowsWhatHasComeAndGoneSinceTheLast()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        const QString id = QStringLiteral("new");
        const QString unit = QStringLiteral("new.service");
        const auto listed = [&state] {
            return QList<bool>{
                v1::machinesJson(state, 1).contains("new"), v1::unitsJson(state, 1).contains("new"),
                v1::statesJson(state, {}, 1).contains("new")};
        };
        QCOMPARE(listed(), (QList<bool>{false, false, false}));
        addMachineWithUnit(state, id);
        QCOMPARE(listed(), (QList<bool>{true, true, true}));
        QVERIFY(!v1::statesJson(state, {{}, QStringLiteral("other")}, 1).contains("new"));
        QCOMPARE(listed(), (QList<bool>{true, true, true}));
        state.apply(keys.state(unit, id), std::nullopt);
        state.apply(keys.machine(id), std::nullopt);
        QCOMPARE(listed(), (QList<bool>{false, true, false}));
        for (const QString &key : {keys.job(unit), keys.jobObject(unit)}) {
            addMachineWithUnit(state, id);
            QCOMPARE(listed(), (QList<bool>{true, true, true}));
            state.apply(key, std::nullopt);
            QCOMPARE(listed(), (QList<bool>{true, false, false}));
        }
        addMachineWithUnit(state, id);
        QCOMPARE(listed(), (QList<bool>{true, true, true}));
        state.clear();
        QCOMPARE(listed(), (QList<bool>{false, false, false}));
    }

    void whereTheStoreAsksForAPasswordOnlyTheSocketAnswers()
    {
        struct Stranger final : http::Client {
            QByteArray address() const override { return "10.0.0.9"; }
            bool isEncrypted() const override { return false; }
            QByteArray certificateName() const override { return {}; }
        };
        Fleetd fleetd;
        QVERIFY(fleetd.start());
        const Stranger stranger;
        http::Request request;
        request.method = http::Method::Get;
        request.path = "/fleet/v1/units";
        request.client = &stranger;
        int status = 0;
        const auto ask = [&] {
            fleetd.api->handle(
                request, [&status](const http::Response &response) { status = response.status; });
            return status;
        };
        QCOMPARE(ask(), 200);
        fleetd.api->setGuard([] { return true; });
        QCOMPARE(ask(), 403);
        QCOMPARE(fleetd.get("/fleet/v1/units").status, 200);
    }

    void aUnitLivesAsFleetctlHasIt()
    {
        QD_PROVES("F79");
        Fleetd fleetd;
        QVERIFY(fleetd.start());
        QCOMPARE(fleetd.get(kUnit).status, 404);
        QCOMPARE(fleetd.get(kUnit).message(), QStringLiteral("unit does not exist"));
        QCOMPARE(fleetd.get("/fleet/v1/units?alt=json").body, QByteArray("{}"));
        QCOMPARE(fleetd.ask("PUT", kUnit, R"({"desiredState":"launched"})").status, 409);

        const Reply made = fleetd.ask(
            "PUT", kUnit + "?alt=json", "{\"name\":\"hello.service\"," + kOptions + "}\n");
        QCOMPARE(made.status, 201);
        QCOMPARE(made.body, QByteArray());
        QVERIFY(made.fields.contains("Server: fleetd/1.0.0"));
        const QByteArray shown =
            R"({"currentState":"inactive","desiredState":"inactive","name":"hello.service",)"
            R"("options":[)"
            R"({"name":"Description","section":"Unit","value":"Says \u003chello\u003e"},)"
            R"({"name":"ExecStart","section":"Service","value":"/bin/sleep 100"}]})";
        QCOMPARE(fleetd.get(kUnit).body, shown);
        QCOMPARE(fleetd.get("/v1-alpha/units").body, "{\"units\":[" + shown + "]}");
        QCOMPARE(fleetd.get("/fleet/v1/state").body, QByteArray("{}"));

        const QByteArray launch = R"({"desiredState":"launched","name":"hello.service"})";
        QCOMPARE(fleetd.ask("PUT", kUnit, launch).status, 204);
        QTRY_VERIFY(fleetd.get(kUnit).body.contains(R"("currentState":"launched")"));
        QVERIFY(fleetd.get(kUnit).body.contains("\"machineID\":\"" + idOf(1).toLatin1() + '"'));
        QTRY_VERIFY(
            fleetd.get("/fleet/v1/state/hello.service")
                .body.contains(R"("systemdActiveState":"active","systemdLoadState":"loaded")"));
        QVERIFY(fleetd.get("/fleet/v1/state?unitName=hello.service")
                    .body.startsWith(R"({"states":[{"hash":)"));
        QCOMPARE(fleetd.get("/fleet/v1/state?machineID=other").body, QByteArray("{}"));

        // Another text takes the unit's place.
        QCOMPARE(
            fleetd
                .ask(
                    "PUT", kUnit,
                    R"({"options":[{"section":"Service","name":"ExecStart","value":"/bin/true"}]})")
                .status,
            201);
        QVERIFY(fleetd.get(kUnit).body.contains("/bin/true"));
        QCOMPARE(fleetd.ask("DELETE", kUnit).status, 204);
        QCOMPARE(fleetd.ask("DELETE", kUnit).status, 404);
    }

    void aJobThatHasEndedWellIsLaunchedAlsoWithoutItsMachine()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        const QString job = QStringLiteral("import.service");
        const QString text = QStringLiteral("[Service]\nType=oneshot\n[X-Fleet]\nRunOnce=true\n");
        StateDocument result;
        result.activeState = QStringLiteral("inactive");
        result.machineId = idOf(1);
        result.unitHash = unitfile::fleetHash(text.toUtf8());
        state.apply(keys.unit(result.unitHash), encodeUnitText(text));
        state.apply(keys.jobObject(job), encodeJob(job, result.unitHash));
        state.apply(keys.targetState(job), QByteArray("launched"));
        QVERIFY(v1::unitJson(state, job)->contains(R"("currentState":"inactive")")); // it waits
        QVERIFY(!v1::stateJson(state, job));
        state.apply(keys.result(job), encode(result));
        QVERIFY(v1::unitJson(state, job)->contains(R"("currentState":"launched")"));
        QVERIFY(v1::stateJson(state, job)->contains(R"("systemdActiveState":"inactive")"));
    }

    void whatCannotBeDoneIsSaid_data()
    {
        QTest::addColumn<QByteArray>("verb");
        QTest::addColumn<QByteArray>("path");
        QTest::addColumn<QByteArray>("body");
        QTest::addColumn<int>("status");
        QTest::addColumn<QString>("message");
        const auto row = [](const char *verb, const char *path, const QByteArray &body, int status,
                            const char *message) {
            const QByteArray name = QByteArray(verb) + ' ' + path + ' ' + body.left(60);
            QTest::newRow(name.constData()) << QByteArray(verb) << QByteArray(path) << body
                                            << status << QString::fromLatin1(message);
        };
        row("GET", "/", {}, 405, "");
        row("GET", "/fleet/v1", {}, 405, "");
        row("GET", "/fleet/v1/", {}, 404, "");
        row("GET", "/fleet/v1/units/", {}, 404, "");
        row("GET", "/fleet/v1/nothing", {}, 404, "");
        row("POST", "/fleet/v1/units", {}, 405, "");
        row("POST", "/fleet/v1/discovery", {}, 400,
            "only HTTP GET supported against this resource");
        row("GET", "/fleet/v1/state/none.service", {}, 404, "unit does not exist");
        row("GET", "/fleet/v1/explain/none.service", {}, 404, "unit does not exist");
        row("GET", "/fleet/v1/explain", {}, 404, "");
        row("GET", "/fleet/v1/units?nextPageToken=CgACAA==", {}, 400, "token limit must be 100");
        row("PUT", "/fleet/v1/units/a.service", "{", 400, "unable to decode body");
        row("PUT", "/fleet/v1/units/a.service", R"({"name":"b.service"})", 400,
            R"(name in URL "a.service" differs from unit name in request body "b.service")");
        row("PUT", "/fleet/v1/units/a", '{' + kOptions + '}', 400, "unit name must contain");
        row("PUT", "/fleet/v1/units/a.service", R"({"name":"a.service"})", 409,
            "unit does not exist and options field empty");
        row("PUT", "/fleet/v1/units/a@.service", '{' + kOptions + R"(,"desiredState":"launched"})",
            400, R"(cannot activate template "a@.service")");
        // fleetd stores it, and nobody can read the unit from then on.
        row("PUT", "/fleet/v1/units/a.service", '{' + kOptions + R"(,"desiredState":"asleep"})",
            400, R"(invalid value "asleep" for desiredState)");
        row("PUT", "/fleet/v1/units/a.service",
            R"({"options":[{"section":"Service","name":"ExecStart",)"
            R"("value":"/bin/true\nUser=root"}]})",
            400, "invalid options");
        row("PUT", "/fleet/v1/units/a.service",
            R"({"options":[{"section":"X-Fleet","name":"MachineID","value":"abc"},)"
            R"({"section":"X-Fleet","name":"MachineOf","value":"b.service"}]})",
            400, "MachineID cannot be used with Peers");
    }

    void whatCannotBeDoneIsSaid()
    {
        QFETCH(QByteArray, verb);
        QFETCH(QByteArray, path);
        QFETCH(QByteArray, body);
        if (!m_fleetd) {
            m_fleetd = std::make_unique<Fleetd>();
            QVERIFY(m_fleetd->start());
        }
        const Fleetd &fleetd = *m_fleetd;
        const Reply reply = fleetd.ask(verb, path, body);
        QTEST(reply.status, "status");
        QFETCH(QString, message);
        QVERIFY2(reply.message().startsWith(message), reply.body.constData());
        QVERIFY(reply.body.startsWith(R"({"error":{"code":)"));
        QCOMPARE(fleetd.get("/fleet/v1/units").body, QByteArray("{}"));
    }

    void aBodyMustSayThatItIsJson()
    {
        Fleetd fleetd;
        QVERIFY(fleetd.start());
        const auto put = [&](const QByteArray &type) {
            return fleetd.ask("PUT", kUnit, '{' + kOptions + '}', type).status;
        };
        QCOMPARE(put({}), 415);
        QCOMPARE(put("Content-Type: text/plain\r\n"), 415);
        QCOMPARE(put("Content-Type: application/json\r\nContent-Type: application/json\r\n"), 415);
        QCOMPARE(put("Content-Type: application/json; charset=utf-8\r\n"), 201);
    }

    void metadataIsSetFromOutside()
    {
        Fleetd fleetd;
        QVERIFY(fleetd.start());
        const QByteArray id = idOf(1).toLatin1();
        const auto machine = [&](const QByteArray &metadata) {
            return "{\"machines\":[{\"id\":\"" + id + "\",\"metadata\":" + metadata +
                   ",\"primaryIP\":\"127.0.0.1\"}]}";
        };
        QCOMPARE(fleetd.get("/fleet/v1/machines").body, machine(R"({"region":"east"})"));
        const auto change = [&](const QByteArray &verb, const QByteArray &name,
                                const QByteArray &value) {
            return "{\"op\":\"" + verb + "\",\"path\":\"/" + id + "/metadata/" + name +
                   "\",\"value\":" + value + '}';
        };
        const auto patch = [&](const QByteArray &changes) {
            return fleetd.ask("PATCH", "/fleet/v1/machines", '[' + changes + ']').status;
        };
        // All or nothing.
        QCOMPARE(
            patch(change("add", "disk", "\"ssd\"") + ',' + change("add", "a/b", "\"x\"")), 400);
        QCOMPARE(patch(change("replace", "disk", "\"\"")), 400);
        QCOMPARE(patch(change("move", "disk", "\"ssd\"")), 400);
        for (const char *const nowhere : {"_disk", ".", ".."})
            QCOMPARE(patch(change("add", nowhere, "\"ssd\"")), 400);
        QCOMPARE(fleetd.get("/fleet/v1/machines").body, machine(R"({"region":"east"})"));
        // The form that is documented, and the one that fleetd takes.
        QCOMPARE(
            patch(
                change("add", "disk", "\"ssd\"") + ',' + change("add", "rack", R"({"value":"7"})")),
            204);
        QTRY_COMPARE(
            fleetd.get("/fleet/v1/machines").body,
            machine(R"({"disk":"ssd","rack":"7","region":"east"})"));
        QCOMPARE(patch(change("remove", "region", "null")), 204);
        QTRY_COMPARE(
            fleetd.get("/fleet/v1/machines").body, machine(R"({"disk":"ssd","rack":"7"})"));
    }

    void withoutTheStoreNothingIsAnswered()
    {
        QD_PROVES("F84");
        Fleetd fleetd;
        QVERIFY(fleetd.start());
        QVERIFY(QJsonDocument::fromJson(fleetd.get("/fleet/v1/discovery").body).isObject());
        fleetd.inTouch = false;
        for (const char *path : {"/fleet/v1/units", "/fleet/v1/discovery", "/"}) {
            const Reply reply = fleetd.get(path);
            QCOMPARE(reply.status, 503);
            QCOMPARE(
                reply.message(), QStringLiteral("fleet server unable to communicate with etcd"));
        }
    }

    void cleanupTestCase() { m_fleetd.reset(); }

private:
    std::unique_ptr<Fleetd> m_fleetd; ///< the one that refuses
};

QD_TEST_MAIN(TestFleetV1)
#include "tst_fleet_v1.moc"
