// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/watchers.h"

#include <algorithm>

namespace qd::kv {

class Watchers::Watcher final : public Watch {
public:
    Watcher(Watchers &watchers, WatchCreateRequest request, WatchHandler handler)
        : owner(&watchers)
        , id(++watchers.m_lastId)
        , m_request(std::move(request))
        , m_handler(std::make_shared<WatchHandler>(std::move(handler)))
    {
        if (m_request.key.isEmpty())
            m_request.key = QByteArray(1, '\0');
        if (m_request.rangeEnd.isEmpty())
            m_request.rangeEnd = m_request.key + '\0';
        range = rangeOf(m_request);
        owner->m_all[id] = this;
        if (m_request.startRevision > 0 && m_request.startRevision <= history().revision())
            fallBehind(m_request.startRevision);
        else
            setIndexed(true);
    }
    ~Watcher() override
    {
        if (!owner)
            return;
        owner->m_all.erase(id);
        setIndexed(false);
    }
    Watcher(const Watcher &) = delete;
    Watcher &operator=(const Watcher &) = delete;

    void pause() override { m_paused = true; }
    void resume() override
    {
        if (std::exchange(m_paused, false) && owner && !isSynced())
            owner->schedule(*this);
    }
    std::optional<qint64> progress() const override
    {
        if (!owner || !isSynced() || m_request.startRevision > history().revision() + 1)
            return std::nullopt;
        return history().revision();
    }

    bool wants(const Record &record) const
    {
        using Filter = WatchCreateRequest::Filter;
        const auto &filters = m_request.filters;
        const Filter excluding = record.isLive() ? Filter::NoPut : Filter::NoDelete;
        return record.modRevision >= m_request.startRevision && range.contains(record.key()) &&
               std::find(filters.begin(), filters.end(), excluding) == filters.end();
    }
    bool isBehind() const { return m_next != 0; }
    size_t batchBytes() const { return m_batchBytes; }
    void fallBehind(qint64 revision)
    {
        if (isBehind())
            return;
        m_next = std::max(revision, m_request.startRevision);
        if (!m_paused)
            owner->schedule(*this);
    }

    /// The last record of the log is one that it wants.
    void mark()
    {
        m_markedEnd = std::ssize(history().log());
        m_markedBegin = isBehind() ? m_markedBegin : m_markedEnd - 1;
        fallBehind(history().revision());
    }
    void setIndexed(bool indexed)
    {
        if (std::exchange(m_isIndexed, indexed) == indexed)
            return;
        if (indexed)
            owner->m_index.insert(*this);
        else
            owner->m_index.erase(*this);
    }

    /// Adds whole revisions to the batch. Returns the steps that it took.
    qint64 collect()
    {
        constexpr qint64 kStepsPerEvent = 10;
        constexpr size_t kBytesPerStep = 256;
        if (m_paused || !isBehind() || m_next < history().compacted())
            return 0;
        const History::Log &log = history().log();
        const auto begin = m_isIndexed ? log.begin() + m_markedBegin : history().logFrom(m_next);
        const auto end = m_isIndexed ? log.begin() + m_markedEnd : log.end();
        qint64 steps = 0;
        auto at = begin;
        for (qint64 last = 0; at != end; last = (*at++)->modRevision) {
            const Record &record = **at;
            const bool isFull = at - begin >= kBatchRecords || m_batchBytes >= kBatchBytes;
            if (isFull && record.modRevision != last)
                break;
            ++steps;
            if (wants(record)) {
                addEvent(record);
                steps += kStepsPerEvent + qint64(record.size / kBytesPerStep);
            }
        }
        m_markedBegin = at - log.begin();
        m_next = at == end ? 0 : (*at)->modRevision;
        if (!isBehind())
            setIndexed(true);
        return steps;
    }

    /// Returns the steps that it took. The handler may destroy this object.
    qint64 deliver()
    {
        constexpr qint64 kStepsPerResponse = 50;
        if (m_paused || m_canceled)
            return 1;
        const qint64 steps = kStepsPerResponse + collect();
        WatchResponse response;
        response.header.revision = history().revision();
        response.events = std::exchange(m_batch, {});
        m_batchBytes = 0;
        m_canceled = response.events.empty() && isBehind() && m_next < history().compacted();
        if (m_canceled) {
            response.canceled = true;
            response.compactRevision = history().compacted();
        } else if (isBehind()) {
            owner->schedule(*this);
        }
        const auto handler = m_handler;
        if (response.canceled || !response.events.empty())
            (*handler)(std::move(response));
        return steps;
    }

