// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/systemd1_backend.h"

#include "agent/host/systemd/environment_drop_in.h"
#include "agent/host/systemd/manager_environment.h"
#include "agent/host/systemd/systemd1_wire.h"
#include "shared/base/log.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QFile>
#include <algorithm>
#include <csignal>

namespace qd::fleet {

namespace {

constexpr int kDeferredReloadMs = 5'000;
constexpr int kExitMs = 250;

void fillDetails(BackendState &state, const QVariantMap &properties)
{
    // One moment: these two as the rest.
    if (properties.contains(QStringLiteral("ActiveState"))) {
        state.activeState = properties.value(QStringLiteral("ActiveState")).toString();
        state.subState = properties.value(QStringLiteral("SubState")).toString();
    }
    const QByteArray id = properties.value(QStringLiteral("InvocationID")).toByteArray();
    state.invocationId = QString::fromLatin1(id.toHex());
    const bool tried = properties.value(QStringLiteral("ConditionTimestamp")).toULongLong() > 0;
    const bool asked = properties.value(QStringLiteral("AssertTimestamp")).toULongLong() > 0;
    state.asserted = !asked || properties.value(QStringLiteral("AssertResult")).toBool();
    state.skipped = tried && !properties.value(QStringLiteral("ConditionResult")).toBool();
    state.mainPid = qint32(properties.value(QStringLiteral("MainPID")).toUInt());
    state.sinceUs = qint64(sinceUs(properties, state.activeState));
    state.restarts = properties.value(QStringLiteral("NRestarts")).toInt();
    const QVariantList failure = properties.value(QStringLiteral("LastFailure")).toList();
    state.result = failure.value(0).toString();
    const bool hasExited = failure.value(1).toInt() == CLD_EXITED;
    (hasExited ? state.exitCode : state.exitSignal) = failure.value(2).toInt();
}

/// Whether enabling the unit has no effect before the next boot.
bool installsForBootOnly(const unitfile::UnitFile &file)
{
    return std::all_of(file.options.begin(), file.options.end(), [](const unitfile::Option &each) {
        const bool isBootTarget = each.value == QLatin1String("multi-user.target") ||
                                  each.value == QLatin1String("default.target") ||
                                  each.value == QLatin1String("timers.target") ||
                                  each.value == QLatin1String("sockets.target");
        return each.section != QLatin1String("Install") ||
               (each.name == QLatin1String("WantedBy") && isBootTarget);
    });
}

bool isFileExistsError(const Error &error)
{
    const QString name = systemd::errorName(error);
    return name.endsWith(QLatin1String(".UnitExists")) ||
           name.endsWith(QLatin1String(".FileExists"));
}

} // namespace

Systemd1Backend::Systemd1Backend(Setup setup, QObject *parent)
    : UnitBackend(parent)
    , m_setup(std::move(setup))
    , m_client(
          {m_setup.socket, m_setup.retryMs, m_setup.callMs}, systemd::Client::Subscription::All)
{
    using systemd::Client;
    connect(&m_client, &Client::connected, this, &Systemd1Backend::introduce);
    connect(&m_client, &Client::lost, this, &Systemd1Backend::resetState);
    connect(&m_client, &Client::jobRemoved, this, [this](quint32, const QString &unit) {
        m_cache.noteJobFinished(unit);
        noteChange(unit);
    });
    connect(
        &m_client, &Client::changed, this,
        [this](const QString &path, const QString &, const QVariantMap &values) {
            const QString unit = unitOfObjectPath(path);
            if (m_cache.applySignal(unit, values))
                noteChange(unit);
        });
    connect(&m_client, &Client::reloaded, this, [this] {
        m_cache.forgetFragmentPaths();
        const QStringList all = m_cache.units();
        m_changed.unite(QSet<QString>(all.begin(), all.end()));
        Q_EMIT stirred();
    });
    m_deferredReload.setSingleShot(true);
    m_deferredReload.setInterval(kDeferredReloadMs);
    connect(&m_deferredReload, &QTimer::timeout, this, [this] {
        reloadNow([](const Result<void> &reloaded) {
            if (!reloaded)
                qCWarning(lcFleet).noquote()
                    << "Cannot reload the unit engine:" << reloaded.error().text();
        });
    });
}

void Systemd1Backend::noteChange(const QString &unit)
{
    if (m_cache.isTracked(unit))
        m_changed.insert(unit);
    Q_EMIT stirred();
}

Systemd1Backend::~Systemd1Backend()
{
    m_client.close();
}

void Systemd1Backend::open()
{
    m_client.keepOpen();
}

/// The engine counts as connected when it has answered and has the environment for units.
void Systemd1Backend::introduce()
{
    resetState(); // calls made while disconnected have left entries
    const bool setsEnvironment =
        !systemd::isHostSystemd(m_setup.socket) && !m_setup.environment.isEmpty();
    const auto done = [this, setsEnvironment](const Result<QVariantList> &answer) {
        if (!answer && (!setsEnvironment || answer.error().code == code::unreachable)) {
            m_client.close();
            return;
        }
        if (!answer)
            qCWarning(lcFleet).noquote()
                << "Cannot set etcdctl's environment for units:" << answer.error().text();
        m_connected = true;
        qCInfo(lcFleet) << "connected to the unit engine";
        Q_EMIT connectionChanged(true);
    };
    if (setsEnvironment)
        systemd::setManagerEnvironment(m_client, m_setup.environment, done);
    else
        m_client.managerProperty(QStringLiteral("Version"), done);
}

void Systemd1Backend::resetState()
{
    m_cache.clear();
    m_changed.clear();
    m_needsReload = true;
    m_kept.clear();
    m_starts.clear();
    if (std::exchange(m_connected, false)) {
        // A unit engine that is still exiting would accept the message for its journal and lose it.
        QTimer::singleShot(
            kExitMs, this, [] { qCWarning(lcFleet) << "lost the connection to the unit engine"; });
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
    const QString path = fileOf(unit);
    QDir().mkpath(m_setup.unitsFolder);
    if (const auto saved = replaceFile(path, text); !saved) {
        QTimer::singleShot(0, this, [done, saved] { done(saved); });
        return;
    }
    if (!m_setup.environment.isEmpty() && systemd::isHostSystemd(m_setup.socket))
        systemd::writeEnvironmentDropIn(unit, text, m_setup.environment);
    link(unit, text).spawn(this, std::move(done));
}

/// Links the unit file and optionally enables it. If enabling fails, the unit is removed again.
Task<> Systemd1Backend::link(QString unit, QByteArray text)
{
    const auto addFile = [this](const QString &method, const QString &file) {
        return fromCallback<QVariantList>([this, method, file](const Answer &done) {
            manager(method, {QStringList{file}, true, true}, done);
        });
    };
    auto linking = addFile(QStringLiteral("LinkUnitFiles"), fileOf(unit));
    const auto linked = co_await linking;
    // A local file in the link's place hides the unit, which its state and its start report.
    if (!linked && !isFileExistsError(linked.error()))
        co_return fail(linked.error());
    auto checking = fromCallback<bool>(
        [&](const auto &done) { checkInMemory(unit, [done](bool found) { done(found); }); });
    const auto isInMemory = co_await checking;
    if (!*isInMemory)
        m_cache.trackNew(unit);
    const unitfile::UnitFile file = unitfile::parse(text);
    if (!linked || !file.sections.contains(QStringLiteral("Install")))
        co_return {};
    if (installsForBootOnly(file))
        m_deferredReload.start();
    else
        m_needsReload = true;
    auto enabling = addFile(QStringLiteral("EnableUnitFiles"), unit);
    const auto enabled = co_await enabling;
    if (enabled)
        co_return {};
    auto rollback = fromCallback<void>([&](const Done &done) { unlink(unit, done); });
    ignore(co_await rollback);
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
            QFile::remove(fileOf(unit));
            if (systemd::isHostSystemd(m_setup.socket))
                systemd::removeEnvironmentDropIn(unit);
            checkInMemory(unit, [done](bool) { done({}); });
        });
}

