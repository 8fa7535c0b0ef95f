// SPDX-License-Identifier: GPL-3.0-or-later
// The part of UnitRegistry that acts on a unit whose desired state does not change.
#include "agent/fleet/unit_registry.h"

#include <QUuid>
#include <algorithm>

namespace qd::fleet {

namespace {

/// A node that is away for longer does not run the request.
constexpr int kRunRequestTtlSeconds = 300;

/// Whether the request would change something on a node of fleetd, which ignores requests.
bool wouldBeIgnored(const ClusterState::Job &job, RunRequest::Action action)
{
    return std::any_of(job.states.begin(), job.states.end(), [&](const StateDocument &state) {
        if (state.requestId || (!job.need.global && state.machineId != job.target))
            return false;
        const bool isDown = state.activeState == QLatin1String("inactive") ||
                            state.activeState == QLatin1String("failed");
        if (job.desired != Unit::Target::Launched)
            return !isDown && job.launchedOn != state.machineId && !job.need.global;
        return action == RunRequest::Action::Restart || (isDown && !state.start.result.isEmpty());
    });
}

/// Also covers a job that has just succeeded, whose result is not in the store yet.
bool isJobThatHasNotFailed(const ClusterState &state, const QString &unit)
{
    const ClusterState::Job *const job = state.job(unit);
    if (job == nullptr || !job->need.runOnce)
        return false;
    const StateDocument last = job->states.value(job->target);
    const bool hasFailed =
        last.activeState == QLatin1String("failed") || !last.start.error.isEmpty();
    return state.resultOf(unit) != nullptr || !hasFailed;
}

} // namespace

void UnitRegistry::carryOut(
    Verb verb, const QString &unit, Unit::Target target, std::optional<Unit::Target> before,
    const Done &done)
{
    using Action = RunRequest::Action;
    if (verb == Verb::Stop && before == target)
        return request(unit, Action::Stop, done);
    if (verb == Verb::Restart && before == Unit::Target::Loaded) {
        // It may be running as another unit's dependency. The request waits for the new target.
        return request(unit, Action::Restart, [this, unit, target, before, done](const auto &sent) {
            if (sent)
                setTarget(unit, target, before, done);
            else
                done(sent);
        });
    }
    if (target != Unit::Target::Launched || before != target)
        return setTarget(unit, target, before, done);
    if (verb == Verb::Start && isJobThatHasNotFailed(m_mirror.state(), unit))
        return setTarget(unit, target, before, done); // only a restart runs it again
    const Action action = verb == Verb::Restart ? Action::Restart : Action::Start;
    request(unit, action, [this, unit, done](const Result<void> &sent) {
        if (sent)
            runAgain(unit, done);
        else
            done(sent);
    });
}

void UnitRegistry::request(const QString &unit, RunRequest::Action action, const Done &done)
{
    const ClusterState::Job *const job = m_mirror.state().job(unit);
    if (job != nullptr && wouldBeIgnored(*job, action))
        return done(fail(
            code::unsupported,
            QStringLiteral("%1 runs under fleetd, which does not support this request. Unload "
                           "the unit and start it again.")
                .arg(unit)));
    const RunRequest request{QUuid::createUuid().toString(QUuid::Id128), action};
    write(
        putRequest(keys().request(unit), encode(request), kRunRequestTtlSeconds),
        [this, done](const Result<quint64> &written) {
            if (written)
                settle(*written, done);
            else
                done(fail(written.error()));
        });
}

/// Removes what keeps a launched unit from being started: a job's result, and a hold.
void UnitRegistry::runAgain(const QString &unit, const Done &done)
{
    const auto releaseHold = [this, unit, done](const Result<void> &before) {
        if (before && m_mirror.state().isHeld(unit))
            remove(keys().held(unit), done);
        else
            done(before);
    };
    if (m_mirror.state().resultOf(unit) == nullptr)
        return releaseHold({});
    remove(keys().heartbeat(unit), [this, unit, releaseHold](const Result<void> &removed) {
        if (removed)
            remove(keys().result(unit), releaseHold);
        else
            releaseHold(removed);
    });
}

void UnitRegistry::remove(const QString &key, const Done &done)
{
    write(deleteRequest(key), [this, done](const Result<quint64> &written) {
        if (written)
            settle(*written, done);
        else
            done(isKeyNotFound(written) ? Result<void>() : fail(written.error()));
    });
}

} // namespace qd::fleet
