// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kv/history.h"

#include "agent/store/state_sum.h"

#include <algorithm>

namespace qd::kv {
namespace {

/// Leaves space for every later increment.
constexpr qint64 kMaxRevision = qint64(1) << 62;

qint64 recordCost(const Record &record)
{
    constexpr size_t kOverheadBytes = 64;
    return qint64(kOverheadBytes + record.key->size() + record.size);
}

quint64 recordHash(const Record &record)
{
    quint64 hash = store::mixed(quint64(record.modRevision), QByteArrayView(*record.key));
    for (const qint64 part : {record.createRevision, record.version, record.lease})
        hash = store::mixed(hash, quint64(part));
    return store::mixed(hash, QByteArrayView(record.value()));
}

void saveRecord(ByteWriter &out, const Record &record)
{
    out.bytes(QByteArrayView(*record.key));
    out.bytes(QByteArrayView(record.value()));
    for (const qint64 part :
         {record.modRevision, record.createRevision, record.version, record.lease})
        out.number<qint64>(part);
}

} // namespace

KeyValue Record::toKeyValue(bool withValue) const
{
    const QByteArray shown = withValue && size > 0 ? bytesOf(value()) : QByteArray();
    return {bytesOf(*key), createRevision, modRevision, version, shown, lease};
}

quint64 History::sum() const
{
    return store::mixed(store::mixed(m_sum, quint64(m_revision)), quint64(m_compacted));
}

const Record *History::find(std::string_view key) const
{
    const auto at = m_keys.find(key);
    return at != m_keys.end() && at->second->isLive() ? at->second : nullptr;
}

History::Log::const_iterator History::logFrom(qint64 revision) const
{
    return std::partition_point(m_log.begin(), m_log.end(), [revision](const Record *record) {
        return record->modRevision < revision;
    });
}

History::Keys::iterator History::slot(std::string_view key)
{
    const auto at = m_keys.lower_bound(key);
    return at != m_keys.end() && at->first == key ? at : m_keys.emplace_hint(at, key, nullptr);
}

const Record &History::append(Keys::iterator key, const Record &fields, std::string_view value)
{
    auto *const record = new (::operator new(sizeof(Record) + value.size())) Record(fields);
    std::copy(value.begin(), value.end(), reinterpret_cast<char *>(record + 1));
    record->size = value.size();
    record->key = &key->first;
    record->previous = std::exchange(key->second, record);
    m_liveKeys += int(record->isLive()) - int(record->previous && record->previous->isLive());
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
    ::operator delete(record);
}

const Record &
History::put(qint64 revision, std::string_view key, std::string_view value, qint64 lease)
{
    const auto at = slot(key);
    const Record *const old = at->second && at->second->isLive() ? at->second : nullptr;
    const Record fields{
        .modRevision = revision,
        .createRevision = old ? old->createRevision : revision,
        .version = old ? old->version + 1 : 1,
        .lease = lease};
    return append(at, fields, value);
}

const Record &History::remove(qint64 revision, std::string_view key)
{
    return append(slot(key), {.modRevision = revision}, {});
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
        if (const auto key = m_keys.find(*record->key); key->second == record) {
            release(record);
            m_keys.erase(key);
        }
    }
    m_log.erase(m_log.cbegin(), kept);
}

/// First each key's record from before the compacted revision, then the log.
void History::save(ByteWriter &out) const
{
    out.number<qint64>(m_revision);
    out.number<qint64>(m_compacted);
    out.number<qint64>(m_records);
    if (m_records > qint64(m_log.size())) {
        for (const auto &key : m_keys) {
            const Record *oldest = key.second;
            while (oldest->previous)
                oldest = oldest->previous;
            if (oldest->modRevision < m_compacted)
                saveRecord(out, *oldest);
        }
    }
    for (const Record *record : m_log)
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
        Record fields;
        for (qint64 *part :
             {&fields.modRevision, &fields.createRevision, &fields.version, &fields.lease})
            *part = in.number<qint64>();
        const bool isInOrder =
            fields.modRevision < m_compacted
                ? m_log.empty() && (m_keys.empty() || m_keys.rbegin()->first < key)
                : m_log.empty() || m_log.back()->modRevision <= fields.modRevision;
        if (!in.ok() || !isInOrder || key.empty() || fields.modRevision > m_revision ||
            fields.version < 0 || fields.version > kMaxRevision)
            return false;
        append(slot(key), fields, value);
    }
    return in.ok() && count >= 0;
}

void History::clear()
{
    for (auto &key : m_keys) {
        while (key.second)
            ::operator delete(std::exchange(key.second, key.second->previous));
    }
    m_keys.clear();
    m_log.clear();
    m_revision = 1;
    m_compacted = -1;
    m_liveKeys = m_records = m_bytes = 0;
    m_sum = 0;
}

} // namespace qd::kv
