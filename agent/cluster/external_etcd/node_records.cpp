// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/node_records.h"

#include "agent/cluster/membership/member_rules.h"
#include "agent/store/client/operations.h"
#include "agent/store/encryption/engine/record.h"
#include "shared/async/async.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"

#include <QRandomGenerator>

namespace qd::externalstore {
namespace {

using node::MemberInfo;

const QString kNodesKey = QStringLiteral("/_qd/nodes");
constexpr int kNodeListVersion = 1;
constexpr int kTransferMs = 7'000;

Result<NodeList> decodeNodeList(const QByteArray &value)
{
    const QJsonObject json = QJsonDocument::fromJson(value).object();
    if (json[u"version"].toInt() != kNodeListVersion)
        return fail(code::corrupt, kNodesKey + QStringLiteral(" has an unknown format"));
    NodeList list;
    for (const QJsonValueConstRef each : json[u"members"].toArray()) {
        auto member = node::memberFromMap(QCborMap::fromJsonObject(each.toObject()));
        if (!member)
            return fail(member.error().during(kNodesKey));
        member->learner = each.toObject().value(u"joining").toBool();
        list.members.append(*member);
    }
    for (const QJsonValueConstRef id : json[u"removed"].toArray())
        list.removed.append(node::idFromText(id.toString()));
    return list;
}

void putMember(NodeList &list, const MemberInfo &member)
{
    list.members.removeIf([&member](const MemberInfo &each) { return each.id == member.id; });
    list.members.append(member);
    std::ranges::sort(list.members, {}, &MemberInfo::id);
}

} // namespace

store::WriteRequest NodeList::creation() const
{
    QJsonArray memberArray;
    for (const MemberInfo &member : members) {
        QJsonObject json = node::toMap(member).toJsonObject();
        json.insert(u"joining", member.learner);
        memberArray.append(json);
    }
    QJsonArray removedArray;
    for (const quint64 id : removed)
        removedArray.append(node::idText(id));
    const QJsonObject json{
        {"version", kNodeListVersion}, {"members", memberArray}, {"removed", removedArray}};
    return {.key = kNodesKey, .value = compactJson(json)};
}

NodeRecords::NodeRecords(
    const node::NodeIdentity &identity, ExternalStore &store, node::ExternalEtcdOptions options)
    : m_self(identity.self)
    , m_store(store)
    , m_options(std::move(options))
{
    m_list.members = identity.peers;
    putMember(m_list, m_self);
    connect(&m_store, &ExternalStore::changed, this, &NodeRecords::review);
}

const NodeList &NodeRecords::list() const
{
    const quint64 index = m_store.state().keyspace().index();
    if (!m_store.isLoaded() || std::exchange(m_storeIndex, index) == index)
        return m_list;
    const auto stored = m_store.getLocal({.key = kNodesKey});
    if (!stored || stored->node.value == m_value)
        return m_list;
    m_value = stored->node.value;
    if (const auto decoded = decodeNodeList(m_value))
        m_list = *decoded;
    else
        qCWarning(lcNode).noquote() << decoded.error().text();
    return m_list;
}

void NodeRecords::review()
{
    const NodeList now = list();
    if (std::exchange(m_reviewedValue, m_value) != m_value) {
        Q_EMIT changed();
        if (now.removed.contains(m_self.id))
            Q_EMIT removed();
    }
    if (now.removed.contains(m_self.id) || now.members.contains(m_self) || m_announcing.isRunning())
        return;
    const Edit announce = [this](NodeList &list) -> Result<void> {
        if (!list.removed.contains(m_self.id))
            putMember(list, m_self);
        return {};
    };
    m_announcing = update(announce).spawn(&m_tasks, [](const Result<void> &) {});
}

QList<control::Member> NodeRecords::members() const
{
    QList<control::Member> out;
    for (const MemberInfo &member : list().members)
        out.append(
            {member.machineId, member.name, member.address, member.controlPort,
             node::idText(member.id), member.learner});
    return out;
}

Result<MemberInfo> NodeRecords::find(const QString &nodeId) const
{
    for (const MemberInfo &member : list().members) {
        if (member.machineId == nodeId)
            return member;
    }
    return fail(code::notFound, QStringLiteral("Unknown node %1.").arg(nodeId));
}

/// Another node than the leader whose presence has not expired.
Result<MemberInfo> NodeRecords::successor() const
{
    for (const MemberInfo &member : list().members) {
        const QString presence =
            QStringLiteral("/_coreos.com/fleet/machines/%1/object").arg(member.machineId);
        if (member.id != m_store.leader() && m_store.getLocal({.key = presence}))
            return member;
    }
    return fail(code::nodeUnreachable, QStringLiteral("there is no other node"));
}

Task<> NodeRecords::update(Edit edit)
{
    const auto editList =
        [edit = std::move(edit)](const Result<QByteArray> &stored) -> Result<QByteArray> {
        auto nodes = stored.and_then(decodeNodeList);
        QD_TRY(nodes);
        QD_TRY(edit(*nodes));
        return nodes->creation().value;
    };
    return store::editKey(m_store, kNodesKey, editList);
}

void NodeRecords::admit(
    const control::NewMember &who, std::function<void(Result<control::Admitted>)> done)
{
    const auto member = std::make_shared<MemberInfo>(MemberInfo{
        QRandomGenerator::system()->generate64() | 1, who.nodeId, who.name, who.address,
        who.etcdAddress, who.peerPort, who.etcdPort, who.controlPort});
    member->learner = true;
    const Edit add = [member](NodeList &list) -> Result<void> {
        QD_TRY_ASSIGN(entry, node::admitted(list.members, *member));
        *member = *entry;
        putMember(list, *member);
        if (list.members.size() > kMaxNodes)
            return fail(
                code::limit,
                QStringLiteral("At most %1 nodes can use etcd directly. Join it as a worker.")
                    .arg(kMaxNodes));
        return {};
    };
    update(add).spawn(&m_tasks, [this, member, done = std::move(done)](const Result<void> &added) {
        if (!added)
            return done(fail(added.error()));
        control::Admitted admitted{node::idText(member->id), {}, m_options};
        for (const MemberInfo &each : list().members)
            admitted.members.append(node::toMap(each));
        done(admitted);
    });
}

Task<> NodeRecords::removeMember(quint64 id)
{
    return update([id](NodeList &list) -> Result<void> {
        if (list.members.removeIf([id](const MemberInfo &each) { return each.id == id; }) > 0)
            list.removed.append(id);
        if (std::ranges::all_of(list.members, &MemberInfo::learner))
            return fail(code::badInput, QStringLiteral("The last node cannot be removed."));
        return {};
    });
}

void NodeRecords::remove(const QString &nodeId, std::function<void(Result<void>)> done)
{
    const auto member = find(nodeId);
    if (!member)
        return done(fail(member.error()));
    removeMember(member->id).spawn(&m_tasks, std::move(done));
}

void NodeRecords::promote(const QString &, std::function<void(Result<void>)> done)
{
    done(fail(
        code::unsupported,
        QStringLiteral("This cluster uses an external etcd, so its nodes have no vote. Manage "
                       "etcd's members with etcdctl.")));
}

void NodeRecords::transferLeadership(
    const QString &nodeId, std::function<void(Result<QString>)> done)
{
    transfer(nodeId).spawn(&m_tasks, std::move(done));
}

Task<QString> NodeRecords::transfer(QString nodeId)
{
    QD_CO_TRY_ASSIGN(member, nodeId.isEmpty() ? successor() : find(nodeId));
    m_store.transferLeadership(member->id);
    const std::function<bool()> leads = [this, id = member->id] { return m_store.leader() == id; };
    auto wait = waitUntil(&m_store, &ExternalStore::changed, leads, QDeadlineTimer(kTransferMs));
    const auto transferred = co_await wait;
    if (!transferred)
        co_return fail(code::deadline, QStringLiteral("the leadership transfer timed out"));
    co_return member->machineId;
}

} // namespace qd::externalstore
