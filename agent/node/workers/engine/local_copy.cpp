// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/engine/local_copy.h"

#include "agent/store/v2/tree.h"

namespace qd::workers {

void LocalCopy::reset(const QList<Change> &keys, quint64 index, qint64 nowMs)
{
    m_keys.clear();
    for (const Change &key : keys)
        m_keys.insert(key.node.key, {key.node, nowMs});
    m_index = index;
    m_isLoaded = true;
    m_firstNumber = endNumber();
    m_history.clear();
    m_historyBytes = 0;
    m_historyFrom = index + 1;
}

void LocalCopy::apply(const QList<Change> &changes, quint64 index, qint64 nowMs)
{
    advance(index);
    for (const Change &change : changes) {
        if (change.isRemoval)
            m_keys.remove(change.node.key);
        else
            m_keys.insert(change.node.key, {change.node, nowMs});
        m_history.push_back(
            {.action = change.isRemoval ? QStringLiteral("delete") : QStringLiteral("set"),
             .node = change.node,
             .etcdIndex = index});
        m_historyBytes += change.node.value.size();
    }
}

void LocalCopy::trim()
{
    while (m_history.size() > kMaxHistory || m_historyBytes > kMaxHistoryBytes) {
        m_historyFrom = std::max(m_historyFrom, m_history.front().etcdIndex + 1);
        m_historyBytes -= m_history.front().node.value.size();
        m_history.pop_front();
        ++m_firstNumber;
    }
}

Result<store::Event> LocalCopy::get(const store::GetRequest &request, qint64 nowMs) const
{
    const QString key = store::cleanPath(request.key);
    store::Event event{.action = QStringLiteral("get"), .etcdIndex = m_index};
    if (const auto found = m_keys.constFind(key); found != m_keys.cend()) {
        event.node = found->at(nowMs);
        return event;
    }
    event.node = {.key = key, .dir = true};
    list(event.node, request.recursive, nowMs);
    if (event.node.children.empty())
        return fail(store::etcdError(100, key, m_index));
    return event;
}

void LocalCopy::list(store::Node &directory, bool recursive, qint64 nowMs) const
{
    const QString prefix = directory.key + u'/';
    for (auto it = m_keys.lowerBound(prefix); it != m_keys.end() && it.key().startsWith(prefix);) {
        const qsizetype slash = it.key().indexOf(u'/', prefix.size());
        if (slash < 0) {
            directory.children.push_back((it++)->at(nowMs));
            continue;
        }
        store::Node child{.key = it.key().left(slash), .dir = true};
        if (recursive)
            list(child, true, nowMs);
        it = m_keys.lowerBound(child.key + QChar(u'/' + 1));
        directory.children.push_back(std::move(child));
    }
}

} // namespace qd::workers
