// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/enrollment.h"

#include "agent/cluster/control/admission.h"
#include "agent/cluster/control/peers.h"
#include "agent/network/mesh/setup.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/store/client/operations.h"
#include "shared/async/run_all.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/net/security/join_token.h"

namespace qd::mesh {
namespace {

const QString kLastMeshAddressKey = QStringLiteral("/_qd/mesh/last-address");

Task<QList<Member>> readMembers(store::StoreClient *store)
{
    const QString root = api::kMeshMembersKey;
    const auto listed = co_await store::quorumList(*store, root);
    QList<Member> members;
    if (isKeyNotFound(listed))
        co_return members;
    QD_CO_TRY(listed);
    for (const store::Node &record : listed->node.children) {
        QD_CO_TRY_ASSIGN(member, parseMember(record.value));
        members << *member;
    }
    co_return members;
}

/// Two voters may do this at once.
Task<QString> allocateAddress(store::StoreClient *store, Subnet range, QList<Member> members)
{
    QString address;
    const store::KeyEdit advance = [&](const Result<QByteArray> &stored) {
        const auto last = network::parseIpv4(QString::fromLatin1(stored.value_or(QByteArray())));
        address =
            network::formatIpv4(nextAddress(range, last.value_or(range.address + 1), members));
        return address.toLatin1();
    };
    auto editing = store::editKey(*store, kLastMeshAddressKey, advance);
    QD_CO_TRY(co_await editing);
    co_return address;
}

/// Keeps the address of an earlier record. Returns all members.
Task<QList<Member>> recordMember(store::StoreClient *store, Subnet range, Member member, int ttl)
{
    QD_CO_TRY(checkOffer(member));
    QD_CO_TRY_ASSIGN(all, co_await readMembers(store));
    QList<Member> others;
    member.address.clear();
    for (const Member &each : *all) {
        if (each.machineId != member.machineId)
            others << each;
        else if (range.contains(addressOf(each)))
            member.address = each.address;
    }
    if (others.size() >= kMaxMembers)
        co_return fail(code::limit, QString("A mesh has at most %1 nodes").arg(kMaxMembers));
    QD_CO_TRY(require(
        std::ranges::count(others, member.publicKey, &Member::publicKey) == 0,
        "Another node has the same WireGuard key. Reset a machine after copying it"));
    if (member.address.isEmpty() ||
        std::ranges::count(others, member.address, &Member::address) > 0) {
        QD_CO_TRY_ASSIGN(address, co_await allocateAddress(store, range, others));
        member.address = *address;
    }
    const auto request =
        store::putRequest(memberKey(member.machineId), kMemberFormat.encode(member), ttl);
    QD_CO_TRY(co_await store::write(*store, request));
    co_return others << member;
}

/// An interrupted attempt has decided the range.
Result<Subnet> rangeToEnable(const control::FeatureContext &context, const QString &text)
{
    if (const auto state = loadState(context.workloads.stateDirectory)) {
        const Subnet range = networkOf(addressOf(state->self));
        QD_TRY(require(
            text.isEmpty() || text == range.text(), "The mesh has the range " + range.text()));
        return range;
    }
    const auto valueOf = [&context](const QString &key) {
        const auto stored = context.store.getLocal({.key = key});
        return stored ? stored->node.value : QByteArray();
    };
    const QString services = QString::fromLatin1(valueOf(network::kServiceRangeKey));
    QList<Subnet> reserved{network::parseSubnet(services).value_or(network::kDefaultServiceRange)};
    if (const auto pods = network::parseNetworkConfig(valueOf("/coreos.com/network/config"))) {
        // Only their leases identify a node whose address changes.
        QD_TRY(require(
            network::isSwitchable(pods->backend) && !pods->isSwitching,
            "The mesh needs a pod network with the back end vxlan or wireguard"));
        reserved << pods->network;
    }
    return chooseFreeNetwork(text, reserved);
}

template <class Request, class Reply>
Task<Reply> askNode(
    control::NodeLookup nodes, control::Member node, api::Method<Request, Reply> method,
    Request request)
{
    auto calling = control::callPeer(nodes, node.nodeId, method, request, control::kPeerDeadlineMs);
    const auto reply = co_await calling;
    co_return reply ? reply : fail(reply.error().during(node.name));
}

/// Changes nothing unless every node can use the mesh.
Task<QList<Member>> recordAllNodes(control::FeatureContext context, Subnet range)
{
    const control::NodeLookup nodes(context);
    const QList<control::Member> all = nodes.members();
    if (all.size() > kMaxMembers)
        co_return fail(code::limit, QString("A mesh has at most %1 nodes").arg(kMaxMembers));
    const api::MeshEnable request{range.text()};
    QList<Member> offers;
    for (const control::Member &node : all) {
        QD_CO_TRY_ASSIGN(offer, co_await askNode(nodes, node, api::kNodeMeshOffer, request));
        offers << *offer;
        offers.last().machineId = node.nodeId;
    }
    for (const Member &offer : std::as_const(offers)) {
        if (offer.address.isEmpty())
            QD_CO_TRY(co_await recordMember(&context.store, range, offer, 0));
    }
    auto members = co_await readMembers(&context.store);
    QD_CO_TRY(members);
    members->removeIf([&offers](const Member &each) {
        return std::ranges::count(offers, each.machineId, &Member::machineId) == 0;
    });
    co_return members;
}

} // namespace

Task<api::MeshTicket> enroll(control::FeatureContext context, Subnet range, Member offer)
{
    QD_CO_TRY(checkOffer(offer));
    const QList<control::Member> nodes = context.membership.members();
    auto members = co_await readMembers(&context.store);
    QD_CO_TRY(members);
    const auto recorded = std::ranges::find(*members, offer.machineId, &Member::machineId);
    const bool isNode = std::ranges::count(nodes, offer.machineId, &control::Member::nodeId) > 0;
    if (isNode && recorded != members->end()) { // a token must not replace a node's key
        QD_CO_TRY(require(
            recorded->publicKey == offer.publicKey,
            "The node " + recorded->name + " has the same machine ID. Remove it first"));
    } else {
        offer.formerAddress.clear();
        members = co_await recordMember(&context.store, range, offer, kEnrollmentSeconds);
        QD_CO_TRY(members);
    }
    api::MeshTicket ticket{*members};
    for (const control::Member &node : nodes) {
        if (node.worker || node.learner)
            continue;
        QD_CO_TRY(require(
            range.contains(network::parseIpv4(node.address).value_or(0)),
            node.name + " is not on the mesh yet. Run qdctl mesh enable"));
        // This voter is known to be running, so it comes first.
        const qsizetype place = node.nodeId == context.machineId ? 0 : ticket.voters.size();
        ticket.voters.insert(place, formatHostPort(node.address, node.controlPort));
    }
    co_return ticket;
}

Task<> checkJoinToken(control::FeatureContext context, QString secret, QString caId)
{
    const QString name = security::JoinToken::secretName(QByteArray::fromHex(secret.toLatin1()));
    const QStringList directories{control::kTokens, control::kWorkerTokens};
    for (const QString &directory : directories) {
        const QString key = directory + u'/' + name;
        const auto stored = co_await store::quorumGet(context.store, key);
        if (isKeyNotFound(stored))
            continue;
        QD_CO_TRY(stored);
        const auto token = QJsonDocument::fromJson(stored->node.value);
        if (token[u"ca"] == caId &&
            (directory == control::kWorkerTokens || token[u"kind"].toString() == u"node"))
            co_return {};
    }
    co_return fail(
        code::denied,
        "Unknown token: it has been used, has expired, or is not for a node. Create a new token.");
}

Task<api::MeshProgress> enableStep(control::FeatureContext context, QString network)
{
    const control::NodeLookup nodes(context);
    QD_CO_TRY_ASSIGN(range, rangeToEnable(context, network));
    QList<control::Member> left = nodes.members();
    left.removeIf([&range](const control::Member &node) {
        return range->contains(network::parseIpv4(node.address).value_or(0));
    });
    if (left.isEmpty())
        co_return api::MeshProgress();

    QD_CO_TRY_ASSIGN(members, co_await recordAllNodes(context, *range));
    std::vector<Task<>> starting;
    for (const control::Member &node : nodes.members())
        starting.push_back(askNode(nodes, node, api::kNodeMeshStart, api::MeshTicket{*members}));
    QD_CO_TRY(co_await runAllOrFail(std::move(starting)));

    const control::Member next = left.first();
    auto moving = askNode(nodes, next, api::kNodeMeshMove, api::NoParameters());
    QD_CO_TRY(co_await moving);
    co_return api::MeshProgress{"Moving " + next.name + " onto the mesh"};
}

} // namespace qd::mesh
