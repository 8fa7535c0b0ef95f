// SPDX-License-Identifier: GPL-3.0-or-later
// The systemd client and its adapters, against a fake unit engine on a temporary socket.
#include "agent/host/cloudconfig/engine_bus.h"
#include "agent/host/systemd/client.h"
#include "agent/host/systemd/engine_bus.h"
#include "agent/units/bus/call.h"
#include "agent/units/bus/private_bus.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/unix_address.h"
#include "tests/support/proof.h"

#include <QDBusObjectPath>
#include <QDBusVirtualObject>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <future>

using namespace qd;

namespace {

constexpr quint32 kJobId = 7;

QVariant jobPath()
{
    return QVariant::fromValue(QDBusObjectPath("/org/freedesktop/systemd1/job/7"));
}

/// Replies to every call with job 7, unless the method is listed in `errors`.
class FakeEngine final : public QDBusVirtualObject {
public:
    QStringList calls;
    QMap<QString, QString> errors; ///< D-Bus error name by method
    std::function<void()> beforeReply;
    bool holdsReplies = false;
    std::vector<units::bus::Call> held;

    QString introspect(const QString &) const override { return {}; }
    bool handleMessage(const QDBusMessage &message, const QDBusConnection &connection) override
    {
        QStringList words{message.member()};
        for (const QVariant &argument : message.arguments())
            words.append(argument.toString());
        calls.append(message.signature() + ':' + words.join(' '));
        if (beforeReply)
            beforeReply();
        const units::bus::Call call(message, connection);
        if (holdsReplies)
            held.push_back(call);
        else if (errors.contains(message.member()))
            call.fail(errors.value(message.member()), "rejected");
        else
            call.reply({jobPath()});
        return true;
    }
};

/// Runs blocking code on another thread while this one serves the fake engine.
template <class Function>
auto runBlocking(Function function)
{
    auto future = std::async(std::launch::async, function);
    while (future.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        QTest::qWait(5);
    return future.get();
}

template <class T>
QString outcome(const Result<T> &result)
{
    return result ? QStringLiteral("ok") : result.error().code;
}

} // namespace

class TestSystemdClient : public QObject {
    Q_OBJECT
    QTemporaryDir m_directory;
    std::unique_ptr<FakeEngine> m_engine;
    std::unique_ptr<units::bus::PrivateBus> m_server;
    QStringList m_events;

    QString socket() const { return m_directory.filePath("engine.sock"); }
    void finishJob(quint32 id, const QString &result)
    {
        QDBusMessage signal = QDBusMessage::createSignal(
            "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager", "JobRemoved");
        signal.setArguments({id, jobPath(), QStringLiteral("a.service"), result});
        m_server->broadcast(signal);
    }
    void startUnit(systemd::Client &client)
    {
        client.runJob(
            "StartUnit", {QStringLiteral("a.service"), QStringLiteral("replace")},
            [this](const Result<quint32> &id) { m_events.append(outcome(id)); },
            [this](quint32, const Result<QString> &result) {
                m_events.append(result ? *result : result.error().code);
            });
    }

private Q_SLOTS:
    void init()
    {
        m_events.clear();
        m_engine = std::make_unique<FakeEngine>();
        m_server = std::make_unique<units::bus::PrivateBus>(m_engine.get());
        QVERIFY(m_server->listen(socket()).has_value());
    }
    void cleanup() { m_server.reset(); }

