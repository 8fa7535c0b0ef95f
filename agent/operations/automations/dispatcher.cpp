// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/dispatcher.h"

#include "agent/cluster/control/event_sink.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/methods/events.h"

namespace qd::automations {
namespace {

constexpr qint64 kFollowerDelayMs = 2'000;
constexpr qint64 kMaxSleepMs = 30'000; ///< also notices a change of the wall clock
constexpr std::chrono::seconds kAbstention{10};

} // namespace

Dispatcher::Dispatcher(const operations::Context &context, Catalog &catalog)
    : m_context(context)
    , m_catalog(catalog)
    , m_controller(
          context.runtime, {.name = "automations",
                            .scope = operations::Scope::EveryNode,
                            .records = {&catalog.records, &catalog.leases, &catalog.history},
                            .backoff = {std::chrono::seconds(1), std::chrono::seconds(5)},
                            .step = std::bind_front(&Dispatcher::dispatch, this)})
    , m_eventReader(
          context.runtime, {.name = "automation triggers",
                            .scope = operations::Scope::EveryNode,
                            .records = {&catalog.records},
                            .needsQuorum = false,
                            .step = std::bind_front(&Dispatcher::followEvents, this)})
{
}

void Dispatcher::dispatch(operations::Step &step)
{
    const QMap<QString, qint64> dueSinceMs = std::exchange(m_dueSinceMs, {});
    for (const auto &[name, record] : m_catalog.records.all().asKeyValueRange()) {
        step.repeatIn(kMaxSleepMs);
        if (auto action = plan(name, record, step.wallMs)) {
            m_dueSinceMs[name] = dueSinceMs.value(name, step.monotonicMs);
            const qint64 waitMs = m_dueSinceMs[name] + kFollowerDelayMs - step.monotonicMs;
            if (waitMs <= 0 || m_context.runtime.isLeader())
                step.act(name, std::move(*action));
            else
                step.repeatIn(waitMs);
        } else if (const qint64 dueMs = nextDueMs(record)) {
            step.repeatIn(dueMs > step.wallMs ? dueMs - step.wallMs : kFollowerDelayMs);
        }
    }
}

std::optional<Task<>> Dispatcher::plan(const QString &name, const Record &stored, qint64 wallMs)
{
    if (stored.last &&
        !m_catalog.history.indexOf(name + u'/' + QString::number(stored.last->number)))
        return m_catalog.archive(*stored.last);
    Record record = stored;
    const QString lease = m_catalog.lease(name);
    const Notices notices = advance(record, lease, m_events, wallMs);
    if (hasAdvanced(stored, record))
        return saveAdvanced(record, m_catalog.records.indexOf(name), notices);
    if (canStart(record, wallMs) && lease.isEmpty() && m_abstention.hasExpired() &&
        !hostProgram().isEmpty())
        return start(record, m_catalog.records.indexOf(name));
    return std::nullopt;
}

void Dispatcher::followEvents(operations::Step &step)
{
    for (const Record &record : m_catalog.records.all()) {
        if (!record.paused && !record.definition.events.isEmpty())
            return step.sustain({}, readEvents());
    }
    m_eventRows.reset();
    m_events = {};
}

Task<> Dispatcher::readEvents()
{
    if (!m_eventRows)
        m_eventRows.emplace(m_context.agent.methods, api::kEvents);
    QD_CO_TRY(co_await m_eventRows->refresh());
    if (QObject::connect(
            m_eventRows->source().get(), &rpc::LiveCollection::advanced, &m_eventReader,
            &operations::Controller::wake, Qt::UniqueConnection))
        m_eventReader.wake(); // for the events that arrived during the first refresh
    m_events = m_eventRows->rows().values();
    std::ranges::stable_sort(m_events, {}, &ClusterEvent::time);
    m_controller.wake();
    co_return {};
}

void Dispatcher::report(const Notices &notices) const
{
    for (const ClusterEvent &notice : notices)
        m_context.agent.events.record(notice);
}

Task<> Dispatcher::saveAdvanced(Record record, quint64 index, Notices notices)
{
    QD_CO_TRY(co_await m_catalog.records.put(record.definition.name, record, index));
    report(notices);
    co_return {};
}

Task<> Dispatcher::start(Record record, quint64 index)
{
    const QString name = record.definition.name;
    const QString token = randomHex(16);
    QD_CO_TRY(co_await m_catalog.acquire(name, token));
    startRun(record, token, m_context.agent.nodeName, nowMs());
    const auto saved = co_await m_catalog.records.put(record.definition.name, record, index);
    if (!saved) {
        ignore(co_await m_catalog.release(name, token)); // otherwise it expires
        co_return saved;
    }
    const auto launched = co_await m_launcher.launch(record);
    if (launched)
        co_return {};
    const Error &error = launched.error();
    const bool isFinal = error.code == code::badInput || error.code == code::denied;
    if (!isFinal)
        m_abstention.setRemainingTime(kAbstention);
    const api::AutomationOutcome outcome{
        name, token, isFinal ? kFailed : kInterrupted, error.text()};
    co_return co_await finish(outcome);
}

Task<> Dispatcher::finish(api::AutomationOutcome outcome)
{
    Notices notices;
    bool wasCancelled = false;
    auto edit = m_catalog.edit(outcome.name, [&](Record &record) {
        wasCancelled = record.token == outcome.token && record.isCancelling &&
                       (record.paused || !record.definition.always);
        notices = record.token == outcome.token ? finishRun(record, outcome, nowMs()) : Notices();
        return Result<void>();
    });
    const auto edited = co_await edit;
    if (!edited && edited.error().code != code::notFound)
        co_return edited;
    report(notices);
    if (wasCancelled) // the script may have reported again since the cancellation
        QD_CO_TRY(co_await m_catalog.clearAlerts(outcome.name));
    ignore(co_await m_catalog.release(outcome.name, outcome.token)); // otherwise it expires
    co_return {};
}

} // namespace qd::automations
