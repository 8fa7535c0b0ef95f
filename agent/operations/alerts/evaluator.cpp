// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/evaluator.h"

#include "agent/cluster/control/local_rows.h"
#include "agent/operations/alerts/engine/health_tracker.h"
#include "shared/protocol/api/methods/health.h"

#include <span>

namespace qd::alerts {
namespace {

constexpr std::chrono::seconds kEvaluationPause(1);
/// Texts such as a count of restarts change often, and are stored only this often.
constexpr qint64 kTextRefreshMs = 300'000;

bool hasSameState(const Alert &a, const Alert &b)
{
    const auto wordOf = [](const Alert &alert) {
        return alert.details.section("\nState: ", 1).section(u'\n', 0, 0);
    };
    return a.id == b.id && wordOf(a) == wordOf(b) && a.severity == b.severity &&
           a.stale == b.stale && a.incident == b.incident &&
           (a.summary == b.summary || a.key == u"*");
}

} // namespace

Evaluator::Evaluator(operations::Runtime &runtime, const Catalog &records, Complete complete)
    : m_agent(records.agent)
    , m_records(records)
    , m_complete(std::move(complete))
    , m_flusher(
          runtime, {.name = "sent alerts",
                    .scope = operations::Scope::EveryNode,
                    .needsQuorum = false,
                    .step = std::bind_front(&Evaluator::flush, this)})
    , m_controller(
          runtime, {.name = "alerts",
                    .backoff = {kEvaluationPause, kEvaluationPause},
                    .needsQuorum = false,
                    .reportsFailures = false,
                    .termEnded = [this] { endTerm(); },
                    .step = std::bind_front(&Evaluator::step, this)})
{
}

void Evaluator::step(operations::Step &step)
{
    if (!m_dispatcher)
        return step.act("load", load());
    step.sustain("health", followHealth());
    if (!m_health)
        return;
    if (!m_saved || !std::ranges::equal(*m_health, *m_saved, hasSameState) ||
        (step.monotonicMs - m_savedMs >= kTextRefreshMs && m_health != m_saved))
        step.act("save", saveHealth(*m_health));
    Alerts firing = m_complete(*m_health);
    const QMap<QString, QString> errors = m_records.errors();
    for (const Delivery &known : m_dispatcher->deliveries()) {
        for (const Alert &alert : known.notified) { // an unreadable report resolves nothing
            if (errors.contains(kReportsKey + u'/' + alert.source) && !findAlert(firing, alert.id))
                firing += alert;
        }
    }
    m_dispatcher->dispatch(step, firing);
}

/// When a full store accepts writes again, another node may get the leader's lease.
void Evaluator::endTerm()
{
    if (m_dispatcher)
        m_former.push_back(std::exchange(m_dispatcher, nullptr));
    m_flusher.wake();
}

void Evaluator::flush(operations::Step &step)
{
    if (!m_former.empty() && !m_former.front()->flush(step)) {
        m_former.erase(m_former.begin());
        m_flusher.wake();
    }
}

Task<> Evaluator::load()
{
    // A receiver that cannot be decrypted stops the first mirror, and must not stop the others.
    for (const auto &mirror : std::span(m_records.mirrors).subspan(1))
        QD_CO_TRY(co_await mirror->sync());
    m_health.reset();
    m_saved = m_records.health.value({}).alerts;
    m_savedMs = m_agent.clock.monotonicMs();
    m_dispatcher = std::make_unique<Dispatcher>(m_records, m_records.deliveries);
    co_return {};
}

Task<> Evaluator::followHealth()
{
    control::LocalRows<HealthProblem> rows(m_agent.methods, api::kHealth);
    control::LocalRows<Incident> incidents(m_agent.methods, api::kIncidents);
    HealthTracker tracker(m_records.health.value({}).alerts);
    const std::function<bool(const Alert &)> isUnsent = [this](const Alert &alert) {
        const auto knows = [&alert](const Delivery &each) {
            return findAlert(each.notified, alert.id) || findAlert(each.unconfirmed, alert.id);
        };
        return m_dispatcher && std::ranges::none_of(m_dispatcher->deliveries(), knows);
    };
    for (;;) {
        // The first read of each waits for an evaluation, and both must be of the same one.
        const bool isFirst = !rows.source();
        const auto grouped = co_await incidents.refresh();
        const auto refreshed = co_await rows.refresh();
        if (isFirst && refreshed)
            continue;
        health::Problems problems = rows.rows().values();
        if (!refreshed) {
            problems += health::failedCheck("health", refreshed.error().text());
            problems.last().since = currentTime(m_agent);
        }
        // Without incidents, each problem is sent by itself.
        m_health = tracker.update(
            problems, m_agent.clock.monotonicMs(),
            grouped ? incidents.rows().values() : health::Incidents(), isUnsent);
        m_controller.wake();
        co_await sleepFor(kEvaluationPause);
    }
}

Task<> Evaluator::saveHealth(Alerts alerts)
{
    m_saved.reset();
    const auto request = store::putRequest(kHealthKey, kFormat.encode(Report{alerts}));
    const auto saved = co_await store::write(m_agent.store, request);
    if (!saved)
        co_return fail(saved.error().during("Cannot save the alerts"));
    m_saved = alerts;
    m_savedMs = m_agent.clock.monotonicMs();
    co_return {};
}

QList<HealthProblem> Evaluator::problems() const
{
    QList<HealthProblem> all = m_dispatcher ? m_dispatcher->problems() : QList<HealthProblem>();
    if (!m_controller.error().isEmpty())
        all += health::failedCheck("alerts", m_controller.error());
    return all;
}

} // namespace qd::alerts
