// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/replicated_log.h"

#include "agent/store/client/requests.h"
#include "shared/base/log.h"

#include <QCryptographicHash>
#include <QPointer>
#include <QtEndian>
#include <algorithm>

namespace qd::events {
namespace {

constexpr qsizetype kMachineIdLength = 32;

/// A worker's run ID, and therefore the name of its segment, starts with its machine ID.
bool isWorkerSegment(const QString &name)
{
    return name.indexOf(u'-') == kMachineIdLength;
}

quint64 digestOfRowId(const QString &id)
{
    return qFromUnaligned<quint64>(
        QCryptographicHash::hash(id.toUtf8(), QCryptographicHash::Sha1).constData());
}

} // namespace

ReplicatedLog::ReplicatedLog(Setup setup, store::StoreClient &store, const Clock &clock)
    : m_setup(std::move(setup))
    , m_store(store)
    , m_clock(clock)
    , m_root("/_qd/_log/" + m_setup.name)
    , m_mirror(
          store, {.key = m_root},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { apply(event); }})
{
    for (const Partition &partition : std::as_const(m_setup.partitions)) {
        LogWriter::Setup writer{directoryOf(partition) + m_setup.runId + u'-', {}, m_setup.gapRow};
        if (!m_setup.queueDirectory.isEmpty())
            writer.queuePath = m_setup.queueDirectory + u'/' + m_setup.name + u'-' + partition.name;
        m_writers.push_back(std::make_unique<LogWriter>(writer, store, clock));
        // Queued, so that the mirror has seen the write.
        connect(
            m_writers.back().get(), &LogWriter::progressed, this, &ReplicatedLog::answerIfFlushed,
            Qt::QueuedConnection);
    }
}

void ReplicatedLog::start()
{
    m_mirror.start();
    for (const auto &writer : m_writers)
        writer->start();
}

bool ReplicatedLog::isStored(const QString &id) const
{
    return m_stored.contains(digestOfRowId(id));
}

QString ReplicatedLog::directoryOf(const Partition &partition) const
{
    return m_root + u'/' + partition.name + u'/';
}

void ReplicatedLog::reset(const store::Node *root)
{
    removeSegments(m_root);
    QMap<quint64, const store::Node *> byIndex; // the first row with an ID counts
    if (root != nullptr) {
        for (const store::Node &directory : root->children) {
            for (const store::Node &segment : directory.children)
                byIndex.insert(segment.modifiedIndex, &segment);
        }
    }
    for (const store::Node *segment : std::as_const(byIndex))
        putSegment(*segment);
    answerIfFlushed();
}

void ReplicatedLog::apply(const store::Event &event)
{
    dropUnusedRows();
    if (store::isRemoval(event))
        return removeSegments(event.node.key);
    putSegment(event.node);
    // A worker sees too little to trim the partition.
    const bool isWorkers = isWorkerSegment(event.node.key.section(u'/', -1));
    for (const Partition &partition : std::as_const(m_setup.partitions)) {
        if (event.node.key.startsWith(
                directoryOf(partition) + (isWorkers ? QString() : m_setup.runId)))
            trim(partition);
    }
}

void ReplicatedLog::putSegment(const store::Node &node)
{
    if (node.dir)
        return;
    Segment &segment = m_segments[node.key];
    if (!node.value.startsWith(segment.bytes))
        removeRows(std::exchange(segment, {}));
    if (segment.number == 0)
        segment.number = ++m_lastSegment;
    const auto decoded = decodeSegment(node.value, segment.bytes.size());
    segment.bytes = node.value;
    segment.index = node.modifiedIndex;
    if (!decoded || decoded->isDamaged)
        qCWarning(lcNode).noquote()
            << "Cannot read all of" << node.key + u':'
            << (decoded ? QStringLiteral("damaged") : decoded.error().text());
    if (!decoded)
        return;
    for (const Entry &entry : decoded->entries) {
        const int position = segment.entryCount++;
        const quint64 digest = digestOfRowId(entry.id);
        const auto known = m_stored.constFind(digest);
        if (known != m_stored.constEnd() && !known->isProvisional)
            continue;
        m_stored.insert(digest, {segment.number, position, entry.isProvisional});
        if (m_hasRows)
            m_rows->setRow(entry.id, entry.row);
        if (m_setup.stored)
            m_setup.stored(entry);
    }
}

/// Removes the segment with this key, or those below it.
void ReplicatedLog::removeSegments(const QString &key)
{
    if (m_segments.contains(key))
        return removeRows(m_segments.take(key));
    const QString prefix = key + u'/';
    for (auto it = m_segments.lowerBound(prefix);
         it != m_segments.end() && it.key().startsWith(prefix); it = m_segments.erase(it))
        removeRows(*it);
}

