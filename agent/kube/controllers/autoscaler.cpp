// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/autoscaler.h"

#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/async/run_all.h"
#include "shared/base/log.h"

namespace qd::kube::controllers {
namespace {

constexpr std::chrono::seconds kAutoscalerPeriod{15};

class Autoscaler : public QObject {
public:
    Autoscaler(const Context &context, Leadership &leadership, PodAccess &pods)
        : m_context(context)
        , m_leadership(leadership)
        , m_pods(pods)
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

    Task<> step(ObjectPtr autoscaler, ScalingHistory *history)
    {
        const State &state = m_context.state();
        ObjectPtr target = scaleTargetOf(state, *autoscaler);
        auto sampling =
            m_pods.metrics(target ? activePodsOf(state, *target) : std::vector<ObjectPtr>());
        const auto metrics = co_await sampling;
        if (state.find(autoscaler->key) != autoscaler || !hasWork())
            co_return {};
        target = scaleTargetOf(state, *autoscaler);
        const Scaling scaling = decideScaling(
            state, *autoscaler, metrics.value_or(QJsonArray()), *history, m_context.nowMs());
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
    TaskHandle m_loop;
};

} // namespace

std::unique_ptr<QObject>
startAutoscaler(const Context &context, Leadership &leadership, PodAccess &pods)
{
    return std::make_unique<Autoscaler>(context, leadership, pods);
}

} // namespace qd::kube::controllers
