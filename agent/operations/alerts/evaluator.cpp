// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/evaluator.h"

#include "agent/operations/alerts/engine/health_tracker.h"
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"
#include "shared/protocol/api/methods/health.h"

namespace qd::alerts {
namespace {

constexpr std::chrono::seconds kEvaluationPause(1);
/// Texts such as a count of restarts change often, and are stored only this often.
constexpr qint64 kTextRefreshMs = 300'000;

Task<> putRecord(store::StoreClient &store, QString key, QByteArray value)
{
    const auto request = store::putRequest(key, value);
    QD_CO_TRY(co_await store::write(store, request));
    co_return {};
}

bool hasSameState(const Alert &a, const Alert &b)
{
    return a.id == b.id && a.severity == b.severity && a.stale == b.stale;
}

} // namespace

Evaluator::Evaluator(
    const control::FeatureContext &agent, const Records &records, Complete complete)
    : m_agent(agent)
    , m_records(records)
    , m_complete(std::move(complete))
    , m_health(agent.methods, api::kHealth)
{
    run().spawn(&m_tasks, [](const Result<void> &) {});
}

Task<Records> Evaluator::load()
{
    const auto listing = co_await store::quorumList(m_agent.store, kStateKey);
    Records stored;
    if (listing) {
        store::forEachNode(listing->node, [&stored](const store::Node &node) {
            if (!node.dir)
                stored.put(node.key, node.value);
        });
    } else if (listing.error().code != code::keyNotFound) {
        co_return fail(listing.error().during("Cannot read the state of alerts"));
    }
    co_return stored;
}

Task<> Evaluator::run()
{
    Result<Records> stored = co_await load();
    while (!stored) {
        m_storeError = stored.error().text();
        co_await sleepFor(kEvaluationPause);
        stored = co_await load();
    }
    m_storeError.clear();
    m_saved = stored->health;
    m_savedMs = m_agent.clock.monotonicMs();
    HealthTracker tracker(m_saved);
    m_dispatcher = std::make_unique<Dispatcher>(
        m_agent, m_records, stored->deliveries, [this](const QString &name, const Delivery &known) {
            return putRecord(m_agent.store, kDeliveriesKey + u'/' + name, kFormat.encode(known));
        });
    for (;;) {
        const auto refreshed = co_await m_health.refresh();
        health::Problems problems = m_health.rows().values();
        if (!refreshed) {
            problems += health::failedCheck("health", refreshed.error().text());
            problems.last().since = currentTime(m_agent);
        }
        const Alerts health = tracker.update(problems, m_agent.clock.monotonicMs());
        saveHealth(health);
        Alerts firing = m_complete(health);
        for (const Delivery &known : m_dispatcher->deliveries()) {
            for (const Alert &alert : known.notified) { // an unreadable report resolves nothing
                if (m_records.errors.contains(kReportsKey + u'/' + alert.source) &&
                    !findAlert(firing, alert.id))
                    firing += alert;
            }
        }
        m_dispatcher->dispatch(firing);
        co_await sleepFor(kEvaluationPause);
    }
}

void Evaluator::saveHealth(const Alerts &alerts)
{
    const qint64 nowMs = m_agent.clock.monotonicMs();
    const bool isCurrent = nowMs - m_savedMs < kTextRefreshMs
                               ? std::ranges::equal(alerts, m_saved, hasSameState)
                               : alerts == m_saved;
    if ((isCurrent && m_storeError.isEmpty()) || m_saving.isRunning())
        return;
    const auto finish = [this, alerts, nowMs](const Result<void> &saved) {
        m_storeError = saved ? QString() : saved.error().during("Cannot save the alerts").text();
        m_saved = alerts;
        m_savedMs = nowMs;
    };
    m_saving = putRecord(m_agent.store, kHealthKey, kFormat.encode(Report{alerts}))
                   .spawn(&m_tasks, finish);
}

QList<HealthProblem> Evaluator::problems() const
{
    QList<HealthProblem> all = m_dispatcher ? m_dispatcher->problems() : QList<HealthProblem>();
    if (!m_storeError.isEmpty())
        all += health::failedCheck("alerts", m_storeError);
    return all;
}

} // namespace qd::alerts
