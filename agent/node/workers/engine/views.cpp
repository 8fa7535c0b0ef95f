// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/engine/views.h"

#include <utility>

namespace qd::workers {
namespace {

using Counts = QHash<QString, QMap<QString, int>>;

/// Whether adding `step` (1 or -1) creates or removes the pair.
bool togglesPair(const Counts &counts, const QString &first, const QString &second, int step)
{
    return counts.value(first).value(second) == (step > 0 ? 0 : 1);
}

void countPair(Counts &counts, const QString &first, const QString &second, int step)
{
    QMap<QString, int> &row = counts[first];
    if ((row[second] += step) == 0)
        row.remove(second);
    if (row.isEmpty())
        counts.remove(first);
}

} // namespace

QList<Change> Views::attach(const QString &worker, qint64 nowMs)
{
    hold(worker, topic::kAll, 1);
    hold(worker, topic::machine(worker), 1);
    return takeDeliveries({}, 0, nowMs).value(worker);
}

void Views::detach(const QString &worker)
{
    hold(worker, topic::kAll, -1);
    hold(worker, topic::machine(worker), -1);
    m_before.clear();
}

Views::Deliveries Views::put(const store::Node &node, qint64 nowMs)
{
    Entry entry{{node, nowMs}, audienceOf(node.key, node.value)};
    if (entry.audience.topic.isEmpty())
        replace(node.key, std::nullopt);
    else
        replace(node.key, std::move(entry));
    return takeDeliveries(node.key, node.modifiedIndex, nowMs);
}

Views::Deliveries Views::remove(const QString &key, quint64 index, qint64 nowMs)
{
    QStringList keys{key};
    const QString directory = key.endsWith(u'/') ? key : key + u'/';
    for (const store::Node *node : withPrefix(directory))
        keys.append(node->key);
    for (const QString &each : std::as_const(keys))
        replace(each, std::nullopt);
    return takeDeliveries(key, index, nowMs);
}

const store::Node *Views::find(const QString &key) const
{
    const auto entry = m_entries.find(key);
    return entry == m_entries.end() ? nullptr : &entry->second.seen.node;
}

QList<const store::Node *> Views::withPrefix(const QString &prefix) const
{
    QList<const store::Node *> nodes;
    for (auto key = m_sortedKeys.lower_bound(prefix);
         key != m_sortedKeys.end() && key->startsWith(prefix); ++key)
        nodes.append(find(*key));
    return nodes;
}

bool Views::holds(const QString &worker, const QString &topic) const
{
    return m_holders.value(topic).contains(worker);
}

Views::Form Views::formOf(const QString &worker, const QString &key) const
{
    const auto entry = m_entries.find(key);
    if (entry == m_entries.end())
        return Form::Hidden;
    const Audience &audience = entry->second.audience;
    if (holds(worker, audience.topic))
        return Form::Full;
    return holds(worker, audience.summaryTopic) ? Form::Summary : Form::Hidden;
}

void Views::touch(const QString &worker, const QString &key)
{
    ++m_examined;
    QMap<QString, Form> &before = m_before[worker];
    if (!before.contains(key))
        before.insert(key, formOf(worker, key));
}

void Views::touchHolders(const QString &topic, const QString &key)
{
    const QMap<QString, int> holders = m_holders.value(topic);
    for (auto worker = holders.keyBegin(); worker != holders.keyEnd(); ++worker)
        touch(*worker, key);
}

void Views::hold(const QString &worker, const QString &topic, int step)
{
    if (togglesPair(m_holders, topic, worker, step)) {
        if (const auto keys = m_keys.constFind(topic); keys != m_keys.constEnd()) {
            for (const QString &key : *keys)
                touch(worker, key);
        }
        const QMap<QString, int> granted = m_grants.value(topic);
        for (auto to = granted.keyBegin(); to != granted.keyEnd(); ++to)
            hold(worker, *to, step);
    }
    countPair(m_holders, topic, worker, step);
}

void Views::grant(const QList<Grant> &grants, int step)
{
    for (const Grant &each : grants) {
        if (togglesPair(m_grants, each.from, each.to, step)) {
            const QStringList workers = m_holders.value(each.from).keys();
            for (const QString &worker : workers)
                hold(worker, each.to, step);
        }
        countPair(m_grants, each.from, each.to, step);
    }
}

void Views::replace(const QString &key, std::optional<Entry> next)
{
    const auto known = m_entries.find(key);
    const bool existed = known != m_entries.end();
    const Audience before = existed ? known->second.audience : Audience();
    const Audience after = next ? next->audience : Audience();
    touchHolders(before.topic, key);
    touchHolders(after.topic, key);
    m_hasSummaryChanged = before.summary != after.summary;
    if (m_hasSummaryChanged) {
        touchHolders(before.summaryTopic, key);
        touchHolders(after.summaryTopic, key);
    }
    for (const QString &topic : {before.topic, before.summaryTopic}) {
        const auto keys = m_keys.find(topic);
        if (keys != m_keys.end() && keys->erase(key) > 0 && keys->empty())
            m_keys.erase(keys);
    }
    for (const QString &topic : {after.topic, after.summaryTopic}) {
        if (!topic.isEmpty())
            m_keys[topic].insert(key);
    }
    if (next && existed) {
        known->second = std::move(*next);
    } else if (next) {
        m_entries.emplace(key, std::move(*next));
        m_sortedKeys.insert(key);
    } else if (existed) {
        m_entries.erase(known);
        m_sortedKeys.erase(key);
    }
    grant(after.grants, 1); // first, so that a grant that both have does not lapse
    grant(before.grants, -1);
}

Views::Deliveries Views::takeDeliveries(const QString &cause, quint64 index, qint64 nowMs)
{
    Deliveries deliveries;
    const auto touched = std::exchange(m_before, {});
    for (auto worker = touched.begin(); worker != touched.end(); ++worker) {
        QList<Change> shown;
        QList<Change> caused;
        QList<Change> hidden;
        for (auto key = worker->begin(); key != worker->end(); ++key) {
            const Form form = formOf(worker.key(), key.key());
            const bool isCause = key.key() == cause;
            const bool hasNewValue =
                isCause && (form == Form::Full || (form == Form::Summary && m_hasSummaryChanged));
            if (form == key.value() && !hasNewValue)
                continue;
            Change change{{.key = key.key(), .modifiedIndex = index}, true};
            if (form != Form::Hidden) {
                const Entry &entry = m_entries.at(key.key());
                change = {entry.seen.at(nowMs), false};
                if (form == Form::Summary)
                    change.node.value = entry.audience.summary;
            }
            (isCause ? caused : change.isRemoval ? hidden : shown).append(change);
        }
        if (QList<Change> all = shown + caused + hidden; !all.isEmpty())
            deliveries.insert(worker.key(), all);
    }
    return deliveries;
}

} // namespace qd::workers
