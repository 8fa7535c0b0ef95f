// SPDX-License-Identifier: GPL-3.0-or-later
// A node's own units as a live collection, against a scripted engine on a private socket: same bus,
// same wire types as the real one.
#include "agent/host/nodeunits/input_pipe.h"
#include "agent/host/nodeunits/node_units_feed.h"
#include "agent/host/nodeunits/process_feed.h"
#include "agent/host/nodeunits/settings.h"
#include "agent/host/nodeunits/unit_act.h"
#include "agent/host/nodeunits/unit_kill.h"
#include "agent/units/bus/call.h"
#include "agent/units/bus/object_path.h"
#include "agent/units/bus/private_bus.h"
#include "agent/units/bus/transient_options.h"
#include "agent/units/bus/wire_types.h"
#include "tests/support/proof.h"

#include <QCborArray>
#include <QDBusVirtualObject>
#include <QProcess>
#include <QTemporaryDir>
#include <unistd.h>

using namespace qd;
using namespace qd::nodeunits;
namespace bus = qd::units::bus;

namespace {

const QString kUnitInterface = QStringLiteral("org.freedesktop.systemd1.Unit");
const QString kJobInterface = QStringLiteral("org.freedesktop.systemd1.Job");
const QString kA = QStringLiteral("a.service");
const QString kTimer = QStringLiteral("t.timer");

QString s(const char *text)
{
    return QString::fromLatin1(text);
}

QVariantMap unitIs(const QString &id, const QString &active, qulonglong sinceUs)
{
    return {
        {QStringLiteral("Id"), id},
        {QStringLiteral("Description"), QStringLiteral("About ") + id},
        {QStringLiteral("LoadState"), QStringLiteral("loaded")},
        {QStringLiteral("ActiveState"), active},
        {QStringLiteral("SubState"), QStringLiteral("running")},
        {QStringLiteral("ActiveEnterTimestamp"), sinceUs},
        {QStringLiteral("InactiveEnterTimestamp"), sinceUs}};
}

/// Answers as the engine would, and keeps what it was asked.
class ScriptedEngine final : public QDBusVirtualObject {
public:
    QStringList asked;
    QVariantList given;               ///< to the last one that was no Reload
    QMap<QString, QVariantMap> units; ///< that are loaded
    QList<bus::Pair> files;
    QList<bus::JobRow> jobs;
    QList<bus::ProcessRow> processes;
    QMap<quint32, QList<bus::JobRow>> before;
    std::function<void()> onStart;
    std::function<void(const QString &)> onGetAll; ///< before the answer
    int refusals = 0;                              ///< so many of the next ListUnits are refused

    QString introspect(const QString &) const override { return {}; }
    bool handleMessage(const QDBusMessage &message, const QDBusConnection &connection) override
    {
        const bus::Call call(message, connection);
        const QString method = message.member();
        asked.append(method);
        if (method != QLatin1String("Reload"))
            given = message.arguments();
        if (method == QLatin1String("GetAll"))
            getAll(call);
        else if (method == QLatin1String("ListUnits") && refusals-- > 0)
            call.fail(
                QStringLiteral("org.freedesktop.DBus.Error.LimitsExceeded"),
                QStringLiteral("Not now."));
        else if (method == QLatin1String("ListUnits"))
            call.reply({QVariant::fromValue(rows())});
        else if (method == QLatin1String("ListUnitFiles"))
            call.reply({QVariant::fromValue(files)});
        else if (method == QLatin1String("ListJobs"))
            call.reply({QVariant::fromValue(jobs)});
        else if (method == QLatin1String("GetJobBefore"))
            call.reply({QVariant::fromValue(before.value(call.number(0)))});
        else if (method == QLatin1String("GetUnitProcesses"))
            call.reply({QVariant::fromValue(processes)});
        else if (method == QLatin1String("StartUnit"))
            start(call);
        else if (method.endsWith(QLatin1String("UnitFiles")))
            call.reply(
                {true, QVariant::fromValue(QList<bus::FileChange>{
                           {QStringLiteral("symlink"), QStringLiteral("/etc/a"),
                            QStringLiteral("/lib/a")}})});
        else
            call.reply();
        return true;
    }

private:
    QList<bus::UnitRow> rows() const
    {
        QList<bus::UnitRow> out;
        for (auto it = units.begin(); it != units.end(); ++it) {
            bus::UnitRow row;
            row.name = it.key();
            row.description = it->value(QStringLiteral("Description")).toString();
            row.load = it->value(QStringLiteral("LoadState")).toString();
            row.active = it->value(QStringLiteral("ActiveState")).toString();
            row.sub = it->value(QStringLiteral("SubState")).toString();
            row.path = QDBusObjectPath(bus::unitPath(it.key()));
            out.append(row);
        }
        return out;
    }
    void getAll(const bus::Call &call)
    {
        const QString unit = bus::unitOfPath(call.path()).value_or(QString());
        if (onGetAll)
            onGetAll(unit);
        call.reply({units.value(unit)});
    }
    void start(const bus::Call &call)
    {
        if (!units.contains(call.text(0)))
            return call.fail(
                QStringLiteral("org.freedesktop.systemd1.NoSuchUnit"),
                QStringLiteral("Unit %1 not found.").arg(call.text(0)));
        if (onStart)
            onStart(); // the end of a job may be told before its number
        call.reply({QVariant::fromValue(QDBusObjectPath(bus::jobPath(7)))});
    }
};

bus::JobRow jobRow(quint32 id, const QString &unit, const QString &state)
{
    bus::JobRow row;
    row.id = id;
    row.unit = unit;
    row.type = QStringLiteral("start");
    row.state = state;
    row.path = QDBusObjectPath(bus::jobPath(id));
    row.unitPath = QDBusObjectPath(bus::unitPath(unit));
    return row;
}

} // namespace

