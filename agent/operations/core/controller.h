// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/cache.h"
#include "agent/operations/core/feature.h"
#include "agent/operations/core/records.h"
#include "shared/async/backoff.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

/// The runtime of this group's controllers. docs/contributing.md has an example.
namespace qd::operations {

class Controller;

/// Where a controller runs. Each includes the conditions of those before it.
enum class Scope {
    EveryNode,
    Leader,
    LeaderWithPods, ///< Kubernetes is in use, and pods are not held after a restore
};

/// The controllers of one node. It reports the actions that keep failing.
class Runtime final : public Feature {
public:
    Runtime(kube::Cache &cache, const Clock &clock);

    /// Whether this node acts and reports for the cluster. Two nodes may briefly both believe so.
    bool isLeader() const { return m_scope >= Scope::Leader; }
    /// Starts the controllers up to this scope, and cancels the work of the others.
    void setScope(Scope scope);
    QList<HealthProblem> problems() const override;

private:
    friend class Controller;

    kube::Cache &m_cache;
    const Clock &m_clock;
    Scope m_scope = Scope::EveryNode;
    const qint64 m_startMs = m_clock.monotonicMs();
    QList<Controller *> m_controllers;
};

/// The time of one step, and what it decides. A task does nothing until the runtime starts it.
class Step {
public:
    static constexpr qint64 kDeadlineMs = 120'000;
    static constexpr qint64 kForever = qint64(1) << 60;

    explicit Step(const Clock &clock);

    /// Starts the action, unless the one with this key is running, is backing off after a failure,
    /// or has succeeded and no input has changed since it began. Actions run concurrently. Health
    /// shows the key, so it should name the object.
    void act(const QString &key, Task<> task, qint64 deadlineMs = kDeadlineMs);
    /// The same without a deadline. It is cancelled as soon as a step omits it.
    void sustain(const QString &key, Task<> task);
    /// Counts the passing of this time as a change of the inputs.
    void repeatIn(qint64 ms) { m_repeatAtMs = std::min(m_repeatAtMs, monotonicMs + ms); }

    const qint64 monotonicMs;
    const qint64 wallMs;

private:
    friend class Controller;
    struct Action {
        Task<> task;
        qint64 deadlineMs;
        bool isSustained;
    };
    std::map<QString, Action> m_actions;
    qint64 m_repeatAtMs = kForever;
};

/// Calls a step when its term begins, after a change of its inputs, and after each action. An idle
/// controller has no timer and sends no request. Declare it after the members that it uses.
class Controller final : public QObject {
public:
    struct Spec {
        QString name;
        Scope scope = Scope::Leader;
        QList<const RecordMirror *> records = {};
        QList<kube::Kind> kinds = {};
        /// Selects further changes of objects, besides all of `kinds`.
        std::function<bool(const kube::Change &)> isRelevant = {};
        int delayMs = 0; ///< coalesces changes
        /// After a failure. A change of the inputs shortens the wait to the first delay.
        Backoff backoff{std::chrono::milliseconds(200), std::chrono::seconds(5)};
        /// An action starts only if a step has chosen it after a linearizable read.
        bool needsQuorum = true;
        bool reportsFailures = true; ///< false if the feature has a health rule for error()
        std::function<void()> termEnded = {}; ///< forgets what only a leader knows
        /// It may be called at any time, so it must have no effect outside its feature's memory.
        std::function<void(Step &)> step;
    };

    Controller(Runtime &runtime, Spec spec);
    ~Controller() override;

    /// For an input that is not in the spec.
    void wake();
    bool isActive() const { return m_runtime.m_scope >= m_spec.scope; }
    /// The last failure of an action that is still needed, unless it was a lost race.
    QString error() const;

private:
    friend class Runtime;
    struct Attempt {
        Backoff backoff;
        TaskHandle task = {};
        bool isSustained = false;
        quint64 generation = 0;        ///< of the inputs at its start
        qint64 dueMs = Step::kForever; ///< its deadline, or after a failure, its retry
        std::optional<Error> error = {};
        qint64 failingSinceMs = 0;
        qint64 failedMs = 0;
    };

    bool usesObjects() const { return !m_spec.kinds.isEmpty() || m_spec.isRelevant; }
    bool hasInputs() const;
    void endTerm();
    /// `synced` is the outcome of a linearizable read, if one has just ended.
    void run(const std::optional<Result<void>> &synced);
    Task<> sync();
    bool isDue(Attempt &attempt, qint64 nowMs) const;
    void finish(const QString &key, const Result<void> &outcome);

    Runtime &m_runtime;
    Spec m_spec;
    quint64 m_generation = 0; ///< counts the changes of the inputs
    qint64 m_repeatAtMs = Step::kForever;
    std::map<QString, Attempt> m_attempts;
    TaskHandle m_syncing;
    SingleShotTimer m_soon{[this] { run({}); }, m_spec.delayMs};
    SingleShotTimer m_later{[this] { run({}); }};
};

} // namespace qd::operations
