// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/scheduler.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/scheduling/engine/pod_queue.h"
#include "shared/async/retry.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::scheduling {
namespace {

constexpr int kMaxWritesInFlight = 128;
constexpr std::chrono::milliseconds kRetryDelay{500};
constexpr std::chrono::seconds kPreemptionRetryDelay{2};

/// Every agent keeps the ledger, so that fleet's explanations count pods on any node. Only the
/// leader has a queue.
class PodScheduler : public QObject {
public:
    PodScheduler(const Context &context, Leadership &leadership, fleet::Service &fleet)
        : m_context(context)
        , m_leadership(leadership)
        , m_fleet(fleet)
    {
        connect(&context.cache, &Cache::changed, this, &PodScheduler::apply);
        connect(&leadership, &Leadership::changed, this, &PodScheduler::followLeadership);
        connect(&fleet.engine(), &fleet::EngineRunner::planned, this, [this] {
            if (m_queue)
                m_soon.schedule();
        });
        for (const Kind kind : {Kind::Namespace, Kind::Node, Kind::Pod}) {
            for (const auto &entry : context.state().all(kind))
                apply(Change{0, nullptr, entry.second});
        }
        followLeadership();
    }

private:
    void apply(const Change &change)
    {
        const Kind kind = change.kind();
        if (m_queue && (kind == kinds::kClaim || kind == kinds::kVolume ||
                        kind == kinds::kStorageClass || kind == kinds::kCsiNode ||
                        kind == kinds::kCsiDriver || kind == kinds::kStorageCapacity)) {
            m_queue->wake({.mayFit = true});
            m_soon.schedule();
        }
        const bool mayFreePod = kind == Kind::ReplicaSet && m_queue && !m_queue->isEmpty();
        if (kind != Kind::Pod && kind != Kind::Node && kind != Kind::Namespace && !mayFreePod)
            return;
        m_ledger.apply(change);
        if (m_queue)
            m_queue->apply(change);
        m_soon.schedule();
    }

    void followLeadership()
    {
        m_takeover.cancel();
        m_queue.reset();
        if (!m_leadership.isLeader())
            return;
        m_takeover = catchUp().spawn(this, [this](const Result<void> &) {
            m_queue.emplace(m_ledger, m_context.state());
            for (const ObjectPtr &pod : m_context.state().podsOnNode({}))
                m_queue->add(pod);
            m_soon.schedule();
        });
    }

    Task<> catchUp() { return retry(kRetryDelay, &Cache::sync, &m_context.cache); }

    void run()
    {
        fleet::Planner *const planner = m_queue ? m_fleet.engine().planner() : nullptr;
        if (planner && !m_queue->isEmpty()) {
            for (const QString &id : m_ledger.machineIds()) {
                const bool cordoned = m_fleet.state().cordonOf(id) != qd::Node::Cordon::None;
                m_ledger.setUnits(id, planner->unitsOn(id), cordoned);
            }
        }
        publishNews();
        while (planner && m_queue && m_inFlight < kMaxWritesInFlight) {
            const std::optional<Decision> decision = m_queue->next(m_fleet.state().policy());
            if (!decision)
                break;
            ++m_inFlight;
            write(*decision).spawn(
                this, [this, preempts = decision->preemption.has_value()](const Result<void> &) {
                    if (preempts && m_queue)
                        m_queue->endPreemption();
                    --m_inFlight;
                    m_soon.schedule();
                });
        }
        publishNews(); // fleet's next round must see the assumed pods
    }

    void publishNews()
    {
        const Ledger::News news = m_ledger.takeNews();
        for (const QString &id : news.machines)
            m_fleet.setPodRequests(id, m_ledger.podRequestsOn(id));
        if (m_queue)
            m_queue->wake(news);
    }

    Task<> write(Decision decision)
    {
        const Object &pod = *decision.pod;
        const Mutation mutation = [decision, now = m_context.nowMs()](QJsonObject &current) {
            return decision.applyTo(current, now);
        };
        const auto written = co_await m_context.api.mutate(pod.key, pod.uid, mutation);
        if (written) {
            record(decision);
            if (decision.preemption)
                co_return co_await deleteVictims(decision);
            co_return {};
        }
        if (!hasReason(written.error(), "NotFound") && !hasReason(written.error(), "Conflict")) {
            qCDebug(lcFleet).noquote()
                << "Cannot schedule" << pod.key.name << written.error().text();
            co_await sleepFor(kRetryDelay);
        }
        // The bind may have been stored, so its capacity stays reserved until the cache is current.
        ignore(co_await catchUp());
        if (!decision.nodeName.isEmpty())
            m_ledger.forget(pod.uid);
        if (const ObjectPtr current = m_context.state().find(pod.key); current && m_queue)
            m_queue->add(current);
        co_return {};
    }

    /// After a failure, the queue plans again from the stored nomination.
    Task<> deleteVictims(Decision decision)
    {
        for (const ObjectPtr &victim : decision.preemption->victims) {
            if (!m_queue || m_ledger.isPlaced(decision.pod->uid) ||
                !m_context.state().find(decision.pod->key))
                break;
            DeleteOptions options;
            options.uid = victim->uid;
            options.disruptionReason = "PreemptionByScheduler";
            options.disruptionMessage =
                kSchedulerName + ": preempting to accommodate a higher priority pod";
            const auto removed = co_await m_context.api.remove(victim->key, options);
            if (removed) {
                m_context.events.record(
                    *victim, kSchedulerName, EventType::Normal, "Preempted",
                    "Preempted by pod " + decision.pod->uid + " on node " + victim->nodeName);
            } else if (!hasReason(removed.error(), "NotFound")) {
                m_context.events.record(
                    *decision.pod, kSchedulerName, EventType::Warning, "FailedPreemption",
                    removed.error().text());
                co_await sleepFor(kPreemptionRetryDelay);
                co_return co_await catchUp();
            }
        }
        co_return {};
    }

    void record(const Decision &decision) const
    {
        const bool isBound = !decision.nodeName.isEmpty();
        if (isBound || decision.reason == u"Unschedulable")
            m_context.events.record(
                *decision.pod, kSchedulerName, isBound ? EventType::Normal : EventType::Warning,
                isBound ? decision.reason : QStringLiteral("FailedScheduling"), decision.message);
    }

    Context m_context;
    Leadership &m_leadership;
    fleet::Service &m_fleet;
    Ledger m_ledger;
    std::optional<PodQueue> m_queue;
    TaskHandle m_takeover;
    SingleShotTimer m_soon{[this] { run(); }};
    int m_inFlight = 0;
};

} // namespace

control::Feature start(const Context &context, Leadership &leadership, fleet::Service &fleet)
{
    return std::make_unique<PodScheduler>(context, leadership, fleet);
}

} // namespace qd::kube::scheduling
