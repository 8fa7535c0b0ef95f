// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <map>

namespace qd::kube::controllers {

/// Completion indexes in the format "1,3-5".
class IndexSet {
public:
    IndexSet(const QString &text, qint64 limit)
    {
        for (const QString &range : text.split(u',', Qt::SkipEmptyParts)) {
            const qint64 last = range.section(u'-', -1).toInt();
            add(range.section(u'-', 0, 0).toInt(), std::min(last, limit - 1));
        }
    }
    void add(qint64 first, qint64 last)
    {
        if (first > last)
            return;
        auto it = m_firstByLast.lower_bound(first - 1);
        for (; it != m_firstByLast.end() && it->second <= last + 1; it = m_firstByLast.erase(it)) {
            first = std::min(first, it->second);
            last = std::max(last, it->first);
        }
        m_firstByLast[last] = first;
    }
    /// The lowest index from `index` on that is not in the set.
    qint64 nextMissing(qint64 index) const
    {
        const auto it = m_firstByLast.lower_bound(index);
        return it != m_firstByLast.end() && it->second <= index ? it->first + 1 : index;
    }
    bool contains(qint64 index) const { return nextMissing(index) != index; }
    IndexSet unitedWith(IndexSet other) const
    {
        for (const auto &[last, first] : m_firstByLast)
            other.add(first, last);
        return other;
    }
    qint64 size() const
    {
        qint64 count = 0;
        for (const auto &[last, first] : m_firstByLast)
            count += last - first + 1;
        return count;
    }
    QString toString() const
    {
        QStringList ranges;
        for (const auto &[last, first] : m_firstByLast) {
            const QString format = last == first + 1 ? "%1,%2" : "%1-%2";
            ranges.append(first == last ? QString::number(first) : format.arg(first).arg(last));
        }
        return ranges.join(u',');
    }

private:
    std::map<qint64, qint64> m_firstByLast;
};

} // namespace qd::kube::controllers
