// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "agent/network/overlay/engine/cluster_ranges.h"

#include <QHash>
#include <map>
#include <vector>

namespace qd::kube {

/// All API objects, with indexes. Pure: it is the input of controllers and the scheduler.
/// Every list is sorted by key.
class State {
public:
    using Objects = std::map<Key, ObjectPtr>;

    /// Null if there is no such object.
    ObjectPtr find(const Key &key) const;
    const Objects &all(Kind kind) const;
    std::vector<ObjectPtr> inNamespace(Kind kind, const QString &ns) const;
    /// An empty name gives the pods that have no node yet.
    std::vector<ObjectPtr> podsOnNode(const QString &nodeName) const;
    /// The objects that have an owner reference to this UID.
    std::vector<ObjectPtr> dependentsOf(const QString &uid) const;

    /// Both return the previous version, if any.
    ObjectPtr put(const ObjectPtr &object);
    ObjectPtr remove(const Key &key);

    /// The range of cluster IPs. It is stored before the first object, and does not change.
    const network::Subnet &serviceRange() const { return m_serviceRange; }
    void setServiceRange(const network::Subnet &range) { m_serviceRange = range; }

private:
    network::Subnet m_serviceRange = network::kDefaultServiceRange;
    std::deque<Objects> m_objects{resources().size()}; ///< by kind
    QHash<QString, Objects> m_podsByNode;
    QHash<QString, Objects> m_byOwner;
};

} // namespace qd::kube
