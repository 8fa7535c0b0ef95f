// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/autoscaler.h"

#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/controllers/engine/scaling_metrics.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/async/run_all.h"
#include "shared/base/log.h"

namespace qd::kube::controllers {
namespace {

constexpr std::chrono::seconds kAutoscalerPeriod{15};

class Autoscaler : public QObject {
public:
    Autoscaler(const Context &context, Leadership &leadership, PodAccess &pods, ReadMetrics read)
        : m_context(context)
        , m_leadership(leadership)
        , m_pods(pods)
        , m_read(std::move(read))
    {
        connect(&leadership, &Leadership::changed, this, &Autoscaler::wake);
        connect(&context.cache, &Cache::changed, this, &Autoscaler::wake);
        wake();
    }

private:
    bool hasWork() const
    {
        return !m_context.state().all(kinds::kAutoscaler).empty() && m_leadership.isLeader();
    }

    void wake()
    {
        if (!m_loop.isRunning() && hasWork())
            m_loop = run().spawn(this, ignore);
    }

    Task<> run()
    {
        co_await yield();                            // leaves the cache's signal
        std::map<QString, ScalingHistory> histories; // by UID
        while (hasWork()) {
            auto earlier = std::exchange(histories, {});
            std::vector<Task<>> steps;
            for (const auto &entry : m_context.state().all(kinds::kAutoscaler)) {
                const QString &uid = entry.second->uid;
                histories[uid] = std::move(earlier[uid]);
                steps.push_back(step(entry.second, &histories[uid]));
            }
            auto all = runAllOrFail(std::move(steps));
            if (const auto done = co_await all; !done)
                qCDebug(lcFleet).noquote() << "Autoscaler:" << done.error().text();
            co_await sleepFor(kAutoscalerPeriod);
        }
        co_return {};
    }

    Task<QJsonArray> query(ObjectPtr target, QJsonObject metric)
    {
        if (!needsMetricsApi(metric))
            co_return QJsonArray();
        QD_CO_TRY_ASSIGN(request, metricQueryOf(m_context.state(), *target, metric));
        QD_CO_TRY_ASSIGN(list, co_await m_read(request->apiService, request->target));
        co_return arrayAt(*list, "items");
    }

    Task<Measurements> measure(ObjectPtr autoscaler, ObjectPtr target)
    {
        Measurements measurements;
        if (!target)
            co_return measurements;
        const QList<QJsonObject> metrics = objectsAt(autoscaler->json, "spec.metrics");
        std::vector<Task<QJsonArray>> queries;
        queries.reserve(metrics.size());
        for (const QJsonObject &metric : metrics)
            queries.push_back(query(target, metric));
        auto all = runAll(std::move(queries));
        QD_CO_TRY_ASSIGN(results, co_await all);
        measurements.queried = *results;
        if (!std::ranges::all_of(metrics, needsMetricsApi)) {
            auto sampling = m_pods.metrics(activePodsOf(m_context.state(), *target));
            const auto usage = co_await sampling;
            measurements.usage = usage.value_or(QJsonArray());
        }
        co_return measurements;
    }

    Task<> step(ObjectPtr autoscaler, ScalingHistory *history)
    {
        const State &state = m_context.state();
        ObjectPtr target = scaleTargetOf(state, *autoscaler);
        QD_CO_TRY_ASSIGN(measurements, co_await measure(autoscaler, target));
        if (state.find(autoscaler->key) != autoscaler || !hasWork())
            co_return {};
        target = scaleTargetOf(state, *autoscaler);
        const Scaling scaling =
            decideScaling(state, *autoscaler, *measurements, *history, m_context.nowMs());
        if (scaling.replicas) {
            QD_CO_TRY(co_await setField(target, "spec.replicas", *scaling.replicas));
            m_context.events.record(
                *autoscaler, "horizontal-pod-autoscaler", EventType::Normal, "SuccessfulRescale",
                QStringLiteral("New size: %1").arg(*scaling.replicas));
        }
        QD_CO_TRY(co_await setField(autoscaler, "status", scaling.status));
        co_return {};
    }

    Task<ObjectPtr> setField(const ObjectPtr &object, const char *path, const QJsonValue &value)
    {
        return m_context.api.mutate(object->key, object->uid, [=](QJsonObject &json) {
            setAt(json, path, value);
            return Result<void>();
        });
    }

    Context m_context;
    Leadership &m_leadership;
    PodAccess &m_pods;
    ReadMetrics m_read;
    TaskHandle m_loop;
};

} // namespace

std::unique_ptr<QObject>
startAutoscaler(const Context &context, Leadership &leadership, PodAccess &pods, ReadMetrics read)
{
    return std::make_unique<Autoscaler>(context, leadership, pods, std::move(read));
}

} // namespace qd::kube::controllers
