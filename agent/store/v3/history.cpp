// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/history.h"

#include "agent/store/client/state_sum.h"

#include <algorithm>

namespace qd::kv {
namespace {

/// Leaves space for every later increment.
constexpr qint64 kMaxRevision = qint64(1) << 62;

/// For each record, besides its key and value: in byteCount(), and as saveRecord() writes it.
constexpr qint64 kOverheadBytes = 64;
constexpr qint64 kSavedOverheadBytes = 2 * sizeof(quint32) + 4 * sizeof(qint64);

qint64 recordCost(const Record &record)
{
    return kOverheadBytes + qint64(record.key().size() + record.size);
}

quint64 recordHash(const Record &record)
{
    quint64 hash = store::mixed(quint64(record.modRevision), QByteArrayView(record.key()));
    for (const qint64 part : {record.createRevision(), record.version(), record.lease()})
        hash = store::mixed(hash, quint64(part));
    return store::mixed(hash, QByteArrayView(record.value()));
}

/// 1 if the record creates its key, -1 if it deletes it.
int liveKeyChange(const Record &record)
{
    return int(record.isLive()) - int(record.previous && record.previous->isLive());
}

void saveRecord(ByteWriter &out, const Record &record)
{
    out.bytes(QByteArrayView(record.key()));
    out.bytes(QByteArrayView(record.value()));
    for (const qint64 part :
         {record.modRevision, record.createRevision(), record.version(), record.lease()})
        out.number<qint64>(part);
}

} // namespace

KeyValue Record::toKeyValue(bool withValue) const
{
    const QByteArray shown = withValue && size > 0 ? bytesOf(value()) : QByteArray();
    return {bytesOf(key()), createRevision(), modRevision, version(), shown, lease()};
}

quint64 History::sum() const
{
    return store::mixed(store::mixed(m_sum, quint64(m_revision)), quint64(m_compacted));
}

History::Position History::lowerBound(std::string_view key) const
{
    const auto isBefore = [key](const Record *record) { return record->key() < key; };
    const auto block = std::partition_point(m_index.begin(), m_index.end(), [&](const auto &each) {
        return isBefore(each.newest.back());
    });
    if (block == m_index.end())
        return {m_index.size(), 0};
    const auto at = std::partition_point(block->newest.begin(), block->newest.end(), isBefore);
    return {size_t(block - m_index.begin()), size_t(at - block->newest.begin())};
}

Record *History::newestOf(std::string_view key, Position at) const
{
    return at.block < m_index.size() && newestAt(at)->key() == key ? newestAt(at) : nullptr;
}

const Record *History::find(std::string_view key) const
{
    const Record *const newest = newestOf(key, lowerBound(key));
    return newest && newest->isLive() ? newest : nullptr;
}

History::Log::const_iterator History::logFrom(qint64 revision) const
{
    return std::partition_point(m_log.begin(), m_log.end(), [revision](const Record *record) {
        return record->modRevision < revision;
    });
}

qint64 History::liveKeysBefore(Position at) const
{
    if (at.offset == 0)
        return 0;
    const auto first = m_index[at.block].newest.begin();
    return std::count_if(first, first + ptrdiff_t(at.offset), std::mem_fn(&Record::isLive));
}

/// Adds up the blocks' counts and undoes the writes since `revision`, unless those are more than
/// the keys.
qint64 History::count(const KeyRange &range, qint64 revision) const
{
    qint64 keys = 0;
    if (range.isOpen() || range.key < range.end) {
        const Position first = lowerBound(range.key);
        const Position last = range.isOpen() ? Position{m_index.size(), 0} : lowerBound(range.end);
        keys = liveKeysBefore(last) - liveKeysBefore(first);
        for (size_t block = first.block; block < last.block; ++block)
            keys += m_index[block].liveKeys;
    }
    const auto later = logFrom(revision + 1);
    if (m_log.end() - later < keys) {
        for (auto at = later; at != m_log.end(); ++at)
            keys -= range.contains((*at)->key()) ? liveKeyChange(**at) : 0;
        return keys;
    }
    keys = 0;
    forEach(range, revision, [&keys](const Record &) { ++keys; });
    return keys;
}

void History::insert(Position at, Record *record)
{
    constexpr ptrdiff_t kBlockKeys = 256;
    if (m_index.empty())
        m_index.emplace_back();
    if (at.block == m_index.size())
        at = {at.block - 1, m_index.back().newest.size()};
    auto &[newest, liveKeys] = m_index[at.block];
    newest.insert(newest.begin() + ptrdiff_t(at.offset), record);
    liveKeys += liveKeyChange(*record);
    if (std::ssize(newest) < kBlockKeys)
        return;
    Block upper{
        {newest.begin() + kBlockKeys / 2, newest.end()},
        liveKeys - liveKeysBefore({at.block, kBlockKeys / 2})};
    liveKeys -= upper.liveKeys;
    newest.resize(kBlockKeys / 2);
    newest.shrink_to_fit();
    m_index.insert(m_index.begin() + ptrdiff_t(at.block) + 1, std::move(upper));
}

const Record &History::append(
    Position at, qint64 revision, const Record::Fields &fields, std::string_view key,
    std::string_view value)
{
    const bool isPlain =
        fields.version == 1 && fields.createRevision == revision && fields.lease == 0;
    const Record::Form form = fields.version == 0 ? Record::Tombstone
                              : isPlain           ? Record::Created
                                                  : Record::Full;
    const size_t head = sizeof(Record) + (form == Record::Full ? sizeof(fields) : 0);
    auto *const memory = static_cast<char *>(::operator new(head + key.size() + value.size()));
    auto *const record = new (memory)
        Record{newestOf(key, at), revision, quint32(value.size()), quint32(key.size()), form};
    if (form == Record::Full)
        new (memory + sizeof(Record)) Record::Fields(fields);
    std::copy(value.begin(), value.end(), std::copy(key.begin(), key.end(), memory + head));
    if (record->previous) {
        m_index[at.block].newest[at.offset] = record;
        m_index[at.block].liveKeys += liveKeyChange(*record);
    } else {
        insert(at, record);
    }
    m_liveKeys += liveKeyChange(*record);
    ++m_records;
    m_bytes += recordCost(*record);
    m_sum += recordHash(*record);
    m_revision = std::max(m_revision, record->modRevision);
    if (record->modRevision >= m_compacted)
        m_log.push_back(record);
    return *record;
}

void History::release(Record *record)
{
    --m_records;
    m_bytes -= recordCost(*record);
    m_sum -= recordHash(*record);
    deallocate(record);
}

void History::deallocate(Record *record) const
{
    if (const auto retired = m_retired.lock())
        retired->emplace_back(record);
    else
        RecordDeleter()(record);
}

const Record &
History::put(qint64 revision, std::string_view key, std::string_view value, qint64 lease)
{
    const Position at = lowerBound(key);
    const Record *const old = newestOf(key, at);
    const Record::Fields fields =
        old && old->isLive() ? Record::Fields{old->createRevision(), old->version() + 1, lease}
                             : Record::Fields{revision, 1, lease};
    return append(at, revision, fields, key, value);
}

const Record &History::remove(qint64 revision, std::string_view key)
{
    return append(lowerBound(key), revision, {}, key, {});
}

/// The records of `revision` itself stay in the log, so that a watch can start there.
void History::compact(qint64 revision)
{
    m_compacted = revision;
    const auto kept = logFrom(revision);
    for (auto at = m_log.cbegin(); at != m_log.cend() && (*at)->modRevision <= revision; ++at) {
        Record *const record = *at;
        if (record->previous && record->previous->modRevision < revision)
            release(std::exchange(record->previous, nullptr));
        if (record->isLive() || record->modRevision == revision)
            continue;
        // A tombstone that has a successor is released with that record's predecessor.
        const Position place = lowerBound(record->key());
        if (newestAt(place) != record)
            continue;
        std::vector<Record *> &block = m_index[place.block].newest;
        block.erase(block.begin() + ptrdiff_t(place.offset));
        if (block.empty())
            m_index.erase(m_index.begin() + ptrdiff_t(place.block));
        release(record);
    }
    m_log.erase(m_log.cbegin(), kept);
}

/// First each key's record from before the compacted revision, then the log.
SnapshotRecords History::saveHead(ByteWriter &out) const
{
    SnapshotRecords rest{
        {}, m_bytes - m_records * (kOverheadBytes - kSavedOverheadBytes), m_retired.lock()};
    if (!rest.keepsAlive)
        m_retired = rest.keepsAlive = std::make_shared<RetiredRecords>();
    rest.records.reserve(size_t(m_records));
    out.number<qint64>(m_revision);
    out.number<qint64>(m_compacted);
    out.number<qint64>(m_records);
    if (m_records > qint64(m_log.size())) {
        for (Position at; at.block < m_index.size(); at = next(at)) {
            const Record *oldest = newestAt(at);
            while (oldest->previous)
                oldest = oldest->previous;
            if (oldest->modRevision < m_compacted)
                rest.records.push_back(oldest);
        }
    }
    rest.records.insert(rest.records.end(), m_log.begin(), m_log.end());
    return rest;
}

/// It reads no record's `previous`, the only field that changes.
void SnapshotRecords::save(ByteWriter &out) const
{
    for (const Record *record : records)
        saveRecord(out, *record);
}

bool History::restore(ByteReader &in)
{
    clear();
    m_revision = in.number<qint64>();
    m_compacted = in.number<qint64>();
    const auto count = in.number<qint64>();
    if (m_revision < 1 || m_revision > kMaxRevision || m_compacted < -1 || m_compacted > m_revision)
        return false;
    for (qint64 i = 0; i < count; ++i) {
        const std::string_view key = viewOf(in.view());
        const std::string_view value = viewOf(in.view());
        const auto revision = in.number<qint64>();
        const Record::Fields fields{in.number<qint64>(), in.number<qint64>(), in.number<qint64>()};
        const Position at = lowerBound(key);
        const bool isInOrder = revision < m_compacted
                                   ? m_log.empty() && at.block == m_index.size()
                                   : m_log.empty() || m_log.back()->modRevision <= revision;
        if (!in.ok() || !isInOrder || key.empty() || revision > m_revision || fields.version < 0 ||
            fields.version > kMaxRevision)
            return false;
        append(at, revision, fields, key, value);
    }
    return in.ok() && count >= 0;
}

void History::clear()
{
    for (const auto &block : m_index) {
        for (Record *record : block.newest) {
            while (record)
                deallocate(std::exchange(record, record->previous));
        }
    }
    m_index.clear();
    m_log.clear();
    m_revision = 1;
    m_compacted = -1;
    m_liveKeys = m_records = m_bytes = 0;
    m_sum = 0;
}

} // namespace qd::kv
