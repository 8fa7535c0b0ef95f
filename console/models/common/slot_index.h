// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>
#include <algorithm>
#include <utility>
#include <vector>

namespace qd::models {

/// Finds the slots of a table by the hash of their keys, without holding the keys: a hash table
/// with linear probing, at most half full.
class SlotIndex {
public:
    void clear() { *this = {}; }
    /// The slot with this hash for which `hasKey` is true, or -1.
    template <class HasKey>
    qint32 find(size_t hash, HasKey hasKey) const
    {
        if (m_entries.empty())
            return -1;
        for (size_t at = wrapped(hash); m_entries[at].slot >= 0; at = wrapped(at + 1)) {
            if (m_entries[at].hash == quint32(hash) && hasKey(m_entries[at].slot))
                return m_entries[at].slot;
        }
        return -1;
    }
    void insert(size_t hash, qint32 slot)
    {
        if (++m_count * 2 > m_entries.size()) {
            std::vector<Entry> larger(std::max<size_t>(16, m_entries.size() * 2));
            for (const Entry &entry : std::exchange(m_entries, std::move(larger))) {
                if (entry.slot >= 0)
                    place(entry);
            }
        }
        place({quint32(hash), slot});
    }
    /// The slot must be in the index, with this hash.
    void remove(size_t hash, qint32 slot)
    {
        size_t at = wrapped(hash);
        while (m_entries[at].slot != slot)
            at = wrapped(at + 1);
        m_entries[at] = {};
        --m_count;
        // The gap must not hide the entries that follow it.
        for (at = wrapped(at + 1); m_entries[at].slot >= 0; at = wrapped(at + 1))
            place(std::exchange(m_entries[at], {}));
    }

private:
    struct Entry {
        quint32 hash = 0;
        qint32 slot = -1;
    };

    size_t wrapped(size_t position) const { return position & (m_entries.size() - 1); }
    void place(Entry entry)
    {
        size_t at = wrapped(entry.hash);
        while (m_entries[at].slot >= 0)
            at = wrapped(at + 1);
        m_entries[at] = entry;
    }

    std::vector<Entry> m_entries; ///< its size is a power of two
    size_t m_count = 0;
};

} // namespace qd::models
