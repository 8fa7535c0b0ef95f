// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/state.h"

namespace qd::kube {
namespace {

using Index = QHash<QString, State::Objects>;

std::vector<ObjectPtr> indexed(const Index &index, const QString &name)
{
    std::vector<ObjectPtr> result;
    if (const auto found = index.constFind(name); found != index.cend()) {
        result.reserve(found->size());
        for (const auto &[key, object] : *found)
            result.push_back(object);
    }
    return result;
}

void unindex(Index &index, const QString &name, const Key &key)
{
    const auto found = index.find(name);
    if (found != index.end() && found->erase(key) > 0 && found->empty())
        index.erase(found);
}

} // namespace

const State::Objects &State::all(Kind kind) const
{
    static const Objects none;
    return size_t(kind) < m_objects.size() ? m_objects[size_t(kind)] : none;
}

ObjectPtr State::find(const Key &key) const
{
    const auto found = all(key.kind).find(key);
    return found == all(key.kind).end() ? nullptr : found->second;
}

std::vector<ObjectPtr> State::inNamespace(Kind kind, const QString &ns) const
{
    std::vector<ObjectPtr> result;
    const Objects &objects = all(kind);
    for (auto at = objects.lower_bound({kind, ns, {}}); at != objects.end() && at->first.ns == ns;
         ++at)
        result.push_back(at->second);
    return result;
}

std::vector<ObjectPtr> State::podsOnNode(const QString &nodeName) const
{
    return indexed(m_podsByNode, nodeName);
}

std::vector<ObjectPtr> State::dependentsOf(const QString &uid) const
{
    return indexed(m_byOwner, uid);
}

ObjectPtr State::put(const ObjectPtr &object)
{
    const Key &key = object->key;
    ObjectPtr previous = remove(key);
    m_objects[size_t(key.kind)].emplace(key, object);
    if (key.kind == Kind::Pod)
        m_podsByNode[object->nodeName].emplace(key, object);
    for (const QString &owner : object->ownerUids)
        m_byOwner[owner].emplace(key, object);
    return previous;
}

ObjectPtr State::remove(const Key &key)
{
    if (size_t(key.kind) >= m_objects.size())
        m_objects.resize(size_t(key.kind) + 1);
    const auto entry = m_objects[size_t(key.kind)].extract(key);
    if (!entry)
        return nullptr;
    const ObjectPtr &previous = entry.mapped();
    if (key.kind == Kind::Pod)
        unindex(m_podsByNode, previous->nodeName, key);
    for (const QString &owner : previous->ownerUids)
        unindex(m_byOwner, owner, key);
    return previous;
}

} // namespace qd::kube
