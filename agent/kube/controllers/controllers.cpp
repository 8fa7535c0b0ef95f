// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/controllers.h"

#include "agent/kube/controllers/engine/manager.h"
#include "shared/async/retry.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::controllers {
namespace {

/// Deadlines are in wall-clock time and may be years away; a timer's interval is an int.
constexpr qint64 kMaxWakeIntervalMs = 3'600'000;
constexpr std::chrono::milliseconds kTakeOverRetryDelay{500};

Task<ObjectPtr> perform(Context context, Action action)
{
    if (action.type == Action::Type::Sync) {
        const auto synced = co_await context.cache.sync();
        co_return synced.map([] { return ObjectPtr(); });
    }
    if (action.type == Action::Type::Create) {
        auto creation = context.api.create(action.kind, action.json, WriteOptions());
        const auto written = co_await creation;
        co_return written.map([](const Written &result) { return result.object; });
    }
    const ObjectPtr target = action.target;
    if (action.type == Action::Type::Remove) {
        DeleteOptions options;
        options.propagation = action.propagation;
        options.uid = target->uid;
        options.resourceVersion = target->resourceVersion;
        auto removal = context.api.remove(target->key, options);
        const auto removed = co_await removal;
        co_return removed.map([](const Removed &result) { return result.object; });
    }
    const Mutation replace = [target, json = action.json](QJsonObject &object) -> Result<void> {
        if (stringAt(object, "metadata.resourceVersion").toULongLong() != target->resourceVersion)
            return fail(conflictError(target->key, "the object has been modified"));
        object = json;
        return {};
    };
    auto mutation = context.api.mutate(target->key, target->uid, replace);
    co_return co_await mutation;
}

/// One term of leadership. Destroying it abandons the plans in progress.
class ControllerTerm : public QObject {
public:
    ControllerTerm(const Context &context, QString rootCa)
        : m_context(context)
        , m_rootCa(std::move(rootCa))
    {
        m_timer.setTimerType(Qt::PreciseTimer);
        takeOver().spawn(this, ignore);
    }

    void setRootCa(const QString &pem)
    {
        m_rootCa = pem;
        if (!m_manager)
            return;
        m_manager->setRootCa(pem);
        advanceSoon();
    }

private:
    Task<> takeOver()
    {
        // The constructor runs in a signal of the cache, in which nothing may be started.
        co_await yield();
        ignore(co_await retry(kTakeOverRetryDelay, &Cache::sync, &m_context.cache));
        m_manager.emplace(m_context.state(), m_context.clock);
        connect(&m_context.cache, &Cache::changed, this, [this](const Change &change) {
            m_manager->observe(change);
            advanceSoon();
        });
        setRootCa(m_rootCa);
        co_return {};
    }

    void advanceSoon()
    {
        if (!m_timer.isActive() || m_timer.interval() > 0)
            m_timer.start(0);
    }

    void advance()
    {
        const Manager::Output output = m_manager->advance();
        if (output.wakeMs) {
            const qint64 delayMs = *output.wakeMs - m_context.clock.monotonicMs();
            m_timer.start(int(std::clamp<qint64>(delayMs, 0, kMaxWakeIntervalMs)));
        }
        for (const auto &[subject, component, notice] : output.events)
            m_context.events.record(
                *subject, component, notice.type, notice.reason, notice.message);
        for (const Manager::Request &request : output.requests) {
            perform(m_context, request.action)
                .spawn(this, [this, id = request.id](const Result<ObjectPtr> &result) {
                    m_manager->complete(id, result);
                    advanceSoon();
                });
        }
    }

    Context m_context;
    QString m_rootCa;
    std::optional<Manager> m_manager;
    SingleShotTimer m_timer{[this] { advance(); }};
};

class ControllerDriver final : public Controllers {
public:
    ControllerDriver(const Context &context, Leadership &leadership)
        : m_context(context)
        , m_leadership(leadership)
    {
        // Queued, because a term must not be destroyed from inside one of its own writes.
        connect(
            &leadership, &Leadership::changed, this,
            [this] {
                m_term.reset();
                update();
            },
            Qt::QueuedConnection);
        connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
            if (change.kind() == Kind::Namespace)
                update();
        });
        update();
    }

    void setRootCa(const QString &pem) override
    {
        m_rootCa = pem;
        if (m_term)
            m_term->setRootCa(pem);
    }

private:
    void update()
    {
        if (!m_term && m_leadership.isLeader() && m_context.cache.isActive())
            m_term = std::make_unique<ControllerTerm>(m_context, m_rootCa);
    }

    Context m_context;
    Leadership &m_leadership;
    QString m_rootCa;
    std::unique_ptr<ControllerTerm> m_term;
};

} // namespace

std::unique_ptr<Controllers> start(const Context &context, Leadership &leadership)
{
    return std::make_unique<ControllerDriver>(context, leadership);
}

} // namespace qd::kube::controllers
