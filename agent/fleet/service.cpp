// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/service.h"

#include "agent/fleet/engine/changed_keys.h"
#include "agent/fleet/engine/explain.h"
#include "agent/fleet/unit_file_collector.h"
#include "shared/async/async.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

namespace qd::fleet {

namespace {

constexpr int kShortTtl = 10;
constexpr int kExtendTimeoutMs = 8'000;

EngineRunner::Setup engineSetup(const Service::Setup &setup)
{
    // A lost machine may have held the lease as well: it must run out as soon as the presence.
    const int interval = setup.presenceTtl <= kShortTtl ? 1'000 : 2'000;
    return {
        setup.machineId, interval, 5 * interval / 1000, setup.presenceTtl * 1000,
        setup.keepsUnitsWhenCutOff};
}

FleetAgent::Setup agentSetup(const Service::Setup &setup)
{
    FleetAgent::Setup out{setup.machineId, setup.presenceTtl};
    out.hasEndedWell = setup.hasEndedWell;
    return out;
}

/// It outlasts an election, and most hiccups of a store.
LeaseHolder::Setup leaseSetup(const Service::Setup &setup)
{
    LeaseTerms terms;
    terms.ttl = std::min(setup.presenceTtl, terms.ttl);
    return {setup.machineId, terms};
}

} // namespace

Service::Service(
    Setup setup, store::StoreClient &store, std::unique_ptr<UnitBackend> backend,
    const Clock &clock, MachineNames names, std::unique_ptr<LeaseGuard> guard, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_store(store)
    , m_clock(clock)
    , m_readNames(std::move(names))
    , m_backend(std::move(backend))
    , m_mirror(store, Keys())
    , m_registry(store, m_mirror)
    , m_taskRegistry(store, m_mirror, clock)
    , m_presence(
          store, Keys(),
          {m_setup.machineId, m_setup.address, m_setup.metadata, m_setup.version, m_setup.isWorker},
          m_setup.presenceTtl, clock)
    , m_guard(std::move(guard))
    , m_leases(leaseSetup(m_setup), store, Keys(), m_guard.get(), clock)
    , m_agent(agentSetup(m_setup), store, m_mirror, *m_backend, m_leases, clock)
    , m_engine(engineSetup(m_setup), store, m_mirror, clock, m_readNames)
    , m_restoreHold(m_setup.restoreMarker, store)
{
    m_presence.setCapacity(m_setup.capacity);
    connect(&m_mirror, &StoreMirror::changed, this, &Service::mirrorChanged);
    connect(&m_engine, &EngineRunner::planned, this, [this, files = UnitFileCollector()]() mutable {
        if (m_engine.leads() && m_mirror.isReady())
            files.collect(m_store, m_mirror.state(), m_clock.monotonicMs());
    });
    connect(&m_presence, &Presence::there, this, [this](quint64 index) {
        // Not before this node knows what the others decided while it was away.
        m_mirror.whenSeen(
            index, &m_agent, [this] { m_agent.unfence(); }, 0);
    });
    connect(m_backend.get(), &UnitBackend::connectionChanged, &m_presence, &Presence::setAble);
    m_presence.setKeepsUnits(m_setup.keepsUnitsWhenCutOff);
    connect(
        &m_presence, &Presence::lost, &m_agent,
        m_setup.keepsUnitsWhenCutOff ? &FleetAgent::suspend : &FleetAgent::fence);
    connect(&m_presence, &Presence::storeUnwritable, &m_leases, &LeaseHolder::deferTakeovers);
    connect(&m_restoreHold, &RestoreHold::written, this, [this](quint64 index) {
        m_mirror.whenSeen(
            index, &m_agent,
            [this] {
                m_agent.setHoldAll(false);
                m_isRestoring = false;
                Q_EMIT stateChanged();
            },
            0);
    });
}

Service::~Service() = default;

void Service::start()
{
    resumeRoleChange();
    m_mirror.start();
    if (m_isRestoring) {
        m_agent.setHoldAll(true);
        m_restoreHold.start();
    }
    m_backend->open();
    m_agent.start();
    m_presence.setAble(m_backend->isConnected());
    m_presence.start();
    if (m_setup.isWorker)
        m_engine.stop();
    else
        m_engine.start();
}

Task<> Service::prepareRoleChange()
{
    const qint64 untilMs = m_clock.monotonicMs() + kRoleChangeMs;
    m_presence.extend(untilMs);
    auto confirmation = waitUntil(
        &m_presence, &Presence::extended, [this] { return m_presence.isExtended(); },
        QDeadlineTimer(kExtendTimeoutMs));
    if (const auto confirmed = co_await confirmation; !confirmed)
        co_return fail(code::io, QStringLiteral("The node cannot renew its presence in the store"));
    if (!m_backend->isConnected()) // it has no presence
        co_return {};
    QDir().mkpath(QFileInfo(m_setup.roleChangeFile).path()); // replaceFile() reports a failure
    co_return replaceFile(m_setup.roleChangeFile, QByteArray::number(untilMs));
}

void Service::resumeRoleChange()
{
    const auto recorded = readFileBytes(m_setup.roleChangeFile, kMaxConfigFileBytes);
    // If the file stayed, a later agent would rely on an extension that this one has ended.
    if (!recorded || !QFile::remove(m_setup.roleChangeFile))
        return;
    m_presence.inheritExtension(
        std::min(recorded->toLongLong(), m_clock.monotonicMs() + kRoleChangeMs));
    m_agent.deferAdoption();
}

QString Service::podHold() const
{
    if (!m_isRestoring && !state().isHeld(kHeldPods))
        return {};
    return QStringLiteral(
        "Pods are held: the cluster was restored from a backup. If the original cluster is gone, "
        "run `qdctl store rm /_coreos.com/fleet/held/pods`.");
}

void Service::setHeard(LossWatch::Heard heard)
{
    if (m_setup.presenceTtl > kShortTtl)
        m_losses = std::make_unique<LossWatch>(std::move(heard), m_store, Keys(), m_clock);
}

void Service::setAutonomy(bool isDefault, const QList<SavedUnit> &units)
{
    QSet<QString> names;
    for (const SavedUnit &unit : units)
        names.insert(unit.name);
    m_agent.setAutonomous(names);
    m_presence.setKeepsUnits(m_setup.keepsUnitsWhenCutOff || !names.isEmpty());
    m_engine.setAutonomyDefault(isDefault);
}

void Service::announceRestart()
{
    const auto delay = std::make_shared<bool>();
    m_stopDelay = delay;
    Q_EMIT restarting(delay);
}

void Service::release()
{
    if (m_losses)
        m_presence.pause();
    m_engine.stop();
    m_agent.startNoJobs();
    const auto delay = std::make_shared<bool>();
    m_stopDelay = delay;
    Q_EMIT stopping(delay);
}

void Service::leave(std::function<void()> done)
{
    m_left = std::move(done);
    Q_EMIT leaving();
    const auto finish = [this] {
        if (m_left)
            std::exchange(m_left, {})();
    };
    QTimer::singleShot(kLeaveMs, this, finish);
    m_engine.stop();
    m_agent.handOver([this, finish] {
        const QPointer<Service> self(this);
        m_presence.leave([self, finish] {
            if (self)
                finish();
        });
    });
}

void Service::mirrorChanged(bool decisive)
{
    if (decisive)
        m_loads.clear();
    if (m_mirror.isReady() && !state().machines().contains(m_setup.machineId))
        m_presence.renewLost();
    QSet<QString> units = m_mirror.takeChanged();
    m_agent.unitsChanged(units, m_mirror.takeStopped());
    units.unite(takeRenamedUnits());
    if (!units.isEmpty())
        Q_EMIT unitsChanged(units);
    if (m_tasks != state().tasks()) {
        m_tasks = state().tasks();
        Q_EMIT tasksChanged();
    }
    Q_EMIT stateChanged();
}

/// Reads the machines' names, and returns the units whose rows may show one that has changed.
QSet<QString> Service::takeRenamedUnits()
{
    const auto before =
        std::exchange(m_names, m_readNames ? m_readNames() : QMap<QString, QString>());
    // A machine that joins has run nothing yet.
    const auto hasJoined = [&](const QString &id) {
        return !before.isEmpty() && !before.contains(id) && !state().machines().contains(id) &&
               state().scheduledTo(id).isEmpty();
    };
    const QStringList all =
        std::ranges::all_of(changedKeys(before, m_names), hasJoined) ? QStringList() : unitNames();
    return {all.begin(), all.end()};
}

void Service::setPodRequests(const QString &machineId, const Resources &requests)
{
    if (m_mirror.setPodRequests(machineId, requests))
        m_engine.planSoon();
}

std::optional<Unit> Service::unit(const QString &name) const
{
    return m_mirror.state().row(name, m_names);
}

std::optional<QString> Service::text(const QString &unit) const
{
    const ClusterState::Job *job = m_mirror.state().job(unit);
    return job != nullptr ? m_mirror.state().text(job->hash) : std::nullopt;
}

/// This one, or else the first.
QString Service::machineWithGlobal(const QString &unit, const Requirements &need) const
{
    const auto runsOn = [&](const QString &id) {
        const auto machine = state().machine(id, {});
        return machine && hasMetadata(*machine, need) &&
               !state().excludedGlobals(*machine).contains(unit);
    };
    if (runsOn(m_setup.machineId))
        return m_setup.machineId;
    for (const MachineDocument &machine : state().machines()) {
        if (runsOn(machine.id))
            return machine.id;
    }
    return {};
}

Result<QString> Service::placeOf(const QString &unit) const
{
    const ClusterState::Job *job = m_mirror.state().job(unit);
    if (job == nullptr)
        return noUnit(unit);
    QString machine = job->target;
    if (job->need.global && job->desired != Unit::Target::Inactive)
        machine = machineWithGlobal(unit, job->need);
    if (machine.isEmpty())
        return fail(
            code::notFound, QStringLiteral("%1 is not on any node: it is %2.")
                                .arg(
                                    unit, job->desired == Unit::Target::Inactive
                                              ? QStringLiteral("only submitted")
                                              : QStringLiteral("waiting to be scheduled")));
    if (machine != m_setup.machineId && !m_mirror.state().machines().contains(machine))
        return fail(
            code::nodeUnreachable, QStringLiteral("%1 is on %2, which is lost.")
                                       .arg(unit, shownName(m_names.value(machine), machine)));
    return machine;
}

bool Service::knows(const QString &machineId) const
{
    return state().machines().contains(machineId) ||
           (m_readNames && m_readNames().contains(machineId));
}

Result<Placement> Service::explain(const QString &unit) const
{
    const ClusterState::Job *job = state().job(unit);
    if (job == nullptr)
        return noUnit(unit);
    Placement out = fleet::explain({unit, job->need}, snapshotOf(view()));
    out.machineId = job->target;
    out.reason = state().row(unit, m_names)->reason;
    return out;
}

/// Asked for all machines each second, also when nothing has changed.
int Service::unitCount(const QString &machineId) const
{
    if (!m_loads.contains(machineId))
        m_loads.insert(machineId, state().load(machineId));
    return m_loads.value(machineId);
}

} // namespace qd::fleet