    Watchers *owner; ///< null once it is destroyed
    const quint64 id;
    KeyRange range;

private:
    const History &history() const { return owner->m_history; }
    bool isSynced() const { return !isBehind() && m_batch.empty(); }
    void addEvent(const Record &record)
    {
        Event &event = m_batch.emplace_back();
        event.type = record.isLive() ? Event::Type::Put : Event::Type::Delete;
        event.kv = record.toKeyValue();
        m_batchBytes += sizeof(Event) + record.key().size() + record.size;
        if (m_request.prevKv && record.previous && record.previous->isLive()) {
            event.prevKv = record.previous->toKeyValue();
            m_batchBytes += record.key().size() + record.previous->size;
        }
    }

    WatchCreateRequest m_request;
    std::shared_ptr<WatchHandler> m_handler;
    qint64 m_next = 0; ///< the first revision not yet collected; 0: there is none
    bool m_isIndexed = false;
    /// While it is indexed and behind, the records that it wants are at these positions of the log.
    ptrdiff_t m_markedBegin = 0;
    ptrdiff_t m_markedEnd = 0;
    std::vector<Event> m_batch;
    size_t m_batchBytes = 0;
    bool m_paused = false;
    bool m_canceled = false;
};

Watchers::Watchers(const History &history, Defer defer)
    : m_history(history)
    , m_defer(std::move(defer))
{
}

Watchers::~Watchers()
{
    for (const auto &each : m_all)
        each.second->owner = nullptr;
}

std::unique_ptr<Watch> Watchers::add(const WatchCreateRequest &request, WatchHandler handler)
{
    return std::make_unique<Watcher>(*this, request, std::move(handler));
}

/// Marking every watch for every key of a large delete would take their product. After kTurnSteps
/// marks, a watch therefore leaves the index at its next one.
void Watchers::changed(const Record &record)
{
    std::vector<Watcher *> leaving;
    m_index.forEachContaining(record.key(), [&](Watcher &watcher) {
        if (++m_marks > kTurnSteps)
            leaving.push_back(&watcher);
        else if (watcher.wants(record))
            watcher.mark();
    });
    for (Watcher *watcher : leaving) {
        watcher->setIndexed(false);
        watcher->fallBehind(record.modRevision);
    }
    if (m_marks > kTurnSteps / 2)
        deliverSoon(); // resets the count, also if no watch wanted these records
}

void Watchers::beforeCompaction()
{
    // Each watch copies its events. Those beyond the limits are canceled if they lose any.
    constexpr size_t kMaxCollectedBytes = 64UL * 1024 * 1024;
    constexpr qint64 kMaxSteps = 15 * kTurnSteps;
    size_t bytes = 0;
    qint64 steps = 0;
    for (const auto &each : m_all)
        bytes += each.second->batchBytes();
    for (const auto &[id, watcher] : m_all) {
        const size_t before = watcher->batchBytes();
        steps += bytes < kMaxCollectedBytes && steps < kMaxSteps ? watcher->collect() : 0;
        bytes += watcher->batchBytes() - before;
        if (watcher->isBehind())
            watcher->setIndexed(false); // the log's positions are about to change
    }
}

void Watchers::beforeRestore()
{
    beforeCompaction();
    for (const auto &each : m_all) {
        each.second->setIndexed(false);
        each.second->fallBehind(m_history.revision() + 1);
    }
}

void Watchers::schedule(const Watcher &watcher)
{
    m_scheduled.insert(watcher.id);
    deliverSoon();
}

void Watchers::deliverSoon()
{
    if (!std::exchange(m_isDeferred, true))
        m_defer([this] { deliver(); });
}

void Watchers::deliver()
{
    m_isDeferred = false;
    m_marks = 0;
    if (m_due.empty())
        m_due.swap(m_scheduled);
    for (qint64 steps = 0; steps < kTurnSteps && !m_due.empty();) {
        if (const auto at = m_all.find(m_due.extract(m_due.begin()).value()); at != m_all.end())
            steps += at->second->deliver();
    }
    if (!m_due.empty() || !m_scheduled.empty())
        deliverSoon();
}

} // namespace qd::kv
