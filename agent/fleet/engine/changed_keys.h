// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>

namespace qd::fleet {

/// The keys that were added, removed or given another value, in order. It takes one pass over both
/// maps, and none if one is a copy of the other.
template <class Key, class Value>
QList<Key> changedKeys(const QMap<Key, Value> &before, const QMap<Key, Value> &after)
{
    QList<Key> keys;
    if (before.isSharedWith(after))
        return keys;
    auto old = before.begin();
    for (auto now = after.begin(); old != before.end() || now != after.end();) {
        if (now == after.end() || (old != before.end() && old.key() < now.key())) {
            keys.append((old++).key());
        } else if (old == before.end() || now.key() != old.key()) {
            keys.append((now++).key());
        } else {
            if (*old++ != *now)
                keys.append(now.key());
            ++now;
        }
    }
    return keys;
}

} // namespace qd::fleet
