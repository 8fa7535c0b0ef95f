// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kv/watchers.h"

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
        range = rangeOf(m_request);
        owner->m_all[id] = this;
        if (range.end.empty())
            m_entry = owner->m_ofKey.emplace(range.key, this);
        else
            owner->m_ofRange.push_back(this);
        if (m_request.startRevision > 0 && m_request.startRevision <= history().revision())
            fallBehind(m_request.startRevision);
    }
    ~Watcher() override
    {
        if (!owner)
            return;
        owner->m_all.erase(id);
        if (range.end.empty())
            owner->m_ofKey.erase(m_entry);
        else
            std::erase(owner->m_ofRange, this);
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

    /// Adds whole revisions to the batch.
    void collect()
    {
        if (m_paused || !isBehind() || m_next < history().compacted())
            return;
        int examined = 0;
        qint64 last = 0;
        for (auto at = history().logFrom(m_next); at != history().log().end(); ++at) {
            const Record &record = **at;
            const bool isFull = ++examined > kBatchRecords || m_batchBytes >= kBatchBytes;
            if (isFull && record.modRevision != last) {
                m_next = record.modRevision;
                return;
            }
            last = record.modRevision;
            if (wants(record))
                addEvent(record);
        }
        m_next = 0;
    }

    /// The handler may destroy this object.
    void deliver()
    {
        if (m_paused || m_canceled)
            return;
        collect();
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
    std::multimap<std::string_view, Watcher *>::iterator m_entry;
    qint64 m_next = 0; ///< the first revision not yet collected; 0: there is none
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

void Watchers::changed(const Record &record)
{
    const auto mark = [&record](Watcher *watcher) {
        if (!watcher->isBehind() && watcher->wants(record))
            watcher->fallBehind(record.modRevision);
    };
    const auto ofKey = m_ofKey.equal_range(record.key());
    for (auto at = ofKey.first; at != ofKey.second; ++at)
        mark(at->second);
    std::for_each(m_ofRange.begin(), m_ofRange.end(), mark);
}

void Watchers::beforeCompaction()
{
    // Each watch copies its events. Those beyond the limit are canceled if they lose any.
    constexpr size_t kMaxCollectedBytes = 64UL * 1024 * 1024;
    size_t bytes = 0;
    for (const auto &each : m_all)
        bytes += each.second->batchBytes();
    for (auto at = m_all.begin(); at != m_all.end() && bytes < kMaxCollectedBytes; ++at) {
        const size_t before = at->second->batchBytes();
        at->second->collect();
        bytes += at->second->batchBytes() - before;
    }
}

void Watchers::beforeRestore()
{
    beforeCompaction();
    for (const auto &each : m_all)
        each.second->fallBehind(m_history.revision() + 1);
}

void Watchers::schedule(const Watcher &watcher)
{
    if (m_scheduled.empty())
        m_defer([this] { deliver(); });
    m_scheduled.insert(watcher.id);
}

void Watchers::deliver()
{
    for (const quint64 id : std::exchange(m_scheduled, {})) {
        if (const auto at = m_all.find(id); at != m_all.end())
            at->second->deliver();
    }
}

} // namespace qd::kv
