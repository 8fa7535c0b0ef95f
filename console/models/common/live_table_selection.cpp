// SPDX-License-Identifier: GPL-3.0-or-later
// The part of LiveTable that keeps the selection.
#include "live_table.h"

namespace qd::models {

QStringList LiveTable::selectedKeys() const
{
    QStringList keys;
    for (const Slot slot : m_shownSelection)
        keys.append(keyOf(slot));
    return keys;
}

bool LiveTable::isSelected(int row) const
{
    return row >= 0 && row < count() && m_selection.contains(m_order[size_t(row)]);
}

void LiveTable::select(int firstRow, int lastRow, bool selected)
{
    const int end = qMin(qMax(firstRow, lastRow) + 1, count());
    for (int row = qMax(0, qMin(firstRow, lastRow)); row < end; ++row) {
        if (selected)
            m_selection.insert(m_order[size_t(row)]);
        else
            m_selection.remove(m_order[size_t(row)]);
    }
    if (updateShownSelection())
        Q_EMIT selectionChanged();
}

void LiveTable::clearSelection()
{
    m_selection.clear();
    if (updateShownSelection())
        Q_EMIT selectionChanged();
}

bool LiveTable::updateShownSelection()
{
    Order shown;
    for (const Slot slot : std::as_const(m_selection)) {
        if (m_rowOfSlot[size_t(slot)] >= 0)
            shown.push_back(m_rowOfSlot[size_t(slot)]);
    }
    std::sort(shown.begin(), shown.end());
    for (Slot &row : shown)
        row = m_order[size_t(row)];
    return std::exchange(m_shownSelection, shown) != shown;
}

} // namespace qd::models
