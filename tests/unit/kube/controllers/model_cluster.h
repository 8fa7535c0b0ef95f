// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/manager.h"
#include "agent/kube/registry/engine/decision.h"

#include <list>

namespace qd::kube::simulation {

using controllers::Action;
using Propagation = DeleteOptions::Propagation;

/// JSON with single quotes in place of double ones.
QJsonObject json(QByteArray text);
/// A workload named `name`, whose pods have the label app=NAME. `spec` is merged into its spec.
QJsonObject workload(Kind kind, const QString &name, const QByteArray &spec = "{}");
QJsonObject barePod(const QString &name, const QString &app);
Key inDefault(Kind kind, const QString &name);
bool isActive(const ObjectPtr &pod);
bool isServing(const ObjectPtr &pod);

/// The production controllers and registry decisions in simulated time, with a model of the store,
/// the scheduler and the kubelets. Pods of the image "broken" never become ready.
class Cluster final : public Clock {
public:
    /// Percentages of the controllers' requests, and the maximum lag of a leader's cache.
    struct Faults {
        int failedWrites = 0;
        int lostResponses = 0;
        qint64 maxLagMs = 0;
    };

    explicit Cluster(quint64 seed = 1, int nodes = 3);
    qint64 monotonicMs() const override { return m_nowMs; }
    qint64 wallUs() const override { return (1'800'000'000'000 + m_nowMs) * 1000; }

    void run(qint64 durationMs);
    /// The old leader's requests in flight are lost. With `overlapMs`, it keeps running that long.
    void changeLeader(qint64 overlapMs = 0);

    /// A rejected write is added to `problems`.
    ObjectPtr create(QJsonObject object);
    void patch(const Key &key, const QByteArray &mergePatch);
    void setImage(const Key &key, const QString &image);
    void edit(const Key &key, const std::function<void(QJsonObject &)> &change);
    void remove(const Key &key, Propagation propagation = Propagation::Background, int grace = -1);
    void addNode(const QString &name);
    void loseNode(const QString &name);
    void finishPod(const ObjectPtr &pod, bool succeeded);
    void setReady(const Key &pod, bool ready);

    /// Empty if the object does not exist.
    QJsonObject get(const Key &key) const;
    std::vector<ObjectPtr> list(Kind kind, const QString &app = {}) const;
    int countPods(const QString &app, bool (*predicate)(const ObjectPtr &) = isActive) const;
    /// The names of the pods in a Service's slices, and in its Endpoints, sorted.
    QStringList inSlices(const QString &service, const char *condition = "ready") const;
    QStringList inEndpoints(const QString &service, const char *list = "addresses") const;

    State state;
    SeededRandom random;
    Faults faults;
    bool kubeletsRun = true;
    QStringList problems;
    QStringList events;         ///< "Reason: message"
    std::map<Kind, int> writes; ///< requested by the controllers
    /// Called before a controller's request is applied. An error rejects the request.
    std::function<Result<void>(const Action &)> admit;
    std::function<void(const Change &, bool byController)> onChange;

private:
    struct Leader {
        State cache;
        size_t applied = 0; ///< the length of the log that the cache includes
        std::unique_ptr<controllers::Manager> manager; ///< null once deposed
        qint64 wakeMs = -1;
    };
    using Decide = std::function<Result<registry::Decision>(const registry::Inputs &)>;

    void after(qint64 maxDelayMs, std::function<void()> step);
    Result<ObjectPtr> write(const Key &key, const Decide &decide);
    Result<ObjectPtr> tryCreate(Kind kind, QJsonObject object);
    Result<ObjectPtr> perform(const Action &action);
    void serve(Leader &leader, const controllers::Manager::Request &request);
    void catchUp(Leader &leader, size_t length);
    void wake(Leader &leader, qint64 atMs);
    void driveKubelet(const Change &change);
    void startPod(const Key &key);

    qint64 m_nowMs = 0;
    std::multimap<qint64, std::function<void()>> m_steps;
    std::vector<Change> m_log;
    std::list<Leader> m_leaders;
    bool m_byController = false;
    int m_addresses = 0;
};

} // namespace qd::kube::simulation
