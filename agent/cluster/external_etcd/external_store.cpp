// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/external_store.h"

#include "shared/base/log.h"

#include <QRandomGenerator>

namespace qd::externalstore {
namespace {

using store::Event;

constexpr int kTimerMs = 250;
constexpr qint64 kRequestTimeoutMs = 7'000;
/// The leader appends an empty entry when the log has been silent for this long, so that keys
/// expire. Any other node does so later.
constexpr qint64 kLeaderTickMs = 400;
constexpr qint64 kFollowerTickMs = 1'000;
/// A node's estimate of the store's time stays within this distance of the last entry's. So TTLs
/// pause during an outage, and a node with an old estimate shortens a TTL by at most this much.
constexpr qint64 kMaxClockLeadUs = 1'000'000;
constexpr qint64 kCalendarToleranceUs = 500'000;
constexpr qint64 kSilentWatchMs = 3'000;
constexpr qint64 kUnavailableMs = 4'000;
constexpr qint64 kDeniedRetryMs = 2'000;
/// etcd's default limit for a request is 1.5 MiB. A larger write goes in an entry of its own.
constexpr qsizetype kMaxBatchBytes = 256 * 1024;
constexpr qint64 kEntryOverheadBytes = 512;
constexpr qint64 kMaxLogBytes = 16 << 20;

qsizetype sizeOf(const store::WriteRequest &request)
{
    qsizetype chars = request.key.size();
    for (const QString &key : request.renews)
        chars += key.size() + 2;
    return 32 + 3 * chars + request.value.size() + request.prevValue.value_or("").size();
}

} // namespace

ExternalStore::ExternalStore(Setup setup, EtcdClient &client, const Clock &clock)
    : m_setup(std::move(setup))
    , m_client(client)
    , m_clock(clock)
    , m_layout(client, m_setup.clusterId)
    , m_state([this](std::function<void()> callback) { defer(std::move(callback)); })
    , m_writer(QRandomGenerator::system()->generate64())
    , m_contactMs(clock.monotonicMs() - kUnavailableMs - 1)
{
    connect(&m_timer, &QTimer::timeout, this, &ExternalStore::tick);
    connect(&m_client, &EtcdClient::failedOver, this, [this] {
        if (std::exchange(m_watch, nullptr))
            defer([this] { follow(); });
    });
}

void ExternalStore::start()
{
    m_timer.start(kTimerMs);
    follow();
}

void ExternalStore::defer(std::function<void()> callback)
{
    m_deferred.push_back(std::move(callback));
    if (m_deferred.size() > 1)
        return;
    const auto run = [this] {
        for (const auto &each : std::exchange(m_deferred, {}))
            each();
    };
    QMetaObject::invokeMethod(this, run, Qt::QueuedConnection);
}

void ExternalStore::finish(store::EventHandler &done, Result<Event> result)
{
    if (done)
        defer([done = std::exchange(done, {}), result = std::move(result)] { done(result); });
}

qint64 ExternalStore::unavailableMs() const
{
    const qint64 silentMs = m_clock.monotonicMs() - m_contactMs;
    return silentMs > kUnavailableMs ? silentMs : 0;
}

std::optional<Error> ExternalStore::problem() const
{
    if (unavailableMs() > 0)
        return unavailable(code::noLeader);
    return m_error && m_error->code == code::noSpace ? m_error : std::nullopt;
}

Error ExternalStore::unavailable(const QString &errorCode) const
{
    const QString text = errorCode == code::unknownOutcome
                             ? QStringLiteral("the external etcd did not confirm the write in time")
                             : QStringLiteral("the external etcd is unavailable");
    return {errorCode, text, {}, m_error ? std::make_shared<const Error>(*m_error) : nullptr};
}

void ExternalStore::noteProblem(const Error &error)
{
    if (!m_error || m_error->code != error.code)
        qCWarning(lcStore).noquote() << "External store:" << error.text();
    m_error = error;
}

bool ExternalStore::isIdle() const
{
    return !m_batch && m_queue.empty() && !m_nextLeader;
}

Result<Event> ExternalStore::getLocal(const store::GetRequest &request) const
{
    if (!m_isLoaded)
        return fail(unavailable(code::noLeader));
    auto event = m_state.keyspace().get(request);
    if (event) {
        event->raftIndex = quint64(m_revision);
        event->raftTerm = m_state.term();
    }
    return event;
}

Result<quint64>
ExternalStore::walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const
{
    if (!m_isLoaded)
        return fail(unavailable(code::noLeader));
    return m_state.keyspace().walk(request, visitor);
}

Result<store::History> ExternalStore::history(const QString &key, bool recursive) const
{
    if (!m_isLoaded)
        return fail(unavailable(code::noLeader));
    return m_state.keyspace().history(key, recursive);
}

std::unique_ptr<store::Watch>
ExternalStore::watch(const store::WatchRequest &request, store::WatchHandler handler)
{
    return m_state.keyspace().watch(request, std::move(handler));
}

/// A request never waits for the first load: it was authorized without the stored users.
void ExternalStore::get(const store::GetRequest &request, store::EventHandler done)
{
    if (!m_isLoaded)
        return finish(done, fail(unavailable(code::noLeader)));
    if (!request.quorum)
        return defer([this, request, done = std::move(done)] { done(getLocal(request)); });
    m_reads.push_back(
        {request, std::move(done), m_clock.monotonicMs() + kRequestTimeoutMs, m_readRound + 1});
    askForReads();
}

void ExternalStore::write(const store::WriteRequest &request, store::EventHandler done)
{
    if (!m_isLoaded)
        return finish(done, fail(unavailable(code::noLeader)));
    m_queue.push_back({request, std::move(done), m_clock.monotonicMs() + kRequestTimeoutMs});
    if (m_queue.size() == 1)
        defer([this] { flush(); });
}

void ExternalStore::transferLeadership(quint64 nodeId)
{
    m_nextLeader = nodeId;
    flush();
}

void ExternalStore::resign()
{
    m_isCandidate = false;
    if (isLeader())
        transferLeadership(0);
}

void ExternalStore::follow()
{
    if (m_watch || m_following.isRunning() || m_clock.monotonicMs() < m_retryMs)
        return;
    m_following = catchUp().spawn(&m_tasks, [this](const Result<void> &done) {
        if (done) {
            openWatch();
            afterApply();
        } else {
            noteProblem(done.error());
            const bool isTransient =
                done.error().code == code::noLeader || done.error().code == code::unknownOutcome;
            m_retryMs = m_clock.monotonicMs() + (isTransient ? 0 : kDeniedRetryMs);
        }
        Q_EMIT loadFinished(done ? std::nullopt : std::optional(done.error()));
    });
}

/// Reads the keys of the log, not etcd's history, so that compaction cannot cause a gap.
Task<> ExternalStore::catchUp()
{
    if (!m_setup.initialState.isEmpty()) {
        auto created = co_await m_layout.claim();
        if (created)
            created = co_await m_layout.writeCheckpoint(0, m_setup.initialState);
        QD_CO_TRY(created);
        m_setup.initialState.clear();
    }
    QD_CO_TRY_ASSIGN(overview, co_await m_layout.overview(m_lastEntry.key));
    const qint64 checkpointed = overview->checkpoint.value_or(Checkpoint()).revision;
    // The last entry is missing or different after etcd was restored from a backup.
    const bool isContinuous = m_lastEntry.modRevision != 0 && checkpointed <= m_revision &&
                              overview->anchorRevision == m_lastEntry.modRevision;
    const auto entries =
        co_await m_layout.readLog(isContinuous ? m_revision : checkpointed, overview->revision);
    QD_CO_TRY(entries);
    if (!isContinuous) {
        QD_CO_TRY_ASSIGN(state, co_await m_layout.readCheckpoint(*overview));
        m_isLoaded = false;
        m_lastEntry = {};
        if (const auto restored = m_state.restore(*state); !restored)
            co_return fail(restored.error().during(QStringLiteral("cannot read the checkpoint")));
        m_logEntries = m_logBytes = 0;
        qCInfo(lcStore) << "Loaded the checkpoint of etcd revision" << checkpointed;
    }
    for (const kv::KeyValue &entry : *entries) {
        QD_CO_TRY(apply(entry));
    }
    m_revision = overview->revision;
    m_isLoaded = true;
    if (m_batch && m_batch->sequence <= m_state.lastSequence(m_writer))
        failBatch(unavailable(code::unknownOutcome)); // a checkpoint does not record outcomes
    co_return {};
}

void ExternalStore::openWatch()
{
    ++m_contactCount;
    m_watchHeardMs = m_clock.monotonicMs();
    m_watch = m_client.openWatch(
        [this](const QByteArray &message) { handleWatch(message); },
        [this](const Result<void> &ended) {
            const Error closed{code::noLeader, QStringLiteral("closed by etcd"), {}, nullptr};
            interrupt(ended ? closed : ended.error());
        });
    m_watch->send(kv::encode(kv::WatchRequest{.create = m_layout.logWatch(m_revision)}));
}

void ExternalStore::interrupt(const Error &error)
{
    noteProblem(error.during(QStringLiteral("the watch on etcd ended")));
    m_watch.reset(); // the timer catches up again
}

void ExternalStore::handleWatch(const QByteArray &message)
{
    const auto response = kv::decode<kv::WatchResponse>(message);
    if (!response)
        return interrupt(response.error());
    if (response->canceled || response->compactRevision != 0) {
        const QString reason = response->compactRevision != 0
                                   ? QStringLiteral("its revision was compacted")
                                   : QString::fromUtf8(response->cancelReason);
        return interrupt({code::cancelled, reason, {}, nullptr});
    }
    if (response->events.empty())
        return;
    for (const kv::Event &event : response->events) {
        if (event.type != kv::Event::Type::Put)
            continue;
        if (const auto applied = apply(event.kv); !applied)
            return interrupt(applied.error());
    }
    m_contactMs = m_watchHeardMs = m_clock.monotonicMs();
    if (std::exchange(m_error, std::nullopt))
        qCInfo(lcStore) << "External store: in contact with etcd again";
    afterApply();
}

Result<void> ExternalStore::apply(const kv::KeyValue &entry)
{
    const auto decoded = decodeEntry(entry.value);
    if (!decoded)
        return fail(decoded.error().during(
            QStringLiteral("cannot apply the key %1").arg(QString::fromUtf8(entry.key))));
    advanceClock();
    auto outcomes = m_state.apply(entry.modRevision, *decoded);
    m_revision = entry.modRevision;
    m_lastEntry = {.key = entry.key, .modRevision = entry.modRevision};
    ++m_logEntries;
    m_logBytes += entry.value.size() + kEntryOverheadBytes;
    if (!outcomes || !m_batch || decoded->writer != m_writer ||
        decoded->sequence != m_batch->sequence)
        return {};
    for (size_t i = 0; i < std::min(outcomes->size(), m_batch->writes.size()); ++i)
        finish(m_batch->writes[i].done, std::move((*outcomes)[i]));
    m_batch.reset();
    m_sending.cancel();
    return {};
}

void ExternalStore::afterApply()
{
    answerReads();
    askForReads();
    checkpointIfDue();
    defer([this] {
        Q_EMIT changed();
        flush(); // after the callbacks, whose writes then share the entry
    });
}

/// A checkpoint waits until the log is about as large as the state, which bounds its cost.
void ExternalStore::checkpointIfDue()
{
    const qint64 stateBytes = m_state.keyspace().byteCount() + m_state.keyspace().historyBytes();
    const bool isLong = m_logEntries >= m_setup.checkpointEntries || m_logBytes >= kMaxLogBytes;
    if (!isLong || m_logBytes < stateBytes || !isLeader() || m_checkpointing.isRunning())
        return;
    m_logEntries = m_logBytes = 0;
    m_checkpointing =
        m_layout.writeCheckpoint(m_revision, m_state.save()).spawn(&m_tasks, [](const auto &done) {
            if (!done)
                qCWarning(lcStore).noquote() << "Cannot write a checkpoint:" << done.error().text();
        });
}

Task<> ExternalStore::purgeLog()
{
    const qint64 revision = m_revision;
    for (;;) { // an older checkpoint of another node can overtake this one
        QD_CO_TRY_ASSIGN(overview, co_await m_layout.overview());
        if (overview->checkpoint.value_or(Checkpoint()).revision >= revision)
            co_return co_await m_layout.trimLog(revision);
        if (!m_isLoaded || m_revision < revision)
            co_return fail(unavailable(code::noLeader));
        QD_CO_TRY(co_await m_layout.writeCheckpoint(m_revision, m_state.save()));
    }
}

qint64 ExternalStore::advanceClock()
{
    const qint64 now = m_clock.monotonicMs();
    m_timeUs += 1'000 * (now - std::exchange(m_timeMs, now));
    m_timeUs = std::clamp(m_timeUs, m_state.clockUs(), m_state.clockUs() + kMaxClockLeadUs);
    return m_timeUs;
}

void ExternalStore::tick()
{
    expireRequests();
    if (m_watch && m_clock.monotonicMs() - m_watchHeardMs > kSilentWatchMs)
        m_client.failOver();
    follow();
    askForReads();
    flush();
}

void ExternalStore::expireRequests()
{
    const qint64 now = m_clock.monotonicMs();
    for (; !m_queue.empty() && m_queue.front().deadlineMs <= now; m_queue.pop_front())
        finish(m_queue.front().done, fail(unavailable(code::noLeader)));
    for (Read &read : m_reads) {
        if (read.deadlineMs <= now)
            finish(read.done, fail(unavailable(code::noLeader)));
    }
    std::erase_if(m_reads, [](const Read &read) { return !read.done; });
    if (!m_batch)
        return;
    for (Write &write : m_batch->writes) {
        if (write.deadlineMs <= now)
            finish(write.done, fail(unavailable(code::unknownOutcome)));
    }
    if (m_batch->deadlineMs <= now)
        failBatch(unavailable(code::unknownOutcome));
}

void ExternalStore::failBatch(const Error &error)
{
    Batch batch = std::exchange(m_batch, std::nullopt).value_or(Batch());
    for (Write &write : batch.writes)
        finish(write.done, fail(error));
    m_sending.cancel();
}

bool ExternalStore::isTickDue() const
{
    const qint64 now = m_clock.monotonicMs();
    if (now - m_sentMs < kLeaderTickMs)
        return false;
    if (m_isCandidate && (m_state.leader() == 0 || m_state.leader() == m_setup.nodeId))
        return now - m_contactMs >= kLeaderTickMs || now - m_sentMs >= kFollowerTickMs;
    return now - m_contactMs >= kFollowerTickMs;
}

void ExternalStore::flush()
{
    expireRequests(); // after a pause of this process, this can precede the tick
    if (!m_watch || m_batch || (m_queue.empty() && !m_nextLeader && !isTickDue()))
        return;
    m_sentMs = m_clock.monotonicMs();
    Entry entry;
    entry.writer = m_writer;
    entry.sequence = ++m_sequence;
    entry.nextLeader = std::exchange(m_nextLeader, std::nullopt);
    entry.candidate = m_isCandidate || entry.nextLeader ? m_setup.nodeId : 0;
    entry.clockUs = advanceClock();
    const qint64 aheadUs = m_clock.wallUs() - entry.clockUs;
    if (m_state.leader() == m_setup.nodeId &&
        qAbs(aheadUs - m_state.keyspace().aheadUs()) > kCalendarToleranceUs)
        entry.aheadUs = aheadUs;
    Batch batch{entry.sequence, {}, m_sentMs + kRequestTimeoutMs};
    for (qsizetype bytes = 0; !m_queue.empty(); m_queue.pop_front()) {
        bytes += sizeOf(m_queue.front().request);
        if (bytes > kMaxBatchBytes && !batch.writes.empty())
            break;
        entry.writes.push_back(m_queue.front().request);
        batch.deadlineMs = m_queue.front().deadlineMs;
        batch.writes.push_back(std::move(m_queue.front()));
    }
    m_batch = std::move(batch);
    m_sending = send(entry.sequence, encodeEntry(entry)).spawn(&m_tasks, [](const auto &) {});
}

/// The outcomes come from the watch, when this node applies the entry. That cancels this task.
Task<> ExternalStore::send(quint64 sequence, QByteArray entry)
{
    for (bool mayHaveApplied = false;;) {
        if (m_batch && m_batch->deadlineMs <= m_clock.monotonicMs())
            co_return {}; // the next tick ends it
        const auto appended = co_await m_layout.append(m_writer, sequence, entry);
        if (appended || !m_batch)
            co_return {};
        const Error &error = appended.error();
        if (error.code != code::limit)
            noteProblem(error);
        mayHaveApplied = mayHaveApplied || error.code == code::unknownOutcome;
        if (error.code == code::noSpace) {
            // etcd applies the request that exceeds its quota, and reports an error all the same.
            m_contactMs = m_watchHeardMs = m_clock.monotonicMs();
            const auto last = co_await m_layout.lastRevision();
            mayHaveApplied = mayHaveApplied || !last || *last > m_revision;
        }
        if (mayHaveApplied) {
            co_await sleepFor(std::chrono::milliseconds(kTimerMs));
            continue;
        }
        if (error.code == code::noLeader && m_batch) {
            // Nothing was sent, so the writes can wait for a later entry.
            std::vector<Write> writes = std::exchange(m_batch->writes, {});
            std::erase_if(writes, [](const Write &write) { return !write.done; });
            m_queue.insert(m_queue.begin(), writes.begin(), writes.end());
        }
        failBatch(error);
        co_return {};
    }
}

/// One request to etcd serves all reads that began before it.
void ExternalStore::askForReads()
{
    const auto isWaiting = [](const Read &read) { return !read.revision; };
    if (!m_watch || m_reading.isRunning() || std::ranges::none_of(m_reads, isWaiting))
        return;
    const quint64 round = ++m_readRound;
    m_reading = m_layout.lastRevision().spawn(&m_tasks, [this, round](const Result<qint64> &last) {
        if (!last)
            return noteProblem(last.error());
        for (Read &read : m_reads) {
            if (!read.revision && read.round <= round)
                read.revision = *last;
        }
        answerReads();
        defer([this] { askForReads(); });
    });
}

void ExternalStore::answerReads()
{
    const qint64 now = m_clock.monotonicMs();
    for (Read &read : m_reads) {
        if (read.revision && *read.revision <= m_revision && now < read.deadlineMs)
            finish(read.done, getLocal(read.request));
    }
    std::erase_if(m_reads, [](const Read &read) { return !read.done; });
}

} // namespace qd::externalstore
