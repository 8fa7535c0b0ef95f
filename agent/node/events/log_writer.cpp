// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/log_writer.h"
#include "agent/store/client/requests.h"

#include <QPointer>
#include <algorithm>

namespace qd::events {
namespace {

/// Bounds the bytes that each write repeats.
constexpr qsizetype kOpenSegmentBytes = 4LL * 1024;
/// A segment's TTL starts at its last write, so this bounds how long a row outlives the retention.
constexpr qint64 kOpenSegmentMs = 3'600'000;
constexpr int kRetryMs = 1'000;
/// How far back a provisional entry is looked for. If it is missed, both entries are stored.
constexpr qsizetype kMaxReplaceDistance = 256;

} // namespace

LogWriter::LogWriter(Setup setup, store::StoreClient &store, const Clock &clock)
    : m_setup(std::move(setup))
    , m_store(store)
    , m_clock(clock)
    , m_file(m_setup.queuePath)
{
}

LogWriter::~LogWriter()
{
    if (m_gap.count > 0)
        m_file.append(gapEntry(m_gap, false));
}

void LogWriter::start()
{
    if (std::exchange(m_isStarted, true))
        return;
    const DecodedSegment left = m_file.load();
    for (const Entry &entry : left.entries)
        enqueue(entry);
    if (left.isDamaged)
        enqueue(gapEntry(newGap(), false));
    m_file.replace(unstored());
    schedule();
}

void LogWriter::append(const Entry &entry)
{
    start(); // or the entry would overwrite what the previous run has left
    if (m_bytes >= kMaxQueueBytes) {
        const auto isReplaced = [&entry](const Entry &queued) { return queued.id == entry.id; };
        if (entry.isProvisional) // its final entry is counted
            return;
        if (m_queue.isEmpty() || !isReplaced(m_queue.constLast()))
            return drop();
    }
    enqueue(entry);
    if (m_file.size() > 3 * kMaxQueueBytes)
        m_file.replace(unstored());
    else
        m_file.append(entry);
    schedule();
}

void LogWriter::enqueue(const Entry &entry)
{
    m_bytes += entry.row.size();
    const auto end = m_queue.rbegin() + std::min(m_queue.size(), kMaxReplaceDistance);
    const auto earlier = std::find_if(m_queue.rbegin(), end, [&entry](const Entry &queued) {
        return queued.isProvisional && queued.id == entry.id;
    });
    if (earlier == end)
        m_queue.append(entry);
    else
        m_bytes -= std::exchange(*earlier, entry).row.size();
}

/// The first drop queues a gap of unknown size, which is what remains if the agent crashes.
void LogWriter::drop()
{
    if (m_gap.count == 0) {
        m_gap = newGap();
        const Entry marker = gapEntry(m_gap, true);
        enqueue(marker);
        m_file.append(marker);
    }
    ++m_gap.count;
}

LogWriter::Gap LogWriter::newGap()
{
    const QString partitionAndRun = m_setup.keyPrefix.section(u'/', -2).replace(u'/', u'-');
    return {
        QStringLiteral("gap-%1%2").arg(partitionAndRun).arg(++m_gapCount),
        QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC)};
}

Entry LogWriter::gapEntry(const Gap &gap, bool isProvisional) const
{
    return makeEntry(m_setup.gapRow(gap.id, gap.since, gap.count), isProvisional);
}

QList<Entry> LogWriter::unstored() const
{
    return m_inFlight + m_queue;
}

void LogWriter::flush()
{
    m_flushRemaining = m_inFlight.size() + m_queue.size();
    write();
}

void LogWriter::schedule()
{
    if (m_queue.isEmpty() || !m_inFlight.isEmpty())
        return;
    if (!m_isFailing && (m_bytes >= kBatchBytes || isFlushing())) {
        m_timer.start(0);
    } else if (!m_timer.isActive()) {
        const qint64 allowedMs = m_pacedUntilMs - (kBurstWrites - 1) * kPaceMs;
        m_timer.start(int(std::clamp<qint64>(
            allowedMs - m_clock.monotonicMs(), m_isFailing ? kRetryMs : kDelayMs, kPaceMs)));
    }
}

void LogWriter::write()
{
    if (m_queue.isEmpty() || !m_inFlight.isEmpty())
        return;
    m_timer.stop();
    const qint64 nowMs = m_clock.monotonicMs();
    m_pacedUntilMs =
        std::min(std::max(m_pacedUntilMs, nowMs) + kPaceMs, nowMs + kBurstWrites * kPaceMs);
    if (m_segment.isEmpty() || m_segment.size() >= kOpenSegmentBytes ||
        nowMs - m_segmentOpenedMs >= kOpenSegmentMs) {
        m_segment = emptySegment();
        m_segmentOpenedMs = nowMs;
        ++m_segmentNumber;
    }
    while (!m_queue.isEmpty() && m_segment.size() < 2 * kBatchBytes) {
        m_inFlight.append(m_queue.takeFirst());
        appendEntry(m_segment, m_inFlight.constLast());
    }
    const auto request = store::putRequest(
        m_setup.keyPrefix + QString::number(m_segmentNumber), m_segment, kRetentionSeconds);
    m_store.write(request, [self = QPointer(this)](const Result<store::Event> &written) {
        if (!self)
            return;
        // A worker may not store the rows that it queued as a voter. They must not block the rest.
        const bool isRefused = !written && written.error().code == code::denied;
        if (isRefused) {
            self->m_segment.clear();
            self->m_gap = self->newGap();
            self->m_gap.count = std::ranges::count_if(
                self->m_inFlight, [](const Entry &entry) { return !entry.id.startsWith(u"gap-"); });
        }
        self->finishWrite(written || isRefused);
    });
}

void LogWriter::finishWrite(bool succeeded)
{
    const QList<Entry> batch = std::exchange(m_inFlight, {});
    m_isFailing = !succeeded;
    if (succeeded) {
        for (const Entry &entry : batch)
            m_bytes -= entry.row.size();
        m_flushRemaining = std::max<qsizetype>(0, m_flushRemaining - batch.size());
        if (m_gap.count > 0)
            enqueue(gapEntry(std::exchange(m_gap, {}), false));
        m_file.replace(m_queue);
    } else {
        m_queue = batch + m_queue;
        m_segment.clear();
        m_flushRemaining = 0;
    }
    schedule();
    Q_EMIT progressed();
}

} // namespace qd::events