    void aPeerThatConnectsAsSoonAsTheSocketExistsIsServed()
    {
        for (int round = 0; round < 20; ++round) {
            const QString path = m_directory.filePath(QString::number(round) + ".sock");
            const sockaddr_un address = unixAddress(path.toUtf8()).value_or(sockaddr_un());
            const FileDescriptor peer(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
            [[maybe_unused]] const auto connected = std::async(std::launch::async, [&] {
                const auto *const to = reinterpret_cast<const sockaddr *>(&address);
                const QDeadlineTimer deadline(20'000);
                while (::connect(peer.get(), to, sizeof address) != 0 && !deadline.hasExpired()) {
                }
            });
            units::bus::PrivateBus bus(m_engine.get());
            QVERIFY(bus.listen(path).has_value());
            QTRY_COMPARE(bus.peers(), 1);
        }
    }

    void aCallInFlightEndsAfterCloseAndThenReleasesTheConnection()
    {
        systemd::Client client({socket()}, systemd::Client::Subscription::JobResults);
        QVERIFY(client.open());
        m_engine->holdsReplies = true;
        client.manager(
            "Reload", {}, [this](const auto &reply) { m_events.append(outcome(reply)); });
        QTRY_COMPARE(int(m_engine->held.size()), 1);
        client.close();
        QVERIFY(client.open()); // it waits for the QtDBus thread, which closes connections
        std::exchange(m_engine->held, {}).front().reply({});
        QTRY_COMPARE(m_events, QStringList("ok"));
        client.close();
        m_server->lookForGone(true);
        QTRY_COMPARE(m_server->peers(), 0);
    }

    void callsInFlightAreBoundedAndKeepTheirOrder()
    {
        constexpr int kCalls = 200;
        constexpr int kLimit = systemd::Client::kMaxCallsInFlight;
        systemd::Client client({socket()}, systemd::Client::Subscription::JobResults);
        QVERIFY(client.open());
        // QDBusServer can dispatch the calls that arrive while it accepts a connection after later
        // ones.
        bool isAccepted = false;
        client.manager("Ping", {}, [&isAccepted](const auto &) { isAccepted = true; });
        QTRY_VERIFY(isAccepted);
        m_engine->calls.clear();
        m_engine->holdsReplies = true;
        QStringList expected;
        for (int i = 0; i < kCalls; ++i) {
            expected.append(QStringLiteral("s:RefUnit %1").arg(i));
            client.manager("RefUnit", {QString::number(i)}, [this](const auto &reply) {
                m_events.append(outcome(reply));
            });
        }
        for (int answered = 0; answered < kCalls; answered += kLimit) {
            QTRY_COMPARE(int(m_engine->held.size()), std::min(kLimit, kCalls - answered));
            for (const units::bus::Call &call : std::exchange(m_engine->held, {}))
                call.reply();
        }
        QTRY_COMPARE(m_events.count("ok"), kCalls);
        QCOMPARE(m_engine->calls, expected);
    }

    void queuedCallsFailWhenTheConnectionCloses()
    {
        systemd::Client client({socket()}, systemd::Client::Subscription::JobResults);
        QVERIFY(client.open());
        m_engine->holdsReplies = true;
        for (int i = 0; i < systemd::Client::kMaxCallsInFlight; ++i)
            client.manager("RefUnit", {}, [](const auto &) {});
        client.manager(
            "StartUnit", {}, [this](const auto &reply) { m_events.append(outcome(reply)); });
        QVERIFY(client.open());
        QTRY_COMPARE(m_events, QStringList{code::unreachable});
        QVERIFY(!m_engine->calls.contains(":StartUnit"));
    }

    void everyRequestOfAMergedJobGetsItsResult()
    {
        systemd::Client client({socket()}, systemd::Client::Subscription::JobResults);
        QVERIFY(client.open());
        startUnit(client);
        startUnit(client);
        QTRY_COMPARE(m_events.size(), 2);
        finishJob(kJobId + 1, "done");
        finishJob(kJobId, "failed");
        QTRY_COMPARE(m_events, (QStringList{"ok", "ok", "failed", "failed"}));
    }

    void jobResultMayPrecedeTheReply()
    {
        systemd::Client client({socket()}, systemd::Client::Subscription::JobResults);
        QVERIFY(client.open());
        m_engine->beforeReply = [this] { finishJob(kJobId, "done"); };
        startUnit(client);
        QTRY_COMPARE(m_events, (QStringList{"ok", "done"}));
    }

    void lostConnectionEndsPendingJobs()
    {
        systemd::Client client({socket()}, systemd::Client::Subscription::All);
        QSignalSpy lost(&client, &systemd::Client::lost);
        QVERIFY(client.open());
        startUnit(client);
        QTRY_COMPARE(m_events.size(), 1);
        m_server.reset();
        QTRY_COMPARE(lost.size(), 1);
        startUnit(client);
        QTRY_COMPARE(m_events, (QStringList{"ok", code::unknownOutcome, code::unreachable}));
    }

    void errorCodes_data()
    {
        QTest::addColumn<QString>("clientCode");
        QTest::addColumn<QString>("controlCode");
        QTest::newRow("NoSuchUnit") << code::notFound << code::notFound;
        QTest::newRow("NoSuchJob") << code::io << code::notFound;
        QTest::newRow("InvalidArgs") << code::io << code::badInput;
        QTest::newRow("UnknownMethod") << code::io << code::unsupported;
        QTest::newRow("UnitMasked") << code::io << code::conflict;
        QTest::newRow("NoReply") << code::unreachable << code::nodeUnreachable;
    }
    void errorCodes()
    {
        QFETCH(QString, clientCode);
        QFETCH(QString, controlCode);
        m_engine->errors["StartUnit"] = QStringLiteral("org.example.") + QTest::currentDataTag();
        systemd::Client client({socket()}, systemd::Client::Subscription::All);
        nodeunits::EngineBus control({socket()});
        QVERIFY(client.open() && control.open());
        startUnit(client);
        QTRY_COMPARE(m_events, QStringList{clientCode});
        startUnit(control);
        QTRY_COMPARE(m_events, (QStringList{clientCode, controlCode}));
    }

    void cloudConfigSendsItsCallsInOrder()
    {
        m_engine->beforeReply = [this] { finishJob(kJobId, "failed"); };
        const auto result = runBlocking([path = socket()] {
            cloudconfig::EngineBus bus(path);
            const bool ok = bus.enable("a.service", true) && bus.mask("b.service", false) &&
                            bus.unmask("c.service", true) && bus.reload();
            return ok ? bus.run("try-restart", "a.service").value_or(QString()) : QString();
        });
        QCOMPARE(result, QStringLiteral("failed"));
        QCOMPARE(
            m_engine->calls,
            (QStringList{
                ":Subscribe", "asbb:EnableUnitFiles a.service true true",
                "asbb:MaskUnitFiles b.service false true", "asb:UnmaskUnitFiles c.service true",
                ":Reload", "ss:TryRestartUnit a.service replace"}));
    }

    void cloudConfigReportsErrors()
    {
        const auto start = [](const QString &path) {
            return runBlocking(
                [path] { return cloudconfig::EngineBus(path).run("start", "a.service"); });
        };
        QCOMPARE(outcome(start(m_directory.filePath("missing.sock"))), code::unreachable);
        m_engine->errors["StartUnit"] = "org.freedesktop.systemd1.NoSuchUnit";
        QCOMPARE(outcome(start(socket())), code::notFound);
        m_engine->errors["StartUnit"] = "org.freedesktop.systemd1.UnitMasked";
        const auto rejected = start(socket());
        QCOMPARE(outcome(rejected), code::io);
        QCOMPARE(rejected.error().message, QStringLiteral("StartUnit: rejected"));
    }
};

QD_TEST_MAIN(TestSystemdClient)
#include "tst_systemd_client.moc"
