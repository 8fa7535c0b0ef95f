// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_output.h"

namespace qd::models {
namespace {

constexpr int kOutputFrameMs = 16;

} // namespace

ScriptOutput::ScriptOutput(QObject *parent)
    : QAbstractListModel(parent)
    , m_frame([this] { flush(); }, kOutputFrameMs)
{
}

void ScriptOutput::clear()
{
    beginResetModel();
    m_pending.clear();
    m_lines.clear();
    m_dropped = 0;
    endResetModel();
    Q_EMIT countChanged();
}

void ScriptOutput::append(const QString &line, ScriptRunner::Kind kind)
{
    m_pending.push_back({line, kind});
    if (m_pending.size() > size_t(kCapacity)) {
        m_pending.pop_front();
        ++m_dropped;
    }
    m_frame.schedule();
}

void ScriptOutput::flush()
{
    m_frame.stop();
    if (m_pending.empty())
        return;
    const int over = count() + int(m_pending.size()) - kCapacity;
    if (over > 0) {
        beginRemoveRows({}, 0, over - 1);
        m_lines.erase(m_lines.begin(), m_lines.begin() + over);
        endRemoveRows();
        m_dropped += over;
    }
    beginInsertRows({}, count(), count() + int(m_pending.size()) - 1);
    m_lines.insert(m_lines.end(), m_pending.begin(), m_pending.end());
    m_pending.clear();
    endInsertRows();
    Q_EMIT countChanged();
}

QString ScriptOutput::outputText(int first, int last) const
{
    QStringList out;
    for (int row = qMax(0, first); row <= last && row < count(); ++row)
        out.append(m_lines[size_t(row)].text);
    return out.join(u'\n');
}

int ScriptOutput::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : count();
}

QVariant ScriptOutput::data(const QModelIndex &index, int role) const
{
    if (!index.isValid() || index.row() >= count())
        return {};
    const Line &line = m_lines[size_t(index.row())];
    return role == KindRole ? QVariant(int(line.kind)) : QVariant(line.text);
}

QHash<int, QByteArray> ScriptOutput::roleNames() const
{
    return {{TextRole, "line"}, {KindRole, "kind"}};
}

} // namespace qd::models
