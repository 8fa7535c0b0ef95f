// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/dispatcher.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/fleet/service.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/protocol/api/methods/events.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::automations {
namespace {

constexpr qint64 kFollowerDelayMs = 2'000;
constexpr qint64 kRetryMs = 1'000;
constexpr qint64 kMaxSleepMs = 30'000; ///< also notices a change of the wall clock
constexpr std::chrono::seconds kAbstention{10};

} // namespace

Dispatcher::Dispatcher(const operations::Context &context, Ledger &ledger)
    : m_context(context)
    , m_ledger(ledger)
{
}

void Dispatcher::dispatch()
{
    const auto &entries = m_ledger.entries();
    followEvents(std::ranges::any_of(entries, [](const Ledger::Entry &each) {
        return each.record && !each.record->paused && !each.record->definition.events.isEmpty();
    }));
    std::erase_if(m_progress, [&entries](const auto &each) {
        return !entries.contains(each.first) && !each.second.step.isRunning();
    });
    const qint64 monotonicMs = m_context.agent.clock.monotonicMs();
    qint64 sleepMs = kMaxSleepMs;
    for (const QString &name : entries.keys()) {
        const Ledger::Entry entry = entries.value(name);
        Progress &progress = m_progress[name];
        if (!entry.record || progress.step.isRunning())
            continue;
        auto step = plan(name, entry);
        if (!step) {
            progress.notBeforeMs = 0;
            if (const qint64 dueMs = nextDueMs(*entry.record))
                sleepMs = std::min(sleepMs, dueMs > nowMs() ? dueMs - nowMs() : kFollowerDelayMs);
            continue;
        }
        if (progress.notBeforeMs == 0 && !m_context.runtime.isLeader())
            progress.notBeforeMs = monotonicMs + kFollowerDelayMs;
        if (progress.notBeforeMs > monotonicMs) {
            sleepMs = std::min(sleepMs, progress.notBeforeMs - monotonicMs);
            continue;
        }
        progress.step = std::move(*step).spawn(&m_tasks, [this, name](const Result<void> &done) {
            if (!done && !isLostRace(done.error()))
                qCInfo(lcNode).noquote() << "Automation" << name + ':' << done.error().text();
            m_progress[name].notBeforeMs =
                m_context.agent.clock.monotonicMs() + (done ? 0 : kRetryMs);
            wake();
        });
    }
    if (!entries.isEmpty() && !(m_timer.isActive() && m_timer.interval() == 0))
        m_timer.start(int(sleepMs));
}

std::optional<Task<>> Dispatcher::plan(const QString &name, const Ledger::Entry &entry)
{
    const Record &stored = *entry.record;
    if (stored.last && !m_ledger.isArchived(*stored.last))
        return m_ledger.archive(*stored.last);
    Record record = stored;
    const Notices notices = advance(record, m_ledger.lease(name), m_events, nowMs());
    if (hasAdvanced(stored, record))
        return saveAdvanced(record, entry.index, notices);
    if (canStart(record, nowMs()) && m_ledger.lease(name).isEmpty() && m_abstention.hasExpired() &&
        !hostProgram().isEmpty())
        return start(record, entry.index);
    return std::nullopt;
}

void Dispatcher::followEvents(bool isNeeded)
{
    if (!isNeeded) {
        m_following.reset();
        m_eventRows.reset();
        m_events = {};
    } else if (!m_following) {
        m_following = std::make_unique<QObject>();
        const auto follow = [this, owner = QPointer(m_following.get())](const auto &rows) {
            if (!owner)
                return;
            if (!rows) {
                qCWarning(lcNode).noquote() << "Automations:" << rows.error().text();
                return m_following.reset();
            }
            m_eventRows = *rows;
            m_eventRevision = -1;
            connect(rows->get(), &rpc::LiveCollection::advanced, owner, [this] { readEvents(); });
            readEvents();
        };
        m_context.agent.methods.askCollection(api::kEvents.name, {}, follow);
    }
}

void Dispatcher::readEvents()
{
    const auto changed =
        m_eventRevision < 0 ? std::nullopt : m_eventRows->changedSince(m_eventRevision);
    m_eventRevision = m_eventRows->revision();
    m_events.removeIf([&](const auto &each) { return !changed || changed->contains(each.id); });
    for (const QString &id : changed ? changed->values() : m_eventRows->keys()) {
        const QCborValue row = QCborValue::fromCbor(m_eventRows->rows().value(id));
        if (const auto event = codec::fromCbor<ClusterEvent>(row.toMap()); event && row.isMap())
            m_events.insert(
                std::ranges::upper_bound(m_events, event->time, {}, &ClusterEvent::time), *event);
    }
    wake();
}

void Dispatcher::report(const Notices &notices) const
{
    for (const ClusterEvent &notice : notices)
        m_context.agent.events.record(notice);
}

// NOLINTBEGIN(performance-unnecessary-value-param): coroutines
Task<> Dispatcher::saveAdvanced(Record record, quint64 index, Notices notices)
{
    QD_CO_TRY(co_await m_ledger.save(record, index));
    report(notices);
    co_return {};
}

Task<> Dispatcher::start(Record record, quint64 index)
{
    const QString name = record.definition.name;
    const QString token = randomHex(16);
    QD_CO_TRY(co_await m_ledger.acquire(name, token));
    startRun(record, token, m_context.agent.nodeName, nowMs());
    const auto saved = co_await m_ledger.save(record, index);
    if (!saved) {
        ignore(co_await m_ledger.release(name, token)); // otherwise it expires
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
    auto edit = m_ledger.edit(outcome.name, [&](Record &record) {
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
        QD_CO_TRY(co_await m_ledger.clearAlerts(outcome.name));
    ignore(co_await m_ledger.release(outcome.name, outcome.token)); // otherwise it expires
    co_return {};
}
// NOLINTEND(performance-unnecessary-value-param)

} // namespace qd::automations
