// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/fleet_agent.h"

#include "shared/base/log.h"

#include <algorithm>

namespace qd::fleet {

namespace {

/// All units are checked this often, in case a change was missed.
constexpr int kResyncMs = 60'000;
/// In the place of the id of the run before: no run has it, so whatever there is has run.
const QString kNoRun = QStringLiteral("-");

bool isKnown(const BackendState &state)
{
    return !state.loadState.isEmpty() && state.loadState != QLatin1String("not-found");
}

/// What the end of a start's job means to a person; nothing after one that has run.
QString meaningOf(const QString &result)
{
    static const QMap<QString, QString> sentences{
        {QStringLiteral("canceled"), QStringLiteral("the start was cancelled.")},
        {QStringLiteral("timeout"), QStringLiteral("the start timed out.")},
        {QStringLiteral("failed"), QStringLiteral("the start failed; see the unit's log.")},
        {QStringLiteral("dependency"), QStringLiteral("a unit that it requires did not start.")},
        {QStringLiteral("assert"),
         QStringLiteral("an assertion in its file (Assert...=) is not met.")},
        {QStringLiteral("unsupported"),
         QStringLiteral("the unit engine cannot start units of this type.")},
        {QStringLiteral("skipped"),
         QStringLiteral("a condition in its file (Condition...=) is not met.")}};
    if (result == QLatin1String("done"))
        return {};
    return sentences.value(
        result, QStringLiteral("the start job finished with result %1.").arg(result));
}

/// An engine's sentence, as the end of one of ours.
QString fullStop(const QString &sentence)
{
    return sentence.endsWith(u'.') ? sentence : sentence + u'.';
}

} // namespace

FleetAgent::FleetAgent(
    Setup setup, store::StoreClient &store, StoreMirror &mirror, UnitBackend &backend,
    LeaseHolder &leases, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_store(store)
    , m_mirror(mirror)
    , m_backend(backend)
    , m_leases(leases)
    , m_clock(clock)
    , m_publisher(store, m_setup.ttlSeconds, clock)
{
    m_roundTimer.setInterval(m_setup.roundMs);
    m_tickTimer.setInterval(m_setup.tickMs);
    m_resyncTimer.setInterval(kResyncMs);
    connect(&m_roundTimer, &QTimer::timeout, this, &FleetAgent::round);
    connect(&m_tickTimer, &QTimer::timeout, this, &FleetAgent::tick);
    connect(&m_resyncTimer, &QTimer::timeout, this, [this] {
        reconcileAll();
        sampleAll();
    });
    connect(&m_backend, &UnitBackend::stirred, this, [this] {
        const QSet<QString> units = m_backend.takeChanged();
        for (const QString &unit : units)
            sampleSoon(unit);
    });
    connect(&m_backend, &UnitBackend::connectionChanged, this, &FleetAgent::connectionChanged);
    connect(&m_backend, &UnitBackend::startEnded, this, &FleetAgent::startEnded);
    connect(&m_mirror, &StoreMirror::changed, this, [this](bool decisive) {
        if (decisive)
            wake();
    });
    connect(&m_leases, &LeaseHolder::gained, this, &FleetAgent::wake);
    connect(&m_leases, &LeaseHolder::lapsed, this, &FleetAgent::endRun);
}

void FleetAgent::start()
{
    m_roundTimer.start();
    m_tickTimer.start();
    m_resyncTimer.start();
    wake();
}

void FleetAgent::unitsChanged(const QSet<QString> &units, const QSet<QString> &stopped)
{
    for (const QString &unit : stopped) {
        if (const auto found = m_found.find(unit); found != m_found.end())
            found->mustStop = true;
    }
    m_toReconcile.unite(units);
    for (const QString &unit : units) {
        if (!m_toSample.contains(unit) && !m_inSample.contains(unit))
            publish(unit);
    }
}

void FleetAgent::setHoldAll(bool hold)
{
    m_holdAll = hold;
    reconcileAll();
}

void FleetAgent::connectionChanged(bool connected)
{
    // Another engine perhaps, which may have lost what the one before had: look anew.
    m_adopted = false;
    m_adopting = false;
    m_adoptsOnlyNew = false;
    m_working = false;
    m_sampling = false;
    m_tasks.clear();
    m_endsAfter.clear();
    m_startedAfter.clear();
    m_outcomes.clear();
    m_runBefore.clear();
    m_runs.clear();
    m_complaints.clear();
    m_removing.clear();
    m_done.clear();
    m_samples.clear();
    m_inSample.clear();
    m_publisher.releaseAll();
    if (connected)
        wake();
}

/// What is in this machine already, of an agent before this one: it runs on untouched.
void FleetAgent::adopt()
{
    if (m_adopting)
        return;
    m_adopting = true;
    QMap<QString, QString> hashes;
    const auto files = m_backend.files();
    for (auto it = files.begin(); it != files.end(); ++it) {
        hashes.insert(it.key(), unitfile::fleetHash(withoutLeaseCheck(it.value())));
        if (readRequirements(it.key(), unitfile::parse(it.value())).single)
            m_leases.want(it.key());
    }
    const QPointer<FleetAgent> self(this);
    m_backend.query(
        hashes.keys(), [self, hashes](const Result<QMap<QString, BackendState>> &states) {
            if (!self || !self->m_adopting)
                return;
            self->m_adopting = false;
            if (states)
                self->adopted(hashes, *states);
            else
                qCWarning(lcFleet).noquote() << "cannot list units:" << states.error().text();
        });
}

void FleetAgent::adopted(
    const QMap<QString, QString> &hashes, const QMap<QString, BackendState> &states)
{
    if (!std::exchange(m_adoptsOnlyNew, false))
        m_found.clear();
    for (auto it = hashes.begin(); it != hashes.end(); ++it) {
        if (m_found.contains(it.key()))
            continue;
        const BackendState state = states.value(it.key());
        if (!isKnown(state)) {
            m_leases.giveBack(it.key());
            continue; // a file that the engine does not know: loaded again if it is wanted
        }
        const ClusterState::Job *job = m_mirror.state().job(it.key());
        const bool ours = job != nullptr && job->launchedOn == m_setup.machineId;
        // One that is only to be loaded and has no heartbeat of ours was started by another: by a
        // unit that requires it, by a timer. It is theirs to stop.
        const bool others =
            job != nullptr && !ours && !job->need.global && job->desired == Unit::Target::Loaded;
        // One that has run to its end in this engine's life, on our word, was launched too.
        const bool hasRun = !state.invocationId.isEmpty() || hasEndedUnseen(it.key(), state);
        const StateDocument last =
            job != nullptr ? job->states.value(m_setup.machineId) : StateDocument();
        const StartOutcome &told = last.start;
        const bool wasRefused = told.isRefusal() && (!state.isAlive() || !state.hiddenBy.isEmpty());
        // The store knows nothing of a resumed run. One that has ended may have lacked the store.
        const bool launched = m_resumed.value(it.key())
                                  ? (state.isAlive() || state.queued) && state.hiddenBy.isEmpty()
                                  : !wasRefused && (state.isAlive() ? !others : ours && hasRun);
        // Without a record of what was acknowledged, a request is not run: it may have been.
        const QString requestId = last.requestId.value_or(m_mirror.state().requestOf(it.key()).id);
        m_found.insert(it.key(), {it.value(), launched, false, false, requestId});
        m_acknowledged.insert(it.key(), requestId);
        if (launched && told.result.isEmpty())
            m_runBefore.insert(it.key(), kNoRun); // its start may have ended while nobody looked
        else if (job != nullptr)                  // what the agent before has told is true still
            m_outcomes.insert(it.key(), {told, 0});
        qCInfo(lcFleet).noquote() << "found" << it.key() << state.activeState << state.subState;
    }
    m_adopted = true;
    if (m_wasPresent)
        m_resumed.clear();
    if (m_lost)
        stopAll();
    for (auto it = m_found.begin(); it != m_found.end(); ++it) {
        if (m_leases.hasLapsed(it.key()))
            endRun(it.key());
    }
    reconcileAll();
    sampleAll();
}

bool FleetAgent::hasEndedUnseen(const QString &unit, const BackendState &state) const
{
    const ClusterState::Job *const job = m_mirror.state().job(unit);
    const bool mayHave = job != nullptr && job->need.runOnce && !state.isAlive() &&
                         m_mirror.state().resultOf(unit) == nullptr;
    if (!mayHave || !m_setup.hasEndedWell)
        return false;
    const QString run = job->states.value(m_setup.machineId).invocationId;
    return !run.isEmpty() && m_setup.hasEndedWell(unit, run);
}

/// What the next agent needs to know of a run that ends meanwhile: hasEndedUnseen().
bool FleetAgent::isUntold(const QString &job) const
{
    const QString &self = m_setup.machineId;
    const ClusterState::Job *const known = m_mirror.state().job(job);
    if (known == nullptr || !known->need.runOnce || known->target != self ||
        known->desired != Unit::Target::Launched || m_mirror.state().resultOf(job) != nullptr)
        return false;
    return known->launchedOn != self || known->states.value(self).invocationId != m_runs.value(job);
}

bool FleetAgent::isAheadOfStore() const
{
    for (auto it = m_found.begin(); it != m_found.end(); ++it) {
        if ((it->launched || it.key() == m_starting) && isUntold(it.key()))
            return true;
    }
    return false;
}

void FleetAgent::wake()
{
    if (std::exchange(m_wakePending, true))
        return;
    QTimer::singleShot(0, this, [this] {
        m_wakePending = false;
        round();
    });
}

void FleetAgent::reconcileAll()
{
    const QStringList units = m_found.keys() + m_mirror.state().wantedOn(m_setup.machineId).keys();
    m_toReconcile.unite(QSet<QString>(units.begin(), units.end()));
    wake();
}

void FleetAgent::round()
{
    if (!m_backend.isConnected() || !m_mirror.isReady())
        return;
    if (!m_adopted) {
        if (!m_defersAdoption)
            adopt();
        return;
    }
    if (m_working) {
        m_again = true;
        return;
    }
    if (m_fenced && !m_leaving)
        return m_toReconcile.clear(); // unfence() and handOver() start with all units
    QSet<QString> units = std::exchange(m_toReconcile, {});
    deferUnassigned(units);
    noticeNewRuns(units);
    auto wanted = m_mirror.state().wantedOn(m_setup.machineId, m_leaving ? QSet<QString>() : units);
    for (WantedUnit &unit : wanted)
        unit.isHeld = unit.isHeld || m_holdAll;
    QMap<QString, FoundUnit> found;
    for (const QString &unit : units) {
        const auto have = m_found.constFind(unit);
        if (have == m_found.constEnd())
            continue;
        found.insert(unit, *have);
        const bool isToRun = wanted.value(unit).target == Unit::Target::Launched;
        if (!have->launched && !isToRun && m_outcomes.remove(unit) > 0)
            sampleSoon(unit); // it is not to be started any more
    }
    m_tasks = agentTasks(wanted, found, m_stale);
    for (const AgentTask &task : std::as_const(m_tasks)) {
        if (!task.unit.isEmpty())
            m_toReconcile.insert(task.unit); // until a round finds nothing left to do
    }
    m_again = false;
    m_working = true;
    runNext();
}

/// A job whose result has been taken away is to run anew, also when the word to stop it was over
/// before it was heard.
void FleetAgent::noticeNewRuns(const QSet<QString> &units)
{
    const ClusterState &state = m_mirror.state();
    for (const QString &unit : units) {
        const bool wasDone = m_done.remove(unit);
        const auto found = m_found.find(unit);
        const bool isLaunched = found != m_found.end() && found->launched;
        const ClusterState::Job *job = isLaunched ? state.job(unit) : nullptr;
        if (job == nullptr || job->desired != Unit::Target::Launched)
            continue;
        if (state.resultOf(unit) != nullptr)
            m_done.insert(unit);
        else if (wasDone)
            found->mustStop = true;
    }
}

void FleetAgent::runNext()
{
    if (m_tasks.isEmpty()) {
        m_working = false;
        if (m_handedOver && m_found.isEmpty())
            std::exchange(m_handedOver, {})();
        else if (m_again)
            wake();
        return;
    }
    const AgentTask task = m_tasks.takeFirst();
    const QPointer<FleetAgent> self(this);
    run(task, [self, task](const Result<void> &result) {
        if (!self || !self->m_working)
            return;
        if (result) {
            self->m_complaints.remove(task.unit);
        } else {
            self->complain(task.unit, result.error());
            self->m_again = false; // the next round tries again
            // What one unit cannot have is no reason to keep the others waiting.
            if (task.kind == AgentTask::Reload || result.error().code == code::unreachable)
                self->m_tasks.clear();
        }
        self->runNext();
    });
}

/// Once: a task that fails is tried in every round, with the same words.
void FleetAgent::complain(const QString &unit, const Error &why)
{
    if (std::exchange(m_complaints[unit], why.text()) != why.text())
        qCWarning(lcFleet).noquote() << "agent:" << unit << why.text();
}

void FleetAgent::keepOutcome(const QString &unit, const StartOutcome &outcome)
{
    m_outcomes.insert(unit, {outcome, m_sampleNumber + 1});
    sampleSoon(unit);
}

void FleetAgent::startRefused(const QString &unit, const Error &why)
{
    const QString sentence = fullStop(why.text());
    // It is asked for again and again: what stays the same is told once.
    if (why.code != code::unreachable && m_outcomes.value(unit).start.error != sentence)
        keepOutcome(unit, {QStringLiteral("refused"), sentence, m_clock.wallUs()});
}

void FleetAgent::startEnded(const QString &unit, const QString &result)
{
    if (!m_found.contains(unit))
        return;
    qCInfo(lcFleet).noquote() << "start job of" << unit << "finished:" << result;
    keepOutcome(unit, {result, meaningOf(result), m_clock.wallUs()});
}

void FleetAgent::noticeNoRun(const QString &unit, qint64 number, const BackendState &state)
{
    const auto before = m_runBefore.constFind(unit);
    if (before == m_runBefore.constEnd() || number < m_startedAfter.value(unit) || state.queued)
        return;
    const bool ran = state.isAlive() || state.invocationId != *before;
    m_runBefore.erase(before);
    if (m_outcomes.contains(unit))
        return;
    QString result = QStringLiteral("done");
    if (!ran)
        result = state.activeState == QLatin1String("failed") ? QStringLiteral("failed")
                 : !state.asserted                            ? QStringLiteral("assert")
                 : state.skipped                              ? QStringLiteral("skipped")
                                                              : QStringLiteral("dependency");
    m_outcomes.insert(unit, {{result, meaningOf(result), m_clock.wallUs()}, number});
}

StartOutcome
FleetAgent::outcomeOf(const QString &unit, qint64 number, const BackendState &state) const
{
    const auto kept = m_outcomes.constFind(unit);
    if (kept == m_outcomes.constEnd() || number < kept->fromSample)
        return {};
    StartOutcome out = kept->start;
    const bool failed = state.activeState == QLatin1String("failed");
    if (!state.hiddenBy.isEmpty())
        out.error = hiddenMessage(state.hiddenBy);
    else if (state.isAlive()) // it was restarted, or started by another
        out.error.clear();
    else if (failed && out.result == QLatin1String("failed"))
        out.error.clear(); // it did run, and its state says the rest
    else if (out.result == QLatin1String("done") && state.skipped) {
        out.result = QStringLiteral("skipped");
        out.error = meaningOf(out.result);
    }
    return out;
}

void FleetAgent::run(const AgentTask &task, UnitBackend::Done done)
{
    static const QStringList verbs{QStringLiteral("unloads"), QStringLiteral("loads"),
                                   QStringLiteral("reloads"), QStringLiteral("stops"),
                                   QStringLiteral("starts"),  QStringLiteral("restarts")};
    qCInfo(lcFleet).noquote() << "agent" << verbs.value(task.kind) << task.unit << "because"
                              << task.reason;
    const QPointer<FleetAgent> self(this);
    switch (task.kind) {
    case AgentTask::Unload:
        return beginUnload(task.unit, std::move(done));
    case AgentTask::Load:
        return loadUnit(task, std::move(done));
    case AgentTask::Reload:
        return m_backend.reload([self, done = std::move(done)](const Result<void> &result) {
            if (self && result)
                self->m_stale = false;
            done(result);
        });
    case AgentTask::Stop:
        return stopUnit(
            task.unit, [self, task, done = std::move(done)](const Result<void> &result) {
                if (self && result && self->m_found.contains(task.unit))
                    self->m_found[task.unit].requestId = task.requestId;
                done(result);
            });
    case AgentTask::Start:
    case AgentTask::Restart:
        return startUnit(task, std::move(done));
    }
}

void FleetAgent::loadUnit(const AgentTask &task, UnitBackend::Done done)
{
    const QString unit = task.unit;
    const QString hash = m_mirror.state().hashOn(m_setup.machineId, unit);
    const auto text = m_mirror.state().text(hash);
    if (!text) {
        done({}); // destroyed meanwhile
        return;
    }
    const ClusterState::Job *const job = m_mirror.state().job(unit);
    const bool isSingle = job != nullptr && job->need.single;
    const QPointer<FleetAgent> self(this);
    m_backend.load(
        unit, isSingle ? m_leases.guarded(text->toUtf8()) : text->toUtf8(),
        [self, task, unit, hash, isSingle, done = std::move(done)](const Result<void> &result) {
            if (self && result) {
                if (isSingle)
                    self->m_leases.want(unit);
                self->m_found.insert(unit, {hash, false, false, false, task.requestId});
                self->m_acknowledged.insert(unit, task.requestId);
                self->m_stale = true;
                // The state of a unit that is about to start is not worth a write.
                if (!self->m_tasks.contains(AgentTask{AgentTask::Start, unit, {}}))
                    self->sampleSoon(unit);
            }
            done(result);
        });
}

void FleetAgent::startUnit(const AgentTask &task, UnitBackend::Done done)
{
    const QString &unit = task.unit;
    const ClusterState::Job *const job = m_mirror.state().job(unit);
    const bool isTooLate = m_ending && job != nullptr && job->need.runOnce;
    if (m_fenced || isTooLate || !m_found.contains(unit) || !m_leases.allows(unit)) {
        if (!m_samples.contains(unit))
            sampleSoon(unit);
        done({});
        return;
    }
    m_starting = unit;
    const QPointer<FleetAgent> self(this);
    const auto answered = [self, task, done = std::move(done)](const Result<void> &result) {
        if (self)
            self->startAnswered(task, result);
        done(result);
    };
    if (task.kind == AgentTask::Restart)
        m_backend.restart(unit, answered);
    else
        m_backend.start(unit, answered);
}

void FleetAgent::startAnswered(const AgentTask &task, const Result<void> &result)
{
    const QString &unit = task.unit;
    m_starting.clear();
    const bool isEnded = std::exchange(m_endsStarting, false);
    const auto found = m_found.find(unit);
    if (found == m_found.end() || (!result && result.error().code == code::unreachable))
        return;
    if (std::exchange(found->requestId, task.requestId) != task.requestId)
        sampleSoon(unit);
    if (task.kind == AgentTask::Restart)
        found->mustStop = false;
    if (!result) {
        // A unit that is still running stays launched, so that it is stopped when it must be.
        found->launched = found->launched && m_samples.value(unit).state.isAlive();
        return startRefused(unit, result.error());
    }
    found->launched = true;
    m_outcomes.remove(unit);
    m_runBefore.insert(unit, m_runs.value(unit));
    m_startedAfter.insert(unit, m_sampleNumber + 1);
    sampleSoon(unit);
    if (m_lost) // while the engine was being asked
        stopAll();
    else if (isEnded)
        endRun(unit);
}

void FleetAgent::stopUnit(const QString &unit, UnitBackend::Done done)
{
    forget(unit);
    m_outcomes.remove(unit);
    m_runBefore.remove(unit);
    const QPointer<FleetAgent> self(this);
    const auto stopped = [self, unit, done = std::move(done)](const Result<void> &result) {
        const bool ok = result || result.error().code == code::notFound;
        if (self && ok && self->m_found.contains(unit)) {
            self->m_found[unit].launched = false;
            self->m_found[unit].mustStop = false;
            self->m_toReconcile.insert(unit);
            self->sampleSoon(unit);
        }
        done(ok ? Result<void>{} : result);
    };
    // What runs under the name of a hidden unit belongs to the node.
    if (!m_found.value(unit).launched && !m_samples.value(unit).state.hiddenBy.isEmpty())
        QTimer::singleShot(0, this, [stopped] { stopped({}); });
    else
        m_backend.stop(unit, stopped);
}

void FleetAgent::beginUnload(const QString &unit, UnitBackend::Done done)
{
    const QPointer<FleetAgent> self(this);
    stopUnit(unit, [self, unit, done = std::move(done)](const Result<void> &result) {
        if (self && result && self->m_found.contains(unit)) {
            self->m_found[unit].unloading = true;
            self->m_publisher.release(self->keys().state(unit, self->m_setup.machineId));
            self->m_publisher.release(self->keys().legacyState(unit));
            self->removeExit(unit);
            self->m_endsAfter.insert(unit, self->m_sampleNumber + 1);
        }
        done(result);
    });
}

void FleetAgent::finishUnload(const QString &unit)
{
    m_endsAfter.remove(unit);
    m_removing.insert(unit);
    const QPointer<FleetAgent> self(this);
    m_backend.unload(unit, [self, unit](const Result<void> &result) {
        if (!self || !self->m_removing.remove(unit))
            return;
        if (!result) {
            qCWarning(lcFleet).noquote() << "agent:" << unit << result.error().text();
            self->m_endsAfter.insert(unit, self->m_sampleNumber + 1);
            self->m_toSample.insert(unit);
            return;
        }
        self->m_leases.giveBack(unit);
        self->m_found.remove(unit);
        self->m_startedAfter.remove(unit);
        self->m_outcomes.remove(unit);
        self->m_runBefore.remove(unit);
        self->m_runs.remove(unit);
        self->m_samples.remove(unit);
        self->m_acknowledged.remove(unit);
        self->m_done.remove(unit);
        self->m_toReconcile.insert(unit);
        self->m_stale = true;
        self->takeBackStates(unit);
        self->wake();
    });
}

void FleetAgent::takeBackStates(const QString &unit)
{
    const QString shared = keys().legacyState(unit);
    store::WriteRequest request = deleteRequest(shared);
    request.prevValue = m_publisher.take(shared); // the next machine may have written it
    if (!request.prevValue->isEmpty())
        m_store.write(request, ignore); // else it runs out
    removeExit(unit);
    const QString own = keys().state(unit, m_setup.machineId);
    m_publisher.take(own);
    store::write(m_store, deleteRequest(own))
        .spawn(this, [this, unit](const Result<store::Event> &gone) {
            if (gone)
                m_mirror.whenSeen(
                    gone->node.modifiedIndex, this, [this, unit] { tidyAfter(unit); });
        });
}

/// Of a unit that has been destroyed nothing is left but folders: units come and go for years.
void FleetAgent::tidyAfter(const QString &unit)
{
    if (m_mirror.state().job(unit) != nullptr)
        return;
    for (const QString &folder : {keys().states(unit), keys().job(unit)})
        m_store.write(deleteEmptyRequest(folder), ignore);
}

/// Stops it. If it is to run, it is started again: after its lease has lapsed with the next one.
void FleetAgent::endRun(const QString &unit)
{
    if (!m_found.contains(unit) || m_found[unit].unloading)
        return;
    m_endsStarting |= unit == m_starting;
    const QPointer<FleetAgent> self(this);
    stopUnit(unit, [self](const Result<void> &) {
        if (self)
            self->wake();
    });
}

void FleetAgent::suspend()
{
    m_fenced = true;
    m_publisher.releaseAll();
}

void FleetAgent::fence()
{
    suspend();
    m_lost = true;
    if (std::exchange(m_defersAdoption, false))
        wake();
    if (m_backend.isConnected() && m_adopted)
        stopAll(); // else when it is known what there is
}

QSet<QString> FleetAgent::stoppedWhileLost() const
{
    return m_lost ? QSet(m_found.keyBegin(), m_found.keyEnd()) - m_autonomous : QSet<QString>();
}

void FleetAgent::stopAll()
{
    for (auto it = m_found.begin(); it != m_found.end(); ++it) {
        if (it->launched && !it->unloading && !m_autonomous.contains(it.key()))
            stopUnit(it.key(), [unit = it.key()](const Result<void> &result) {
                if (!result)
                    qCWarning(lcFleet).noquote() << "agent:" << unit << result.error().text();
            });
    }
}

void FleetAgent::unfence()
{
    m_fenced = false;
    m_lost = false;
    m_defersAdoption = false;
    awaitReassignment();
    if (!std::exchange(m_wasPresent, true))
        adoptResumed();
    m_publisher.releaseAll();
    reconcileAll();
    sampleAll();
}

void FleetAgent::handOver(std::function<void()> done)
{
    m_handedOver = std::move(done);
    m_leaving = true;
    if (!m_backend.isConnected() || !m_adopted) {
        std::exchange(m_handedOver, {})();
        return;
    }
    reconcileAll();
}

/// Of a job that has ended well, for good: whatever becomes of this machine, it is not to be
/// started again.
void FleetAgent::keepResult(const QString &unit, const StateDocument &state)
{
    const bool hasEnded = state.activeState == QLatin1String("inactive") ||
                          state.activeState == QLatin1String("active"); // RemainAfterExit=
    const QString key = keys().result(unit);
    const bool isKept = m_done.contains(unit) || m_mirror.state().resultOf(unit) != nullptr;
    if (!hasEnded || state.start.result != QLatin1String("done") || m_inFlight.contains(key) ||
        isKept)
        return;
    m_inFlight.insert(key);
    StateDocument result = state;
    if (result.sinceUs == 0) // the engine has forgotten when
        result.sinceUs = state.start.endedUs;
    store::write(m_store, putRequest(key, encode(result)))
        .spawn(this, [this, key, unit](const Result<store::Event> &kept) {
            m_inFlight.remove(key);
            if (!kept)
                m_toSample.insert(unit); // retried with the next tick
        });
}

/// The unit is no longer launched here.
void FleetAgent::forget(const QString &unit)
{
    const QString key = keys().heartbeat(unit);
    m_publisher.take(key);
    store::WriteRequest request = deleteRequest(key);
    request.prevValue = m_setup.machineId.toLatin1();
    m_store.write(request, ignore);
}

} // namespace qd::fleet