/// Call after a unit's file has changed. The unit engine reads a unit's file when the unit is first
/// used, so only a unit that is in its memory calls for a reload, which rereads all units.
void Systemd1Backend::checkInMemory(const QString &unit, std::function<void(bool)> done)
{
    manager(
        QStringLiteral("GetUnit"), {unit},
        [this, done = std::move(done)](const Result<QVariantList> &found) {
            const bool isInMemory = found || found.error().code != code::notFound;
            m_needsReload = m_needsReload || isInMemory;
            done(isInMemory);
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
            m_cache.remove(unit);
            unlink(unit, done);
        });
}

void Systemd1Backend::reload(Done done)
{
    if (m_needsReload)
        reloadNow(std::move(done));
    else
        QTimer::singleShot(0, this, [done = std::move(done)] { done({}); });
}

void Systemd1Backend::reloadNow(Done done)
{
    m_needsReload = false;
    m_deferredReload.stop();
    manager(
        QStringLiteral("Reload"), {},
        [this, done = std::move(done)](const Result<QVariantList> &answer) {
            m_needsReload = m_needsReload || !answer;
            done(answer ? Result<void>{} : fail(answer.error()));
        });
}

void Systemd1Backend::start(const QString &unit, Done done)
{
    startJob(QStringLiteral("StartUnit"), unit, std::move(done));
}

