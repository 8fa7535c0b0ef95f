// SPDX-License-Identifier: GPL-3.0-or-later
// The part of FleetAgent that reads the states of changed units and publishes them.
#include "agent/fleet/fleet_agent.h"

#include <QPointer>
#include <utility>

namespace qd::fleet {

namespace {

/// The state of a submitted unit that has not been started because a local file hides it.
BackendState hiddenState(const QString &localFile)
{
    BackendState state;
    state.loadState = QStringLiteral("loaded");
    state.activeState = QStringLiteral("inactive");
    state.subState = QStringLiteral("dead");
    state.hiddenBy = localFile;
    return state;
}

} // namespace

void FleetAgent::tick()
{
    sample();
    m_publisher.retry();
    if (m_pinging || !m_publisher.isRenewalDue())
        return;
    m_publisher.renew();
    // A hung unit engine sends no signals, so it must answer a query before the next renewal.
    m_pinging = true;
    const QPointer<FleetAgent> self(this);
    m_backend.query({}, [self](const Result<QMap<QString, BackendState>> &states) {
        if (!self)
            return;
        self->m_pinging = false;
        if (states)
            return;
        self->m_publisher.releaseAll();
        self->sampleAll();
    });
}

void FleetAgent::sampleSoon(const QString &unit)
{
    if (!m_found.contains(unit))
        return;
    m_toSample.insert(unit);
    m_soon.schedule();
}

void FleetAgent::sampleAll()
{
    for (auto it = m_found.cbegin(); it != m_found.cend(); ++it)
        m_toSample.insert(it.key());
    sample();
}

void FleetAgent::sample()
{
    if (!m_adopted || m_sampling || !m_backend.isConnected())
        return;
    m_toSample.removeIf([this](const QString &unit) { return !m_found.contains(unit); });
    if (m_toSample.isEmpty())
        return;
    m_sampling = true;
    m_inSample = std::exchange(m_toSample, {});
    const qint64 number = ++m_sampleNumber;
    const QPointer<FleetAgent> self(this);
    m_backend.query(
        m_inSample.values(), [self, number](const Result<QMap<QString, BackendState>> &states) {
            // After a reconnection, the reply belongs to a query that was abandoned.
            if (!self || !self->m_sampling || number != self->m_sampleNumber)
                return;
            self->m_sampling = false;
            if (states)
                self->sampled(number, *states);
            else
                self->m_toSample.unite(std::exchange(self->m_inSample, {}));
        });
}

void FleetAgent::sampled(qint64 number, const QMap<QString, BackendState> &states)
{
    const QSet<QString> units = std::exchange(m_inSample, {});
    for (const QString &unit : units) {
        const auto found = m_found.constFind(unit);
        if (found == m_found.constEnd())
            continue;
        BackendState state = states.value(unit);
        if (!state.hiddenBy.isEmpty() && !found->launched)
            state = hiddenState(state.hiddenBy);
        if (states.contains(unit))
            m_samples.insert(unit, {state, number});
        if (m_endsAfter.contains(unit) && number >= m_endsAfter.value(unit) && !state.isAlive())
            finishUnload(unit);
        else
            publish(unit);
    }
    if (!m_toSample.isEmpty())
        m_soon.schedule();
}

void FleetAgent::publish(const QString &unit)
{
    const auto found = m_found.constFind(unit);
    const auto sample = m_samples.constFind(unit);
    if (m_fenced || found == m_found.constEnd() || found->unloading ||
        sample == m_samples.constEnd())
        return;
    const auto [state, number] = *sample;
    // A sample from before the start, or before its outcome, would show what is over.
    if (number < m_startedAfter.value(unit) || number < m_outcomes.value(unit).fromSample)
        return;
    const QString requestId = acknowledgedRequest(unit, state);
    noticeNoRun(unit, number, state);
    m_runs.insert(unit, state.invocationId);
    const StateDocument told{state.loadState,   state.activeState, state.subState,
                             m_setup.machineId, found->hash,       state.invocationId,
                             state.mainPid,     state.sinceUs,     outcomeOf(unit, number, state),
                             requestId};
    const QByteArray document = encode(told);
    publishExit(unit, state);
    m_publisher.set(keys().state(unit, m_setup.machineId), document);
    // What follows is one key for all machines: who has lost the unit leaves it to the next.
    const ClusterState::Job *job = m_mirror.state().job(unit);
    const bool isOurs = job != nullptr && job->target == m_setup.machineId;
    if (isOurs || (job != nullptr && job->need.global))
        m_publisher.set(keys().legacyState(unit), document);
    else
        m_publisher.release(keys().legacyState(unit));
    // As in fleet, a unit counts as launched once its start was attempted.
    const bool wasTried = found->launched || told.start.isRefusal();
    if (isOurs && wasTried && job->desired == Unit::Target::Launched)
        publishLaunch(unit, state, told);
    else
        m_publisher.release(keys().heartbeat(unit));
}

/// The pass over all units, once a minute, ends a crash loop after a stable run.
void FleetAgent::publishExit(const QString &unit, const BackendState &state)
{
    ExitRecord record{state.restarts, state.result, state.exitCode, state.exitSignal};
    if (record == ExitRecord())
        return removeExit(unit);
    const qint64 ageUs = state.sinceUs > 0 ? m_clock.wallUs() - state.sinceUs : 0;
    record.crashLooping = m_crashLoops[unit].update(record, state.activeState, ageUs);
    m_publisher.set(keys().exitRecord(unit, m_setup.machineId), encode(record));
}

void FleetAgent::removeExit(const QString &unit)
{
    if (!m_crashLoops.remove(unit))
        return;
    const QString key = keys().exitRecord(unit, m_setup.machineId);
    m_publisher.take(key);
    m_store.write(deleteRequest(key), ignore); // or it expires
}

/// A request is acknowledged when the state shows its effect: the job is over or has begun a run.
QString FleetAgent::acknowledgedRequest(const QString &unit, const BackendState &state)
{
    const bool isNewRun = state.isAlive() && state.invocationId != m_runBefore.value(unit);
    if (!state.queued || isNewRun || !m_runBefore.contains(unit))
        m_acknowledged.insert(unit, m_found.value(unit).requestId);
    return m_acknowledged.value(unit);
}

void FleetAgent::publishLaunch(
    const QString &unit, const BackendState &state, const StateDocument &told)
{
    const ClusterState::Job &job = *m_mirror.state().job(unit);
    const QByteArray self = m_setup.machineId.toLatin1();
    if (!state.queued || state.isAlive()) {
        // A late write of another machine may have replaced ours.
        if (job.launchedOn == m_setup.machineId)
            m_publisher.set(keys().heartbeat(unit), self);
        else
            m_publisher.overwrite(keys().heartbeat(unit), self);
    }
    const RunRequest request = m_mirror.state().requestOf(unit);
    const bool runsAgain =
        m_found.value(unit).mustStop || (!request.id.isEmpty() && told.requestId != request.id);
    if (!state.queued && job.need.runOnce && !runsAgain)
        keepResult(unit, told);
}

} // namespace qd::fleet
