// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/undo_stack.h"

#include <QPointer>
#include <algorithm>

namespace qd::models {

void UndoStack::push(const QString &label, Undo undo)
{
    if (m_steps.size() >= kMaxSteps)
        m_steps.pop_front();
    m_steps.push_back({++m_lastId, label, std::move(undo)});
    Q_EMIT changed();
    Q_EMIT offered(m_lastId, label);
}

void UndoStack::clear()
{
    m_steps.clear();
    ++m_generation;
    Q_EMIT changed();
}

void UndoStack::undo(int id)
{
    if (m_steps.empty())
        return;
    const auto found = std::ranges::find(m_steps, id == 0 ? m_steps.back().id : id, &Step::id);
    if (found == m_steps.end())
        return;
    const Step step = std::move(*found);
    m_steps.erase(found);
    Q_EMIT changed();
    step.undo([self = QPointer(this), step, generation = m_generation](bool finished) {
        if (finished || !self || self->m_generation != generation)
            return;
        self->m_steps.insert(std::ranges::upper_bound(self->m_steps, step.id, {}, &Step::id), step);
        Q_EMIT self->changed();
    });
}

} // namespace qd::models