void Systemd1Backend::restart(const QString &unit, Done done)
{
    startJob(QStringLiteral("RestartUnit"), unit, std::move(done));
}

void Systemd1Backend::startJob(const QString &method, const QString &unit, Done done)
{
    keep(unit);
    m_cache.track(unit);
    if (!isSubmitted(unit))
        return enqueue(method, unit, std::move(done));
    checkStartable(unit).spawn(
        this, [this, method, unit, done = std::move(done)](const Result<void> &startable) {
            if (startable)
                enqueue(method, unit, done);
            else
                done(startable);
        });
}

void Systemd1Backend::enqueue(const QString &method, const QString &unit, Done done)
{
    // Otherwise the start of any unit, such as a proxy that has just stopped, cancels the reboot.
    const QString mode = unit == u"reboot.target" ? "replace-irreversibly" : "replace";
    m_client.runJob(
        method, {unit, mode},
        guarded([this, unit, done = std::move(done)](const Result<quint32> &id) {
            if (id)
                m_starts.insert(*id, unit);
            done(id ? Result<void>{} : fail(id.error()));
        }),
        [this](quint32 id, const Result<QString> &result) {
            if (result)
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
    // Releases a reference of an earlier agent; it fails if there is none.
    manager(QStringLiteral("UnrefUnit"), {unit}, [](const Result<QVariantList> &) {});
    manager(QStringLiteral("RefUnit"), {unit}, [this, unit](const Result<QVariantList> &held) {
        if (held || systemd::errorName(held.error()).endsWith(QLatin1String(".UnknownMethod")))
            return;
        m_kept.remove(unit); // the next query tries again
        qCWarning(lcFleet).noquote() << "RefUnit failed for" << unit + u':' << held.error().text();
    });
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
    for (const QString &unit : units)
        m_cache.track(unit);
    const QSet<QString> wanted(units.begin(), units.end());
    const auto take = [this, wanted, done](const Result<QVariantList> &answer) {
        if (!answer) {
            done(fail(answer.error()));
            return;
        }
        auto rows = qdbus_cast<QList<UnitListRow>>(answer->value(0));
        rows.removeIf([&wanted](const UnitListRow &row) { return !wanted.contains(row.name); });
        complete(rows, done);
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

/// Adds to the rows what only properties show. Fails if any of them cannot be read.
void Systemd1Backend::complete(const QList<UnitListRow> &rows, const States &done)
{
    struct Progress {
        qsizetype left = 0;
        Result<void> result;
    };
    const auto progress = std::make_shared<Progress>(Progress{rows.size() + 1, {}});
    const Done step = [this, rows, progress, done](const Result<void> &refreshed) {
        if (!refreshed)
            progress->result = refreshed;
        if (--progress->left > 0)
            return;
        if (!progress->result)
            return done(fail(progress->result.error()));
        QMap<QString, BackendState> states;
        for (const UnitListRow &row : rows) {
            const BackendState &state = *states.insert(row.name, stateOf(row));
            if (state.isAlive())
                keep(row.name); // also what an agent before this one, or another unit, has started
        }
        done(states);
    };
    for (const UnitListRow &row : rows)
        refresh(row, step);
    step({});
}

/// Reads what the cache lacks, which is normally nothing.
void Systemd1Backend::refresh(const UnitListRow &row, const Done &done)
{
    const QString unit = row.name;
    if (m_cache.matches(unit, row.active, row.sub)) {
        if (m_cache.fragmentPath(unit) || !isSubmitted(unit))
            return done({});
        return readFragmentPath(unit, done);
    }
    m_cache.beginRead(unit);
    unitProperties(unit, [this, unit, done](const Result<QVariantMap> &answer) {
        if (answer)
            m_cache.applyRead(unit, *answer);
        done(answer ? Result<void>{} : fail(answer.error()));
    });
}

BackendState Systemd1Backend::stateOf(const UnitListRow &row) const
{
    BackendState state;
    state.loadState = row.load;
    state.activeState = row.active;
    state.subState = row.sub;
    state.queued = row.job != 0;
    state.hiddenBy = hidingFile(row.name);
    fillDetails(state, m_cache.values(row.name));
    return state;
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
