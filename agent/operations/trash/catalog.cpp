// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/catalog.h"

#include "agent/cluster/control/interfaces.h"

namespace qd::trash {
namespace {

/// The map's keys are those of the store, without `prefix`.
template <class T>
void removeBelow(QMap<QString, T> &map, const QString &prefix, const QString &key)
{
    if (store::isAtOrBelow(prefix, key))
        return map.clear();
    if (!key.startsWith(prefix))
        return;
    const QString rest = key.mid(prefix.size());
    map.remove(rest);
    for (auto it = map.lowerBound(rest + u'/');
         it != map.end() && it.key().startsWith(rest + u'/');)
        it = map.erase(it);
}

} // namespace

Catalog::Catalog(const control::FeatureContext &agent)
    : m_membership(agent.membership)
{
    const store::KeyMirror::Handlers handlers{
        [this](const store::Node &node) {
            m_errors.remove(node.key);
            if (const auto read = node.dir ? Result<void>() : put(node); !read)
                m_errors.insert(node.key, read.error().during(node.key).text());
        },
        [this](const QString &key) { remove(key); }, [this] { Q_EMIT changed(); }};
    for (const QString &root : {kObjectRoot, kRestoreRoot, QString(operations::kNodeRoot)})
        m_mirrors.emplace_back(agent.store, root, handlers).start();
}

Result<void> Catalog::checkReady() const
{
    if (!std::ranges::all_of(m_mirrors, &store::Mirror::isReady))
        return fail(code::noLeader, "This voter has not yet been able to read the trash");
    return {};
}

Contents Catalog::contents() const
{
    Contents current = m_contents;
    const NodeNames nodes = nodeNames();
    current.items.removeIf([&nodes](const QMap<QString, NodeItem>::iterator &each) {
        return !nodes.contains(each->machineId);
    });
    return current;
}

NodeNames Catalog::nodeNames() const
{
    NodeNames names;
    if (!m_contents.items.isEmpty() || !m_contents.restores.isEmpty()) {
        for (const control::Member &member : m_membership.members())
            names.insert(member.nodeId, member.name);
    }
    return names;
}

Result<void> Catalog::put(const store::Node &node)
{
    const QString directory = node.key.section(u'/', 0, -2);
    const QString name = node.key.section(u'/', -1);
    if (directory == kObjectRoot) {
        QD_TRY_ASSIGN(record, decodeDeleted(node.value));
        m_contents.objects.insert(name, *record);
    } else if (directory == kRestoreRoot) {
        QD_TRY_ASSIGN(restore, kFormat.decode<Restore>(node.value));
        m_contents.restores.insert(name, {*restore, node.modifiedIndex});
    } else if (const QString id = directory.section(u'/', -2, -2); directory == itemDirectory(id)) {
        QD_TRY_ASSIGN(item, decodeItem(node.value));
        m_contents.items.insert(node.key, {id, *item});
    }
    return {};
}

void Catalog::remove(const QString &key)
{
    removeBelow(m_contents.objects, kObjectRoot + u'/', key);
    removeBelow(m_contents.restores, kRestoreRoot + u'/', key);
    removeBelow(m_contents.items, {}, key);
    removeBelow(m_errors, {}, key);
}

} // namespace qd::trash
