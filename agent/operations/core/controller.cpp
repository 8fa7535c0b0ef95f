// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/core/controller.h"

#include "shared/async/timeout.h"
#include "shared/base/log.h"
#include "shared/protocol/health/problems.h"

namespace qd::operations {
namespace {

/// Outlasts an election.
constexpr qint64 kReportAfterMs = 30'000;
constexpr std::chrono::seconds kSyncTimeout{15};
constexpr qint64 kMaxSleepMs = 3'600'000;

} // namespace

Runtime::Runtime(kube::Cache &cache, const Clock &clock)
    : m_cache(cache)
    , m_clock(clock)
{
}

void Runtime::setScope(Scope scope)
{
    const Scope before = std::exchange(m_scope, scope);
    for (Controller *controller : QList<Controller *>(m_controllers)) {
        if (scope == before || !m_controllers.contains(controller))
            continue;
        if (controller->isActive())
            controller->wake();
        else if (before >= controller->m_spec.scope)
            controller->endTerm();
    }
}

QList<HealthProblem> Runtime::problems() const
{
    QList<HealthProblem> found;
    for (const Controller *controller : m_controllers) {
        const auto report = [&](const QString &key, qint64 sinceMs, const QString &cause) {
            const QString name = controller->m_spec.name + (key.isEmpty() ? "" : " (" + key + u')');
            if (m_clock.monotonicMs() - sinceMs >= kReportAfterMs)
                found += health::problemOf(
                    "controller.failing", health::Severity::Warning, {name, name}, cause);
        };
        if (isLeader() && controller->isActive() && !controller->hasInputs())
            report({}, m_startMs, "It cannot read its records");
        for (const auto &[key, attempt] : controller->m_attempts) {
            const bool hasRecovered = attempt.isSustained && attempt.task.isRunning() &&
                                      m_clock.monotonicMs() - attempt.failedMs >= kReportAfterMs;
            if (attempt.error && !hasRecovered && controller->m_spec.reportsFailures)
                report(key, attempt.failingSinceMs, attempt.error->text());
        }
    }
    return found;
}

Step::Step(const Clock &clock)
    : monotonicMs(clock.monotonicMs())
    , wallMs(clock.wallUs() / 1000)
{
}

void Step::act(const QString &key, Task<> task, qint64 deadlineMs)
{
    Q_ASSERT(!m_actions.contains(key));
    m_actions.emplace(key, Action{std::move(task), deadlineMs, false});
}

void Step::sustain(const QString &key, Task<> task)
{
    act(key, std::move(task), kForever);
    m_actions.at(key).isSustained = true;
}

Controller::Controller(Runtime &runtime, Spec spec)
    : m_runtime(runtime)
    , m_spec(std::move(spec))
{
    runtime.m_controllers.append(this);
    m_later.setTimerType(Qt::PreciseTimer);
    for (const RecordMirror *records : std::as_const(m_spec.records))
        connect(records, &RecordMirror::changed, this, &Controller::wake);
    if (usesObjects()) {
        connect(&runtime.m_cache, &kube::Cache::listed, this, &Controller::wake);
        connect(&runtime.m_cache, &kube::Cache::changed, this, [this](const kube::Change &change) {
            if (isActive() && (m_spec.kinds.contains(change.kind()) ||
                               (m_spec.isRelevant && m_spec.isRelevant(change))))
                wake();
        });
    }
    wake();
}

Controller::~Controller()
{
    m_spec.termEnded = nullptr;
    endTerm();
    m_runtime.m_controllers.removeOne(this);
}

void Controller::wake()
{
    ++m_generation;
    if (isActive())
        m_soon.schedule();
}

QString Controller::error() const
{
    for (const auto &[key, attempt] : m_attempts) {
        if (attempt.error && !isLostRace(*attempt.error))
            return attempt.error->text();
    }
    return {};
}

bool Controller::hasInputs() const
{
    return std::ranges::all_of(m_spec.records, &RecordMirror::isReady) &&
           (!usesObjects() || m_runtime.m_cache.isReady());
}

void Controller::endTerm()
{
    m_syncing.cancel();
    for (const auto &[key, attempt] : std::exchange(m_attempts, {}))
        attempt.task.cancel();
    m_soon.stop();
    m_later.stop();
    if (m_spec.termEnded)
        m_spec.termEnded();
}

void Controller::run(const std::optional<Result<void>> &synced)
{
    if (m_syncing.isRunning() || !hasInputs())
        return; // each of these ends with another run
    m_soon.stop();
    Step step(m_runtime.m_clock);
    const qint64 nowMs = step.monotonicMs;
    const bool isRepeat = nowMs >= m_repeatAtMs;
    const quint64 generation = m_generation += isRepeat;
    m_spec.step(step);
    if (isRepeat || step.m_repeatAtMs < m_repeatAtMs || step.m_repeatAtMs == Step::kForever)
        m_repeatAtMs = step.m_repeatAtMs;

    for (const auto &[key, attempt] : m_attempts) {
        if (attempt.isSustained && !step.m_actions.contains(key)) {
            attempt.task.cancel();
        } else if (attempt.task.isRunning() && nowMs >= attempt.dueMs) {
            attempt.task.cancel();
            finish(key, fail(code::deadline, QStringLiteral("Timed out")));
        }
    }
    std::erase_if(m_attempts, [&step](const auto &each) {
        return !step.m_actions.contains(each.first) && !each.second.task.isRunning();
    });
    for (auto &[key, action] : step.m_actions) {
        Attempt &attempt = m_attempts.try_emplace(key, Attempt{m_spec.backoff}).first->second;
        if (!isDue(attempt, nowMs))
            continue;
        if (m_spec.needsQuorum && !synced) {
            m_syncing =
                withTimeout(sync(), kSyncTimeout).spawn(this, [this](const Result<void> &read) {
                    run(read);
                });
            return;
        }
        attempt.generation = generation;
        attempt.isSustained = action.isSustained;
        attempt.dueMs = nowMs + action.deadlineMs;
        if (synced && !*synced)
            finish(key, *synced);
        else
            attempt.task =
                std::move(action.task).spawn(this, std::bind_front(&Controller::finish, this, key));
    }
    qint64 dueMs = m_repeatAtMs;
    for (const auto &[key, attempt] : m_attempts)
        dueMs = std::min(dueMs, attempt.dueMs);
    if (dueMs < Step::kForever)
        m_later.start(int(std::clamp<qint64>(dueMs - nowMs, 0, kMaxSleepMs)));
    else
        m_later.stop();
}

Task<> Controller::sync()
{
    if (usesObjects() || m_spec.records.isEmpty())
        QD_CO_TRY(co_await m_runtime.m_cache.sync());
    else
        QD_CO_TRY(co_await m_spec.records.first()->sync());
    for (const RecordMirror *records : std::as_const(m_spec.records)) {
        if (!records->isFollowing())
            QD_CO_TRY(co_await records->sync());
    }
    co_return {};
}

bool Controller::isDue(Attempt &attempt, qint64 nowMs) const
{
    const bool isOutdated = attempt.generation != m_generation;
    if (attempt.task.isRunning() || !attempt.error)
        return isOutdated && !attempt.task.isRunning();
    if (isOutdated)
        attempt.dueMs = attempt.failedMs + Backoff(m_spec.backoff).next().count();
    return nowMs >= attempt.dueMs;
}

void Controller::finish(const QString &key, const Result<void> &outcome)
{
    Attempt &attempt = m_attempts.at(key);
    m_soon.schedule();
    if (outcome) {
        attempt = {.backoff = m_spec.backoff, .generation = attempt.generation};
        return;
    }
    const Error &error = outcome.error();
    attempt.failedMs = m_runtime.m_clock.monotonicMs();
    attempt.dueMs = attempt.failedMs + attempt.backoff.next().count();
    if (!attempt.error)
        attempt.failingSinceMs = attempt.failedMs;
    if (!isLostRace(error) && (!attempt.error || attempt.error->text() != error.text()))
        qCWarning(lcNode).noquote() << (m_spec.name + u' ' + key).trimmed() + u':' << error.text();
    attempt.error = error;
}

} // namespace qd::operations
