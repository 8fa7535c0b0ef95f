// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/cluster/control/interfaces.h"

namespace qd::control {

/// The machine ID of the member with this name, machine ID or unique prefix of the ID.
/// code::notFound lists the members; code::badInput: the word matches several.
Result<QString> findMember(const QList<Member> &members, const QString &word);

/// Resolves the `node` field of a request, and routes the call to that node. Cheap to copy.
class NodeLookup {
public:
    explicit NodeLookup(const FeatureContext &context);
    /// `links` and `membership` must outlive it.
    NodeLookup(NodeLinks &links, const Membership &membership, QString self, QString selfName);

    const QString &self() const { return m_self; }
    const QString &selfName() const { return m_selfName; }
    NodeLinks &links() const { return *m_links; }
    /// All members, sorted by name. Always includes this node; every member has a name.
    QList<Member> members() const;
    QString nameOf(const QString &nodeId) const;
    /// As findMember(). The empty word means this node.
    Result<QString> find(const QString &word) const;
    /// True if `word` means this node. Otherwise the call has been routed to that node with the
    /// caller's role, or has been failed: `if (!nodes.runsHere(call.raw(), call->node)) return;`
    [[nodiscard]] bool runsHere(const rpc::CallPtr &call, const QString &word) const;

private:
    NodeLinks *m_links;
    const Membership *m_membership;
    QString m_self;
    QString m_selfName;
};

} // namespace qd::control
