// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/autoscaler.h"

#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/controllers/engine/scaling_metrics.h"
#include "agent/kube/core/controller_manager.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/async/run_all.h"
#include "shared/base/log.h"

namespace qd::kube::controllers {
namespace {

constexpr std::chrono::seconds kAutoscalerPeriod{15};
constexpr const char *kAutoscalerComponent = "horizontal-pod-autoscaler";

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

    Task<QJsonArray> query(ScaleTarget target, QJsonObject metric)
    {
        if (!needsMetricsApi(metric))
            co_return QJsonArray();
        QD_CO_TRY_ASSIGN(request, metricQueryOf(m_context.state(), target, metric));
        QD_CO_TRY_ASSIGN(list, co_await m_read(request->apiService, request->target));
        co_return arrayAt(*list, "items");
    }

    Task<Measurements> measure(ObjectPtr autoscaler)
    {
        Measurements measurements;
        const auto target = scaleTargetOf(m_context.state(), *autoscaler);
        if (!target || !target->selector)
            co_return measurements;
        const QList<QJsonObject> metrics = objectsAt(autoscaler->json, "spec.metrics");
        std::vector<Task<QJsonArray>> queries;
        queries.reserve(metrics.size());
        for (const QJsonObject &metric : metrics)
            queries.push_back(query(*target, metric));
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
        QD_CO_TRY_ASSIGN(measurements, co_await measure(autoscaler));
        if (state.find(autoscaler->key) != autoscaler || !hasWork())
            co_return {};
        const qint64 nowMs = m_context.nowMs();
        const Scaling scaling = decideScaling(state, *autoscaler, *measurements, *history, nowMs);
        QJsonObject json{{"status", scaling.status}};
        if (scaling.replicas) {
            const auto scaled = co_await rescale(autoscaler, *scaling.replicas);
            if (!scaled) {
                history->sizes.pop_back();
                setAt(
                    json, "status.lastScaleTime",
                    valueAt(autoscaler->json, "status.lastScaleTime"));
                setCondition(
                    json,
                    makeCondition(
                        "AbleToScale", "False", "FailedUpdateScale", scaled.error().text()),
                    nowMs);
            }
        }
        const Mutation report = [status = valueAt(json, "status")](QJsonObject &current) {
            setAt(current, "status", status);
            return Result<void>();
        };
        QD_CO_TRY(co_await m_context.api.mutate(autoscaler->key, autoscaler->uid, report));
        co_return {};
    }

    /// Writes as a client of the subresource would, so a custom kind's schema applies.
    Task<> rescale(ObjectPtr autoscaler, qint64 replicas)
    {
        QD_CO_TRY_ASSIGN(target, scaleTargetOf(m_context.state(), *autoscaler));
        QJsonObject patch;
        setAt(patch, "metadata.uid", target->object->uid);
        setAt(patch, target->replicasPath, replicas);
        const QJsonValue content = patch;
        const WriteOptions options{
            .manager = kControllerManager, .version = target->version, .scale = true};
        const auto written =
            co_await m_context.api.patch(target->object->key, PatchType::Merge, content, options);
        const QString size = QStringLiteral("New size: %1").arg(replicas);
        if (written)
            m_context.events.record(
                *autoscaler, kAutoscalerComponent, EventType::Normal, "SuccessfulRescale", size);
        else
            m_context.events.record(
                *autoscaler, kAutoscalerComponent, EventType::Warning, "FailedRescale",
                size + "; error: " + written.error().text());
        QD_CO_TRY(written);
        co_return {};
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