class TestNodeUnits : public QObject {
    Q_OBJECT
    QTemporaryDir m_folder;
    SystemClock m_clock;
    std::unique_ptr<ScriptedEngine> m_engine;
    std::unique_ptr<bus::PrivateBus> m_bus;

    EngineBus::Setup setup() const
    {
        return {m_folder.filePath(QStringLiteral("unitd.sock")), 50, 5'000};
    }
    void tell(const QString &member, const QVariantList &arguments)
    {
        QDBusMessage signal = QDBusMessage::createSignal(
            QStringLiteral("/org/freedesktop/systemd1"),
            QStringLiteral("org.freedesktop.systemd1.Manager"), member);
        signal.setArguments(arguments);
        m_bus->broadcast(signal);
    }
    void tellChange(const QString &path, const QString &interface, const QVariantMap &values)
    {
        QDBusMessage signal = QDBusMessage::createSignal(
            path, QStringLiteral("org.freedesktop.DBus.Properties"),
            QStringLiteral("PropertiesChanged"));
        signal.setArguments({interface, values, QStringList()});
        m_bus->broadcast(signal);
    }
    void tellUnit(const char *member, const QString &unit)
    {
        tell(
            QLatin1String(member),
            {unit, QVariant::fromValue(QDBusObjectPath(bus::unitPath(unit)))});
    }
    void endJob(quint32 id, const QString &unit, const QString &result)
    {
        tell(
            QStringLiteral("JobRemoved"),
            {id, QVariant::fromValue(QDBusObjectPath(bus::jobPath(id))), unit, result});
    }
    std::unique_ptr<NodeUnitsFeed> feed()
    {
        auto out = std::make_unique<NodeUnitsFeed>(setup(), m_clock);
        bool isReady = false;
        out->whenReady([&isReady](const Result<void> &ready) { isReady = ready.has_value(); });
        if (!QTest::qWaitFor([&isReady] { return isReady; }, 10'000))
            qWarning("the feed is not ready");
        return out;
    }

    /// Lines of a unit file, and what the engine makes of the properties that they come to.
    void checkWhatIsRead(const QMap<QString, QString> &lines)
    {
        const auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        for (auto line = lines.cbegin(); line != lines.cend(); ++line) {
            const auto settings = settingsOf(kA, line.key());
            QVERIFY2(settings.has_value(), qPrintable(line.key()));
            m_engine->given.clear();
            engine->manager(
                s("SetUnitProperties"), {kA, false, QVariant::fromValue(*settings)},
                [](const Result<QVariantList> &) {});
            QTRY_COMPARE(m_engine->given.size(), 3);
            const auto given = qdbus_cast<QList<bus::Setting>>(m_engine->given.at(2));
            QStringList read;
            for (const bus::Setting &setting : given) {
                const auto options = bus::optionsOf(kA, setting, given);
                QVERIFY2(options.has_value(), qPrintable(line.key()));
                for (const unitfile::Option &option : *options)
                    read.append(option.name + u'=' + option.value);
            }
            QCOMPARE(read.join(u' '), line.value());
        }
    }

private Q_SLOTS:
    void initTestCase() { bus::registerWireTypes(); }
    void init()
    {
        m_engine = std::make_unique<ScriptedEngine>();
        m_engine->units.insert(kA, unitIs(kA, QStringLiteral("active"), 1'700'000'000'000'000));
        m_bus = std::make_unique<bus::PrivateBus>(m_engine.get());
        QVERIFY(m_bus->listen(setup().socket).has_value());
    }
    void cleanup()
    {
        m_bus.reset();
        m_engine.reset();
    }

    void unitsAndFilesAreRows()
    {
        m_engine->files = {
            {QStringLiteral("/lib/systemd/system/a.service"), QStringLiteral("enabled")},
            {QStringLiteral("/lib/systemd/system/idle.service"), QStringLiteral("disabled")},
            {QStringLiteral("/lib/systemd/system/many@.service"), QStringLiteral("static")}};
        const auto all = feed();
        QTRY_COMPARE(all->units().size(), 3);
        const auto row = [&](const QString &name) {
            return all->units().value(name).value_or(NodeUnit{});
        };
        QTRY_VERIFY(row(kA).since.isValid());
        QCOMPARE(row(kA).fileState, QStringLiteral("enabled"));
        QCOMPARE(row(kA).since.toMSecsSinceEpoch(), 1'700'000'000'000);
        QCOMPARE(row(kA).description, QStringLiteral("About a.service"));
        const NodeUnit idle = row(QStringLiteral("idle.service"));
        QCOMPARE(idle.activeState, QStringLiteral("inactive"));
        QVERIFY(idle.loadState.isEmpty()); // nothing has needed it
        QCOMPARE(row(QStringLiteral("many@.service")).fileState, QStringLiteral("static"));
    }

    void whoLooksOnceSeesAllOfEachUnit()
    {
        for (int i = 0; i < 100; ++i) {
            const QString unit = QStringLiteral("u%1.service").arg(i);
            m_engine->units.insert(unit, unitIs(unit, QStringLiteral("active"), 5'000'000));
        }
        const auto all = feed();
        QCOMPARE(all->units().size(), 101);
        for (auto unit = m_engine->units.cbegin(); unit != m_engine->units.cend(); ++unit)
            QVERIFY2(all->units().value(unit.key())->since.isValid(), qPrintable(unit.key()));
    }

    void whatTheEngineTellsChangesRowsWithoutAsking()
    {
        const auto all = feed();
        QTRY_VERIFY(all->units().value(kA)->since.isValid());
        const qsizetype before = m_engine->asked.size();
        tellChange(
            bus::unitPath(kA), kUnitInterface,
            unitIs(kA, QStringLiteral("failed"), 1'700'000'001'000'000));
        QTRY_COMPARE(all->units().value(kA)->activeState, QStringLiteral("failed"));
        QCOMPARE(all->units().value(kA)->since.toMSecsSinceEpoch(), 1'700'000'001'000);
        QCOMPARE(m_engine->asked.size(), before);
        const QString b = QStringLiteral("b.service");
        m_engine->units.insert(b, unitIs(b, QStringLiteral("active"), 5'000'000));
        tellUnit("UnitNew", b);
        QTRY_VERIFY(all->units().contains(b));
        tellUnit("UnitRemoved", b);
        QTRY_VERIFY(!all->units().contains(b));
    }

    void anIdleUnitIsNotAskedAboutOverAndOver()
    {
        const auto all = feed();
        QTRY_VERIFY(all->units().value(kA)->since.isValid());
        const QString idle = QStringLiteral("idle.service");
        m_engine->units.insert(idle, unitIs(idle, QStringLiteral("inactive"), 0));
        // To ask loads it; the engine drops what it does not need.
        m_engine->onGetAll = [this, idle](const QString &unit) {
            if (unit != idle)
                return;
            tellUnit("UnitNew", unit);
            tellUnit("UnitRemoved", unit);
        };
        m_engine->asked.clear();
        tellUnit("UnitNew", idle);
        QTRY_COMPARE(m_engine->asked.count(QStringLiteral("GetAll")), 1);
        // Units that come later are answered later: by then it would have been asked about again.
        for (int i = 0; i < 5; ++i) {
            const QString later = QStringLiteral("later-%1.service").arg(i);
            m_engine->units.insert(later, unitIs(later, QStringLiteral("active"), 5'000'000));
            tellUnit("UnitNew", later);
            QTRY_VERIFY(all->units().contains(later));
        }
        QCOMPARE(m_engine->asked.count(QStringLiteral("GetAll")), 6);
        QVERIFY(!all->units().contains(idle)); // the answer was of a unit that was gone already
        tellUnit("UnitNew", idle);
        tellUnit("UnitRemoved", idle); // not even once
        tellUnit("UnitNew", QStringLiteral("later-0.service"));
        QTRY_COMPARE(m_engine->asked.count(QStringLiteral("GetAll")), 7);
    }

    void unitsThatAreOnlyFilesStayWhenTheEngineReadsItsFilesAnew()
    {
        const QString idle = QStringLiteral("idle.service");
        m_engine->files = {
            {QStringLiteral("/lib/systemd/system/idle.service"), QStringLiteral("disabled")}};
        const auto all = feed();
        QTRY_VERIFY(all->units().contains(idle));
        bool wasGone = false;
        connect(&all->units(), &rpc::LiveCollection::advanced, this, [&all, &wasGone, idle] {
            wasGone |= !all->units().contains(idle);
        });
        all->units().setCoalescing(0); // each step of it is seen
        const QString b = QStringLiteral("b.service");
        m_engine->units.insert(b, unitIs(b, QStringLiteral("active"), 5'000'000));
        m_engine->asked.clear();
        tell(QStringLiteral("Reloading"), {false});
        QTRY_VERIFY(all->units().contains(b));
        QVERIFY(all->units().contains(idle)); // what has come is the list of loaded units
        QTRY_VERIFY(m_engine->asked.contains(QStringLiteral("ListJobs")));
        QTRY_VERIFY(all->units().value(b)->since.isValid());
        QVERIFY(!wasGone);
        m_engine->files.clear();
        tell(QStringLiteral("UnitFilesChanged"), {});
        QTRY_VERIFY(!all->units().contains(idle));
    }

    void whatCannotBeReadIsReadAgain()
    {
        m_engine->refusals = 1;
        NodeUnitsFeed all(setup(), m_clock);
        std::optional<bool> isReady;
        all.whenReady([&isReady](const Result<void> &ready) { isReady = ready.has_value(); });
        QTRY_VERIFY(isReady.has_value());
        QVERIFY(!*isReady);
        all.whenReady([&isReady](const Result<void> &ready) { isReady = ready.has_value(); });
        QTRY_VERIFY(*isReady);
        QVERIFY(all.units().contains(kA));
    }

    void whoLooksNoLongerMayLetGoWhenTheEngineGoes()
    {
        // It is not ready, and who waits for that holds it alone.
        auto all = std::make_shared<NodeUnitsFeed>(setup(), m_clock);
        const std::weak_ptr<NodeUnitsFeed> seen = all;
        bool isTold = false;
        NodeUnitsFeed *const raw = all.get();
        raw->whenReady([all = std::move(all), &isTold](const Result<void> &ready) {
            isTold = !ready.has_value();
        });
        m_bus.reset();
        QTRY_VERIFY(isTold);
        QTRY_VERIFY(seen.expired());
    }

    void jobsSayWhatTheyWaitFor()
    {
        const QString b = QStringLiteral("b.service");
        const auto all = feed();
        QCOMPARE(all->jobs().size(), 0);
        m_engine->jobs = {
            jobRow(1, kA, QStringLiteral("running")), jobRow(2, b, QStringLiteral("waiting"))};
        m_engine->before[2] = {m_engine->jobs.first()};
        tell(
            QStringLiteral("JobNew"),
            {2U, QVariant::fromValue(QDBusObjectPath(bus::jobPath(2))), b});
        const auto job = [&](const char *id) {
            return all->jobs().value(QLatin1String(id)).value_or(NodeJob{});
        };
        QTRY_COMPARE(job("2").waitsFor, QStringList(kA));
        QCOMPARE(job("1").state, QStringLiteral("running"));
        QCOMPARE(all->units().value(kA)->job, QStringLiteral("start"));
        endJob(1, kA, QStringLiteral("done"));
        QTRY_VERIFY(!all->jobs().contains(QStringLiteral("1")));
        QTRY_VERIFY(job("2").waitsFor.isEmpty());
        QVERIFY(all->units().value(kA)->job.isEmpty());
        tellChange(
            bus::jobPath(2), kJobInterface, {{QStringLiteral("State"), QStringLiteral("running")}});
        QTRY_COMPARE(job("2").state, QStringLiteral("running"));
    }

    void anEngineThatIsAwayIsSaidAndComesBack()
    {
        const auto all = feed();
        m_bus.reset();
        QTRY_COMPARE(all->units().size(), 0);
        QString code;
        all->whenReady(
            [&code](const Result<void> &ready) { code = ready ? QString() : ready.error().code; });
        QCOMPARE(code, code::nodeUnreachable);
        m_bus = std::make_unique<bus::PrivateBus>(m_engine.get());
        QVERIFY(m_bus->listen(setup().socket).has_value());
        QTRY_VERIFY(all->units().contains(kA));
    }

    void aTimersNextMomentIsTheEarlierOne()
    {
        NodeUnit row;
        const Moment now{1'700'000'000'000'000, 60'000'000};
        apply(
            row,
            {{QStringLiteral("NextElapseUSecRealtime"), 1'700'000'100'000'000ULL},
             {QStringLiteral("NextElapseUSecMonotonic"), 70'000'000ULL},
             {QStringLiteral("Triggers"), QStringList(kA)}},
            now);
        QCOMPARE(row.nextElapse.toMSecsSinceEpoch(), 1'700'000'010'000);
        QCOMPARE(row.triggers, QStringList(kA));
        apply(row, {{QStringLiteral("NextElapseUSecRealtime"), ~0ULL}}, now);
        QVERIFY(!row.nextElapse.isValid());
    }

    void whoAsksLastMayHoldTheConnectionAlone()
    {
        auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        const std::weak_ptr<EngineBus> seen = engine;
        bool isAnswered = false;
        EngineBus *const raw = engine.get();
        raw->manager(
            QStringLiteral("ListJobs"), {},
            [engine = std::move(engine), &isAnswered](const Result<QVariantList> &answer) {
                isAnswered = answer.has_value() && engine->isOpen();
            });
        QTRY_VERIFY(isAnswered);
        QTRY_VERIFY(seen.expired());
    }

    /// QtDBus reads on a thread of its own, which is in the middle of some signal just then.
    void theConnectionMayBeLetGoOfWhileTheEngineTells()
    {
        constexpr int kTimes = 300;
        constexpr int kSignals = 50;
        for (int i = 0; i < kTimes; ++i) {
            auto engine = std::make_unique<EngineBus>(setup());
            QVERIFY(engine->open());
            QEventLoop first;
            connect(engine.get(), &EngineBus::unitNew, &first, &QEventLoop::quit);
            engine->manager(QStringLiteral("ListJobs"), {}, [this](const Result<QVariantList> &) {
                for (int n = 0; n < kSignals; ++n)
                    tellUnit("UnitNew", kA);
            });
            first.exec();
            engine.reset();
        }
    }

    void aVerbWaitsForTheEndOfItsJob()
    {
        const auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        std::optional<Result<QCborMap>> answer;
        const auto acted = [&answer](const Result<QCborMap> &result) { answer = result; };
        m_engine->onStart = [this] { endJob(7, kA, QStringLiteral("failed")); };
        act(engine, QStringLiteral("start"), kA, true, acted);
        QTRY_VERIFY(answer.has_value());
        QCOMPARE((*answer)->value(QLatin1String("result")).toString(), QStringLiteral("failed"));
        answer.reset();
        act(engine, QStringLiteral("start"), QStringLiteral("no.service"), true, acted);
        QTRY_VERIFY(answer.has_value());
        QCOMPARE(answer->error().code, code::notFound);
        answer.reset();
        act(engine, QStringLiteral("enable"), kA, false, acted);
        QTRY_VERIFY(answer.has_value());
        QCOMPARE((*answer)->value(QLatin1String("changes")).toArray().size(), 1);
        QCOMPARE(m_engine->asked.last(), QStringLiteral("Reload"));
        answer.reset();
        m_engine->asked.clear();
        act(engine, QStringLiteral("enable"), QStringLiteral("/root/own.service"), false, acted);
        QCOMPARE(answer->error().code, code::badInput);
        QVERIFY(m_engine->asked.isEmpty());
        answer.reset();
        act(engine, QStringLiteral("dance"), kA, false, acted);
        QCOMPARE(answer->error().code, code::badInput);
    }

    void verbsAreSystemctls()
    {
        const auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        const auto given = [&](const char *verb, const char *unit) {
            std::optional<Result<QCborMap>> answer;
            act(engine, QLatin1String(verb), QLatin1String(unit), false,
                [&answer](const Result<QCborMap> &result) { answer = result; });
            if (!qd::test::waitFor([&answer] { return answer.has_value(); }))
                return QString();
            QStringList words;
            for (const QVariant &argument : std::as_const(m_engine->given))
                words += argument.canConvert<QString>() ? QStringList(argument.toString())
                                                        : argument.toStringList();
            return words.join(u' ');
        };
        m_engine->units.insert(QStringLiteral("reboot.target"), {});
        QCOMPARE(given("start", "a.service"), "a.service replace");
        QCOMPARE(given("isolate", "a.service"), "a.service isolate");
        QCOMPARE(given("reboot", ""), "reboot.target replace-irreversibly");
        QCOMPARE(given("preset", "a.service"), "a.service false false");
        QCOMPARE(given("disable", "a.service"), "a.service false");
        QCOMPARE(given("revert", "a.service"), "a.service");
        QCOMPARE(given("reset-failed", "a.service"), "a.service");
        QCOMPARE(m_engine->asked.last(), "ResetFailedUnit");
        QCOMPARE(given("reset-failed", ""), "");
        QCOMPARE(m_engine->asked.last(), "ResetFailed");
        QCOMPARE(given("snapshot", "a.snapshot"), "a.snapshot false");
    }

    void processesAreSampledOnlyWhileSomebodyLooks()
    {
        const auto own = quint32(QCoreApplication::applicationPid());
        m_engine->processes = {{QStringLiteral("/system.slice/a.service"), own, kA}};
        auto feed = std::make_unique<ProcessFeed>(setup(), m_clock, kA);
        bool isReady = false;
        feed->whenReady([&isReady](const Result<void> &ready) { isReady = ready.has_value(); });
        QTRY_VERIFY(isReady);
        const QString id = QString::number(own);
        QCOMPARE(feed->processes().value(id)->unit, kA);
        QVERIFY(feed->use().value(kA)->memory > 0);
        QTRY_VERIFY(feed->use().value(kA)->cpuPercent >= 0); // the second sample
        feed.reset();
        m_engine->asked.clear();
        auto other = std::make_shared<EngineBus>(setup());
        QVERIFY(other->open());
        bool isAnswered = false;
        other->manager(QStringLiteral("ListJobs"), {}, [&](const Result<QVariantList> &) {
            isAnswered = true;
        });
        QTRY_VERIFY(isAnswered);
        QVERIFY(!m_engine->asked.contains(QStringLiteral("GetUnitProcesses")));
    }

    void aSignalReachesOnlyAProcessOfTheUnit()
    {
        QProcess sleeper;
        sleeper.start(QStringLiteral("/bin/sleep"), {QStringLiteral("100")});
        QVERIFY(sleeper.waitForStarted());
        const auto pid = quint32(sleeper.processId());
        const auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        std::optional<Result<void>> sent;
        const auto done = [&sent](const Result<void> &result) { sent = result; };
        kill(engine, {kA, QStringLiteral("KILL"), pid, {}}, done);
        QTRY_VERIFY(sent.has_value());
        QCOMPARE(sent->error().code, code::notFound); // it is nobody's
        QCOMPARE(sleeper.state(), QProcess::Running);
        m_engine->processes = {{QStringLiteral("/system.slice/a.service"), pid, {}}};
        sent.reset();
        kill(engine, {kA, QStringLiteral("KILL"), pid, {}}, done);
        QTRY_VERIFY(sent.has_value());
        QVERIFY(sent->has_value());
        QTRY_COMPARE(sleeper.state(), QProcess::NotRunning);
        kill(engine, {kA, QStringLiteral("HELLO"), 0, {}}, done);
        QCOMPARE(sent->error().code, code::badInput);
    }

    void whatACommandReadsComesInFrames()
    {
        InputPipe pipe;
        const int end = dup(pipe.readingEnd());
        pipe.closeReadingEnd();
        qint64 had = 0;
        connect(&pipe, &InputPipe::had, &pipe, [&had](qint64 bytes) { had += bytes; });
        const auto read = [end] {
            QByteArray out(100, '\0');
            out.truncate(::read(end, out.data(), 100));
            return out;
        };
        pipe.take(QByteArray("\0\0\0\3abc\0\0", 9));
        QCOMPARE(read(), "abc");
        pipe.take(QByteArray("\0\2d", 3)); // not yet
        pipe.take(QByteArray("e\0\0\0\0", 5));
        QCOMPARE(read(), "de");
        QCOMPARE(read(), ""); // the end
        QCOMPARE(had, 5);
        ::close(end);
    }

    void linesOfAUnitFileReachTheEngine()
    {
        const QMap<QString, QString> lines{
            {s("MemoryMax=200M"), s("MemoryMax=209715200")},
            {s("MemoryHigh=12.5%"), s("MemoryHigh=12.50%")},
            {s("CPUQuota=20%"), s("CPUQuota=20.00%")},
            {s("TasksMax=infinity"), s("TasksMax=infinity")},
            {s("CPUWeight="), s("CPUWeight=")},
            {s("MemoryMin="), s("MemoryMin=0")},
            {s("IOReadBandwidthMax=/dev/sda 5M"),
             s("IOReadBandwidthMax= IOReadBandwidthMax=/dev/sda 5000000")},
            {s("DeviceAllow=/dev/null rw"), s("DeviceAllow=/dev/null rw")},
            {s("AllowedCPUs=0-2 5"), s("AllowedCPUs= AllowedCPUs=0-2 5")},
            {s("CPUAffinity=1"), s("CPUAffinity=1")},
            {s("CPUAffinity=numa"), s("CPUAffinity=numa")},
            {s("NUMAMask=0-1"), s("NUMAMask=0-1")},
            {s("NUMAPolicy=bind"), s("NUMAPolicy=2")},
            {s("Delegate=yes"), s("Delegate=yes")},
            {s("Delegate=cpu io"), s("Delegate=cpu io")},
            {s("DisableControllers=cpu"), s("DisableControllers=cpu")},
            {s("TTYRows=40"), s("TTYRows=40")},
            {s("User=nobody"), s("User=nobody")},
            {s("Nice=-5"), s("Nice=-5")},
            {s("SecureBits=noroot noroot-locked"), s("SecureBits=noroot noroot-locked")},
            {s("CoredumpFilter=default shared-huge"), s("CoredumpFilter=0x73")},
            {s("UMask=0027"), s("UMask=27")},
            {s("PrivateTmp=on"), s("PrivateTmp=yes")},
            {s("TimeoutStopSec=1min"), s("TimeoutStopSec=60000000us")},
            {s("Environment=A=1 \"B=2 3\""), s("Environment=A=1 Environment=\"B=2 3\"")},
            {s("LimitNOFILE=321:654"), s("LimitNOFILE=321:654")},
            {s("LimitCPU=10min"), s("LimitCPU=600:600")},
            {s("LimitNICE=-5"), s("LimitNICE=25:25")},
            {s("ExecStopPost=-/bin/echo over now"), s("ExecStopPost=-/bin/echo over now")},
            {s("After=b.service"), s("After=b.service")}};
        checkWhatIsRead(lines);
        for (const char *wrong :
             {"MemoryMax=much", "Colour=red", "AllowedCPUs=some", "User", "=x",
              "RestrictNamespaces=sometimes", "CapabilityBoundingSet=CAP_FLY", "SyslogLevel=loud",
              "BindPaths=/a:/b:/c", "IPAddressDeny=any", "LimitNOFILE=2:1"})
            QCOMPARE(settingsOf(kA, s(wrong)).error().code, code::badInput);
        QCOMPARE(
            settingsOf(s("a.timer"), s("OnCalendar=daily"))->first().name, s("TimersCalendar"));
    }

    /// Each in the form in which systemd's own clients send it: systemd takes no other.
    void whatProcessesMaySeeAndDoReachesTheEngine()
    {
        checkWhatIsRead(
            {{s("SystemCallFilter=~@swap fchmodat:EACCES"),
              s("SystemCallFilter=~@swap fchmodat:EACCES")},
             {s("SystemCallFilter="), s("SystemCallFilter=")},
             {s("SystemCallErrorNumber=EPERM"), s("SystemCallErrorNumber=1")},
             {s("SystemCallArchitectures=native"), s("SystemCallArchitectures=native")},
             {s("RestrictAddressFamilies=AF_UNIX AF_INET"),
              s("RestrictAddressFamilies=AF_UNIX AF_INET")},
             {s("RestrictAddressFamilies=none"), s("RestrictAddressFamilies=none")},
             {s("RestrictNamespaces=uts net"), s("RestrictNamespaces=net uts")},
             {s("RestrictNamespaces=~user"), s("RestrictNamespaces=cgroup ipc net mnt pid uts")},
             {s("RestrictNamespaces=yes"), s("RestrictNamespaces=yes")},
             {s("CapabilityBoundingSet=CAP_CHOWN CAP_KILL"),
              s("CapabilityBoundingSet=cap_chown cap_kill")},
             {s("AmbientCapabilities="), s("AmbientCapabilities=")},
             {s("BindReadOnlyPaths=-/a:/b:norbind /c"),
              s("BindReadOnlyPaths=-/a:/b:norbind BindReadOnlyPaths=/c:/c")},
             {s("TemporaryFileSystem=/x:size=64k"), s("TemporaryFileSystem=/x:size=64k")},
             {s("ReadWritePaths=/a -/b"), s("ReadWritePaths=/a ReadWritePaths=-/b")},
             {s("StateDirectory=a b:c"), s("StateDirectory=a StateDirectory=b:c")},
             {s("ConfigurationDirectory=a"), s("ConfigurationDirectory=a")},
             {s("MountFlags=slave"), s("MountFlags=slave")},
             {s("MountAPIVFS=on"), s("MountAPIVFS=yes")},
             {s("LoadCredential=key:/etc/key"), s("LoadCredential=key:/etc/key")},
             {s("SetCredential=key:a\\x20b"), s("SetCredential=key:a\\x20b")}});
    }

    void howProcessesRunReachesTheEngine()
    {
        checkWhatIsRead(
            {{s("SyslogLevel=debug"), s("SyslogLevel=7")},
             {s("LogRateLimitIntervalSec=1s"), s("LogRateLimitIntervalSec=1000000us")},
             {s("LogRateLimitBurst=5"), s("LogRateLimitBurst=5")},
             {s("SyslogFacility=local0"), s("SyslogFacility=16")},
             {s("LogExtraFields=COLOUR=green"), s("LogExtraFields=COLOUR=green")},
             {s("IOSchedulingClass=idle"), s("IOSchedulingClass=3")},
             {s("CPUSchedulingPolicy=batch"), s("CPUSchedulingPolicy=3")},
             {s("TimerSlackNSec=1ms"), s("TimerSlackNSec=1000000")},
             {s("StandardOutput=append:/run/x"), s("StandardOutput=append:/run/x")},
             {s("StandardError=journal"), s("StandardError=journal")},
             {s("StandardInputText=a b"), s("StandardInputData=YSBiCg==")},
             {s("StandardInputData=YQ=="), s("StandardInputData=YQ==")},
             {s("EnvironmentFile=-/etc/default/x"), s("EnvironmentFile=-/etc/default/x")},
             {s("PassEnvironment=A B"), s("PassEnvironment=A PassEnvironment=B")},
             {s("SuccessExitStatus=SIGUSR1 3"), s("SuccessExitStatus=3 SuccessExitStatus=SIGUSR1")},
             {s("ExecStartPre=+/bin/id -u"), s("ExecStartPre=+/bin/id -u")},
             {s("TimeoutSec=5"), s("TimeoutStartSec=5000000us TimeoutStopSec=5000000us")},
             {s("ConditionPathExists=|!/x"), s("ConditionPathExists=|!/x")},
             {s("StartLimitBurst=3"), s("StartLimitBurst=3")},
             {s("FailureActionExitStatus=7"), s("FailureActionExitStatus=7")},
             {s("FileDescriptorStoreMax=4"), s("FileDescriptorStoreMax=4")}});
    }

    void whoWaitsForAJobIsToldThatTheEngineIsGone()
    {
        auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        const std::weak_ptr<EngineBus> seen = engine;
        std::optional<Result<QCborMap>> answer;
        act(engine, QStringLiteral("start"), kA, true,
            [&answer](const Result<QCborMap> &result) { answer = result; });
        engine.reset();
        QTRY_VERIFY(m_engine->asked.contains(QStringLiteral("StartUnit")));
        m_engine->asked.clear();
        seen.lock()->manager(QStringLiteral("ListJobs"), {}, [](const Result<QVariantList> &) {});
        QTRY_VERIFY(
            m_engine->asked.contains(QStringLiteral("ListJobs"))); // the job's number is here
        QVERIFY(!answer.has_value());
        m_bus.reset();
        QTRY_VERIFY(answer.has_value());
        QCOMPARE(answer->error().code, code::unknownOutcome);
        QTRY_VERIFY(seen.expired());
    }

    void whoNoLongerWaitsForAJobLetsGoOfTheConnection()
    {
        auto engine = std::make_shared<EngineBus>(setup());
        QVERIFY(engine->open());
        const std::weak_ptr<EngineBus> seen = engine;
        bool isAnswered = false;
        const QPointer<QObject> waits =
            act(engine, QStringLiteral("start"), kA, true,
                [&isAnswered](const Result<QCborMap> &) { isAnswered = true; });
        engine.reset();
        QVERIFY(waits);
        waits->deleteLater();
        QTRY_VERIFY(seen.expired());
        QVERIFY(!isAnswered);
    }
};

QD_TEST_MAIN(TestNodeUnits)
#include "tst_node_units.moc"
