// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/dns/engine/records.h"

namespace qd::kube::dns {

/// The names that Compose services have on the networks of their files, across namespaces.
class SharedNetworks {
public:
    /// Call it after each change of a Service.
    void update(const State &state, const Key &service);
    /// The Service that has this name on one of the client's networks; the oldest of several.
    /// A confined namespace offers no names, because it could capture any.
    std::optional<Key> find(const State &state, const Key &client, const Name &name) const;

private:
    using Members = std::multimap<std::pair<QString, Name>, Key>; ///< by network and name

    Members m_members;
    std::map<Key, std::vector<Members::iterator>> m_byService;
};

} // namespace qd::kube::dns
