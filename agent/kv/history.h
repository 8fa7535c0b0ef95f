// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kv/messages.h"
#include "shared/base/bytes.h"

#include <deque>
#include <map>
#include <string>
#include <string_view>

namespace qd::kv {

inline std::string_view viewOf(QByteArrayView bytes)
{
    return {bytes.data(), size_t(bytes.size())};
}
inline QByteArray bytesOf(std::string_view view)
{
    return {view.data(), qsizetype(view.size())};
}

/// etcd's key interval: an empty `end` selects `key` alone, and "\0" every key from `key` on.
struct KeyRange {
    std::string_view key;
    std::string_view end;

    bool isOpen() const { return end.size() == 1 && end[0] == '\0'; }
    bool contains(std::string_view other) const
    {
        return end.empty() ? other == key : other >= key && (isOpen() || other < end);
    }
};
template <class Message>
KeyRange rangeOf(const Message &message)
{
    return {viewOf(message.key), viewOf(message.rangeEnd)};
}

/// The end of the interval of all keys that begin with `prefix`.
inline QByteArray prefixEnd(QByteArray prefix)
{
    while (prefix.endsWith('\xff'))
        prefix.chop(1);
    if (prefix.isEmpty())
        return {1, '\0'};
    prefix.back() = char(quint8(prefix.back()) + 1);
    return prefix;
}

/// One version of a key. Its value follows it in the same allocation.
struct Record {
    const std::string *key = nullptr;
    Record *previous = nullptr; ///< null: there was none, or it was compacted
    qint64 modRevision = 0;
    qint64 createRevision = 0;
    qint64 version = 0; ///< 0: a tombstone
    qint64 lease = 0;
    size_t size = 0;

    bool isLive() const { return version != 0; }
    std::string_view value() const { return {reinterpret_cast<const char *>(this + 1), size}; }
    KeyValue toKeyValue(bool withValue = true) const;
};

/// Every version of every key since the last compaction.
///
/// Each key points to its newest record, and each record to its predecessor. The log lists the
/// records from the compacted revision on, in the order of their writes.
class History {
public:
    using Log = std::deque<Record *>;

    History() = default;
    ~History() { clear(); }
    History(const History &) = delete;
    History &operator=(const History &) = delete;

    qint64 revision() const { return m_revision; }
    /// Older revisions cannot be read. -1 before the first compaction, as in etcd.
    qint64 compacted() const { return m_compacted; }
    qint64 keyCount() const { return m_liveKeys; }
    qint64 byteCount() const { return m_bytes; }
    quint64 sum() const;

    /// The key's current version, or null.
    const Record *find(std::string_view key) const;
    /// Visits the keys that existed at `revision`, in order, until `visit` returns false.
    template <class Visit>
    void forEach(const KeyRange &range, qint64 revision, Visit visit) const
    {
        for (auto at = m_keys.lower_bound(range.key);
             at != m_keys.end() && range.contains(at->first); ++at) {
            const Record *record = at->second;
            while (record && record->modRevision > revision)
                record = record->previous;
            if (!record || !record->isLive())
                continue;
            if constexpr (std::is_void_v<decltype(visit(*record))>)
                visit(*record);
            else if (!visit(*record))
                return;
        }
    }
    const Log &log() const { return m_log; }
    Log::const_iterator logFrom(qint64 revision) const;

    /// `revision` is the current one, to add to its transaction, or the next.
    const Record &put(qint64 revision, std::string_view key, std::string_view value, qint64 lease);
    const Record &remove(qint64 revision, std::string_view key);
    void compact(qint64 revision);

    void save(ByteWriter &out) const;
    /// False if the data is malformed.
    bool restore(ByteReader &in);
    void clear();

private:
    using Keys = std::map<std::string, Record *, std::less<>>;

    Keys::iterator slot(std::string_view key);
    const Record &append(Keys::iterator key, const Record &fields, std::string_view value);
    void release(Record *record);

    Keys m_keys;
    Log m_log;
    qint64 m_revision = 1;
    qint64 m_compacted = -1;
    qint64 m_liveKeys = 0;
    qint64 m_records = 0;
    qint64 m_bytes = 0;
    quint64 m_sum = 0;
};

} // namespace qd::kv
