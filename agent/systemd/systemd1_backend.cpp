// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/systemd/systemd1_backend.h"

#include "agent/systemd/manager_environment.h"
#include "agent/systemd/systemd1_wire.h"
#include "shared/base/log.h"
#include "shared/unitfile/unit_file.h"

#include <QDir>
#include <QSaveFile>
#include <csignal>

namespace qd::fleet {

namespace {

/// So many units get a fresh look at their details each time although nothing seems to have
/// changed: a service that was restarted between two looks shows only there.
constexpr qsizetype kDetailsEachTime = 50;

void fillDetails(BackendState &state, const QVariantMap &properties)
{
    const auto text = [&](const char *name) {
        return properties.value(QLatin1String(name)).toString();
    };
    // One answer, one moment: these three as the rest.
    if (properties.contains(QStringLiteral("ActiveState"))) {
        state.loadState = text("LoadState");
        state.activeState = text("ActiveState");
        state.subState = text("SubState");
    }
    const QByteArray id = properties.value(QStringLiteral("InvocationID")).toByteArray();
    state.invocationId = QString::fromLatin1(id.toHex());
    const bool tried = properties.value(QStringLiteral("ConditionTimestamp")).toULongLong() > 0;
    const bool asked = properties.value(QStringLiteral("AssertTimestamp")).toULongLong() > 0;
    state.asserted = !asked || properties.value(QStringLiteral("AssertResult")).toBool();
    state.skipped = tried && !properties.value(QStringLiteral("ConditionResult")).toBool();
    state.mainPid = qint32(properties.value(QStringLiteral("MainPID")).toUInt());
    state.sinceUs = qint64(sinceUs(properties, state.activeState));
}

bool hasInstallSection(const QByteArray &text)
{
    return unitfile::parse(text).sections.contains(QStringLiteral("Install"));
}

} // namespace

Systemd1Backend::Systemd1Backend(Setup setup, QObject *parent)
    : UnitBackend(parent)
    , m_setup(std::move(setup))
    , m_client(
          {m_setup.socket, m_setup.retryMs, m_setup.callMs},
          systemd::Client::Subscription::JobResults)
{
    connect(&m_client, &systemd::Client::connected, this, &Systemd1Backend::introduce);
    connect(&m_client, &systemd::Client::lost, this, &Systemd1Backend::resetState);
    connect(&m_client, &systemd::Client::jobRemoved, this, [this](quint32, const QString &unit) {
        m_touched.insert(unit);
        Q_EMIT stirred();
    });
}

Systemd1Backend::~Systemd1Backend()
{
    m_client.close();
}

void Systemd1Backend::open()
{
    m_client.keepOpen();
}

/// The engine counts as connected when it has answered.
void Systemd1Backend::introduce()
{
    resetState(); // calls made while disconnected have left entries
    systemd::setManagerEnvironment(m_client, m_setup.environment);
    m_client.managerProperty(QStringLiteral("Version"), [this](const Result<QVariantList> &answer) {
        if (!answer) {
            m_client.close();
            return;
        }
        m_connected = true;
        qCInfo(lcFleet) << "connected to the unit engine";
        Q_EMIT connectionChanged(true);
    });
}

void Systemd1Backend::resetState()
{
    m_known.clear();
    m_touched.clear();
    m_kept.clear();
    m_starts.clear();
    if (std::exchange(m_connected, false)) {
        qCWarning(lcFleet) << "the unit engine is gone";
        Q_EMIT connectionChanged(false);
    }
}

/// Wraps a callback so that a call which fails in flight reports a lost connection at once, without
/// waiting for the client's next check.
template <class Callback>
auto Systemd1Backend::guarded(Callback done)
{
    return [this, wasOpen = m_client.isOpen(), done = std::move(done)](const auto &result) {
        done(result);
        if (!result && wasOpen && !m_client.isOpen())
            m_client.close();
    };
}

void Systemd1Backend::manager(const QString &method, const QVariantList &arguments, Answer done)
{
    m_client.manager(method, arguments, guarded(std::move(done)));
}

void Systemd1Backend::unitProperties(const QString &unit, systemd::Client::PropertiesHandler done)
{
    m_client.properties(unitObjectPath(unit), QString(), guarded(std::move(done)));
}

QMap<QString, QByteArray> Systemd1Backend::files() const
{
    QMap<QString, QByteArray> out;
    const QDir folder(m_setup.unitsFolder);
    for (const QString &name : folder.entryList(QDir::Files | QDir::Hidden)) { // "..service" too
        QFile file(folder.filePath(name));
        if (file.open(QIODevice::ReadOnly))
            out.insert(name, file.readAll());
    }
    return out;
}

void Systemd1Backend::load(const QString &unit, const QByteArray &text, Done done)
{
    const QString path = m_setup.unitsFolder + u'/' + unit;
    QSaveFile file(path);
    if (!QDir().mkpath(m_setup.unitsFolder) || !file.open(QIODevice::WriteOnly) ||
        file.write(text) != text.size() || !file.commit()) {
        const QString why = QStringLiteral("Cannot write %1: %2").arg(path, file.errorString());
        QTimer::singleShot(0, this, [done, why] { done(fail(code::io, why)); });
        return;
    }
    link(unit, path, hasInstallSection(text)).spawn(this, std::move(done));
}

/// Links the unit file and optionally enables it. If enabling fails, the unit is removed again.
Task<> Systemd1Backend::link(QString unit, QString path, bool enable)
{
    const auto addFile = [this](const QString &method, const QString &file) {
        return fromCallback<QVariantList>([this, method, file](const Answer &done) {
            manager(method, {QStringList{file}, true, true}, done);
        });
    };
    auto linking = addFile(QStringLiteral("LinkUnitFiles"), path);
    const auto linked = co_await linking;
    if (!linked)
        co_return fail(linked.error());
    if (!enable)
        co_return {};
    auto enabling = addFile(QStringLiteral("EnableUnitFiles"), unit);
    const auto enabled = co_await enabling;
    if (enabled)
        co_return {};
    auto rollback = fromCallback<void>([&](const Done &done) { unlink(unit, done); });
    co_await rollback;
    co_return fail(enabled.error());
}

void Systemd1Backend::unlink(const QString &unit, Done done)
{
    manager(
        QStringLiteral("DisableUnitFiles"), {QStringList{unit}, true},
        [this, unit, done = std::move(done)](const Result<QVariantList> &disabled) {
            if (!disabled && disabled.error().code == code::unreachable) {
                done(fail(disabled.error()));
                return;
            }
            QFile::remove(m_setup.unitsFolder + u'/' + unit);
            done({});
        });
}

void Systemd1Backend::unload(const QString &unit, Done done)
{
    m_kept.remove(unit);
    manager(QStringLiteral("UnrefUnit"), {unit}, [](const Result<QVariantList> &) {});
    // Before its file goes: afterwards the engine may have forgotten the unit.
    manager(
        QStringLiteral("ResetFailedUnit"), {unit},
        [this, unit, done = std::move(done)](const Result<QVariantList> &) {
            m_known.remove(unit);
            unlink(unit, done);
        });
}

void Systemd1Backend::reload(Done done)
{
    manager(
        QStringLiteral("Reload"), {}, [done = std::move(done)](const Result<QVariantList> &answer) {
            done(answer ? Result<void>{} : fail(answer.error()));
        });
}

void Systemd1Backend::start(const QString &unit, Done done)
{
    keep(unit);
    m_client.runJob(
        QStringLiteral("StartUnit"), {unit, QStringLiteral("replace")},
        guarded([this, unit, done = std::move(done)](const Result<quint32> &id) {
            if (id)
                m_starts.insert(*id, unit);
            m_touched.insert(unit);
            done(id ? Result<void>{} : fail(id.error()));
        }),
        [this, unit](quint32 id, const Result<QString> &result) {
            if (!result)
                return;
            m_touched.insert(unit);
            tellStart(id, *result);
        });
}

/// An engine forgets a unit that rests, and with it how its run has ended: the run's id, a
/// condition that was not met.
void Systemd1Backend::keep(const QString &unit)
{
    if (m_kept.contains(unit))
        return;
    m_kept.insert(unit);
    const auto whatever = [](const Result<QVariantList> &) {}; // it works without, but tells less
    manager(QStringLiteral("UnrefUnit"), {unit}, whatever);    // of an agent before this one
    manager(QStringLiteral("RefUnit"), {unit}, whatever);
}

void Systemd1Backend::stop(const QString &unit, Done done)
{
    manager(
        QStringLiteral("StopUnit"), {unit, QStringLiteral("replace")},
        [done = std::move(done)](const Result<QVariantList> &answer) {
            done(answer ? Result<void>{} : fail(answer.error()));
        });
}

void Systemd1Backend::kill(const QString &unit, Done done)
{
    manager(
        QStringLiteral("KillUnit"), {unit, QStringLiteral("all"), SIGKILL},
        [done = std::move(done)](const Result<QVariantList> &answer) {
            done(answer ? Result<void>{} : fail(answer.error()));
        });
}

void Systemd1Backend::tellStart(quint32 id, const QString &result)
{
    const QString unit = m_starts.take(id);
    if (!unit.isEmpty())
        Q_EMIT startEnded(unit, result);
}

void Systemd1Backend::query(const QStringList &units, States done)
{
    const auto take = [this, units, done](const Result<QVariantList> &answer) {
        if (!answer) {
            done(fail(answer.error()));
            return;
        }
        auto states = std::make_shared<QMap<QString, BackendState>>();
        QStringList fresh;
        const auto rows = qdbus_cast<QList<UnitListRow>>(answer->value(0));
        for (const UnitListRow &row : rows) {
            if (!units.contains(row.name))
                continue;
            BackendState state = m_known.value(row.name);
            if (m_touched.remove(row.name) || state.queued != (row.job != 0) ||
                state.loadState != row.load || state.activeState != row.active ||
                state.subState != row.sub)
                fresh.append(row.name);
            state.loadState = row.load;
            state.activeState = row.active;
            state.subState = row.sub;
            state.queued = row.job != 0;
            if (state.isAlive())
                keep(row.name); // also what an agent before this one, or another unit, has started
            states->insert(row.name, state);
        }
        const QStringList all = states->keys();
        for (qsizetype i = 0; i < std::min(kDetailsEachTime, all.size()); ++i) {
            const QString &name = all.at((m_turn + i) % all.size());
            if (!fresh.contains(name))
                fresh.append(name);
        }
        m_turn += kDetailsEachTime;
        details(states, fresh, done);
    };
    manager(
        QStringLiteral("ListUnitsByNames"), {units},
        [this, take](const Result<QVariantList> &answer) {
            const bool unknown =
                !answer &&
                systemd::errorName(answer.error()).endsWith(QLatin1String(".UnknownMethod"));
            if (unknown)
                manager(QStringLiteral("ListUnits"), {}, take);
            else
                take(answer);
        });
}

void Systemd1Backend::details(
    const std::shared_ptr<QMap<QString, BackendState>> &states, const QStringList &units,
    const States &done)
{
    if (units.isEmpty()) {
        done(*states);
        return;
    }
    const auto left = std::make_shared<qsizetype>(units.size());
    for (const QString &unit : units) {
        unitProperties(unit, [this, states, unit, left, done](const Result<QVariantMap> &answer) {
            if (answer)
                fillDetails((*states)[unit], *answer);
            if (--*left > 0)
                return;
            m_known = *states;
            done(*states);
        });
    }
}

void Systemd1Backend::properties(const QString &unit, Properties done)
{
    unitProperties(unit, [done = std::move(done)](const Result<QVariantMap> &answer) {
        if (!answer) {
            done(fail(answer.error()));
            return;
        }
        QMap<QString, QString> out;
        const QVariantMap &all = *answer;
        for (auto it = all.begin(); it != all.end(); ++it) {
            if (const auto text = propertyText(it.value()))
                out.insert(it.key(), *text);
        }
        done(out);
    });
}

void Systemd1Backend::processes(const QString &unit, Processes done)
{
    manager(
        QStringLiteral("GetUnitProcesses"), {unit},
        [done = std::move(done)](const Result<QVariantList> &answer) {
            if (!answer) {
                done(fail(answer.error()));
                return;
            }
            QList<qint32> out;
            const auto rows = answer->value(0).value<QDBusArgument>();
            rows.beginArray();
            while (!rows.atEnd()) {
                QString group;
                QString command;
                quint32 pid = 0;
                rows.beginStructure();
                rows >> group >> pid >> command;
                rows.endStructure();
                out.append(qint32(pid));
            }
            rows.endArray();
            done(out);
        });
}

} // namespace qd::fleet