/// The segment's entries that count. putSegment() has reported any damage.
QList<Entry> ReplicatedLog::rowsIn(const Segment &segment) const
{
    const QList<Entry> entries = decodeSegment(segment.bytes).value_or(DecodedSegment()).entries;
    QList<Entry> rows;
    for (int position = 0; position < entries.size(); ++position) {
        const StoredRow stored = m_stored.value(digestOfRowId(entries[position].id));
        if (stored.segment == segment.number && stored.position == position)
            rows.append(entries[position]);
    }
    return rows;
}

void ReplicatedLog::removeRows(const Segment &segment)
{
    for (const Entry &entry : rowsIn(segment)) {
        m_stored.remove(digestOfRowId(entry.id));
        m_rows->removeRow(entry.id);
    }
}

void ReplicatedLog::dropUnusedRows()
{
    // After more removals than this, a client that resumes gets a reset, not each row as a change.
    constexpr qsizetype kAlwaysKeptRows = 1'000;
    if (m_rows.use_count() > 1 || m_rows->size() <= kAlwaysKeptRows)
        return;
    const qint64 now = m_clock.monotonicMs();
    m_unusedSinceMs = m_unusedSinceMs.value_or(now);
    if (now - *m_unusedSinceMs < kKeepRowsMs)
        return;
    m_hasRows = false;
    m_rows->clear();
    m_rows->flush();
}

void ReplicatedLog::decodeRows()
{
    m_unusedSinceMs.reset();
    if (std::exchange(m_hasRows, true))
        return;
    for (const Segment &segment : std::as_const(m_segments)) {
        for (const Entry &entry : rowsIn(segment))
            m_rows->setRow(entry.id, entry.row);
    }
}

void ReplicatedLog::trim(const Partition &partition)
{
    const QString directory = directoryOf(partition);
    std::vector<QMap<QString, Segment>::const_iterator> segments;
    qsizetype bytes = 0;
    for (auto it = std::as_const(m_segments).lowerBound(directory);
         it != m_segments.cend() && it.key().startsWith(directory); ++it) {
        if (!m_deleting.contains(it.key())) {
            segments.push_back(it);
            bytes += std::max(it->bytes.size(), kMinSegmentCost);
        }
    }
    const qsizetype maxBytes = isWorkerSegment(m_setup.runId + u'-')
                                   ? std::min<qsizetype>(partition.maxBytes, kWorkerPartitionBytes)
                                   : partition.maxBytes;
    if (bytes <= maxBytes)
        return;
    std::sort(segments.begin(), segments.end(), [](auto a, auto b) { return a->index < b->index; });
    for (auto it = segments.cbegin(); bytes > maxBytes; ++it) {
        bytes -= std::max((*it)->bytes.size(), kMinSegmentCost);
        auto request = store::deleteRequest(it->key());
        request.prevIndex = (*it)->index; // its writer may have appended since
        m_deleting.insert(request.key);
        m_store.write(request, [self = QPointer(this), key = request.key](const auto &) {
            if (self)
                self->m_deleting.remove(key);
        });
    }
}

void ReplicatedLog::subscribe(rpc::CollectionDone done)
{
    m_subscribers.push_back(std::move(done));
    m_flushDeadline.schedule();
    for (const auto &writer : m_writers)
        writer->flush();
    answerIfFlushed();
}

void ReplicatedLog::answerIfFlushed()
{
    const auto isFlushing = [](const auto &writer) { return writer->isFlushing(); };
    if (!m_subscribers.empty() && m_mirror.isReady() &&
        std::none_of(m_writers.cbegin(), m_writers.cend(), isFlushing))
        answerSubscribers();
}

void ReplicatedLog::answerSubscribers()
{
    m_flushDeadline.stop();
    decodeRows();
    for (const auto &writer : m_writers) {
        const QList<Entry> entries = writer->unstored();
        for (const Entry &entry : entries) {
            const auto known = m_stored.constFind(digestOfRowId(entry.id));
            if (known != m_stored.constEnd() && (!known->isProvisional || entry.isProvisional))
                continue;
            QCborMap row = QCborValue::fromCbor(entry.row).toMap();
            row.insert(QLatin1String("pending"), true);
            m_rows->setRow(entry.id, row.toCborValue().toCbor());
        }
    }
    m_rows->flush();
    for (const rpc::CollectionDone &done : std::exchange(m_subscribers, {})) {
        if (m_mirror.isReady())
            done(m_rows);
        else
            done(fail(code::unreachable, QStringLiteral("Cannot read the store yet. Try again.")));
    }
}

} // namespace qd::events
