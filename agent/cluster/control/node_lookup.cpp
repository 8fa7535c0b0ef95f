// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/node_lookup.h"

#include "agent/cluster/control/node_links.h"
#include "shared/protocol/model/node.h"

namespace qd::control {

Result<QString> findMember(const QList<Member> &members, const QString &word)
{
    QStringList names;
    QStringList exact;
    QStringList byPrefix;
    for (const Member &member : members) {
        names.append(shownName(member.name, member.nodeId));
        Node node;
        node.id = member.nodeId;
        node.name = member.name;
        if (member.name == word || member.nodeId == word)
            exact.append(member.nodeId);
        else if (isNamed(node, word))
            byPrefix.append(member.nodeId);
    }
    const QStringList &matches = exact.isEmpty() ? byPrefix : exact;
    if (matches.size() == 1)
        return matches.first();
    if (constexpr qsizetype kMaxNames = 20; names.size() > kMaxNames)
        names = names.first(kMaxNames)
                << QStringLiteral("and %1 more").arg(names.size() - kMaxNames);
    if (matches.isEmpty())
        return fail(
            code::notFound, QStringLiteral("Unknown node \"%1\". Available: %2")
                                .arg(word, names.join(QLatin1String(", "))));
    return fail(
        code::badInput, QStringLiteral("\"%1\" matches several nodes. Use a machine ID: %2")
                            .arg(word, matches.join(QLatin1String(", "))));
}

NodeLookup::NodeLookup(const FeatureContext &context)
    : NodeLookup(context.links, context.membership, context.machineId, context.nodeName)
{
}

NodeLookup::NodeLookup(
    NodeLinks &links, const Membership &membership, QString self, QString selfName)
    : m_links(&links)
    , m_membership(&membership)
    , m_self(std::move(self))
    , m_selfName(std::move(selfName))
{
}

QList<Member> NodeLookup::members() const
{
    QList<Member> members = m_membership->members();
    auto self = std::ranges::find(members, m_self, &Member::nodeId);
    if (self == members.end())
        self = members.insert(members.cend(), Member{.nodeId = m_self});
    self->name = m_selfName;
    for (Member &member : members)
        member.name = shownName(member.name, member.nodeId);
    std::ranges::sort(members, {}, &Member::name);
    return members;
}

QString NodeLookup::nameOf(const QString &nodeId) const
{
    if (nodeId == m_self)
        return shownName(m_selfName, nodeId);
    const QList<Member> all = m_membership->members();
    const auto member = std::ranges::find(all, nodeId, &Member::nodeId);
    return shownName(member == all.end() ? QString() : member->name, nodeId);
}

Result<QString> NodeLookup::find(const QString &word) const
{
    return word.isEmpty() ? m_self : findMember(members(), word);
}

bool NodeLookup::runsHere(const rpc::CallPtr &call, const QString &word) const
{
    const auto node = find(word);
    if (!node)
        call->reply(fail(node.error()));
    else if (*node != m_self)
        m_links->route(call, *node);
    return node && *node == m_self;
}

} // namespace qd::control
