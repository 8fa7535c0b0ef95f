// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/membership.h"

#include "agent/cluster/membership/member_rules.h"
#include "agent/store/encryption/engine/record.h"
#include "agent/store/raft/membership.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/membership.h"

#include <QCborArray>

namespace qd::node {

namespace {

constexpr int kLookMs = 200;
constexpr int kAgainMs = 100;
constexpr qint64 kAdmitMs = 20'000;
constexpr qint64 kHearMs = 1'000;
/// A learner so near the end of the log has caught up: the rest goes with the next append.
constexpr raft::Index kNear = 100;
/// So near that it may vote when somebody asks for it: seconds of writes.
constexpr raft::Index kWithinReach = 10'000;

const QString kAdmit = api::kMemberAdmit.name;
const QString kUpdate = api::kMemberUpdate.name;
const QString kRemove = api::kMemberRemove.name;
const QString kTransfer = api::kMemberTransfer.name;
const QString kPromote = api::kMemberPromote.name;
const QString kReserve = api::kMemberReserve.name;
const QString kMove = api::kMemberMove.name;
const QString kRaftId = QStringLiteral("raftId");
const QString kPeerUrls = QStringLiteral("peerUrls");
const QString kStoreFormat = QStringLiteral("storeFormat");
const QString kAnnounced = QStringLiteral("announced");

/// Whether the change may go through a moment later: no leader, or another change is under way.
/// What may have happened already may be asked for again: the answer is the same.
bool isPassing(const Error &error)
{
    return error.code == code::noLeader || error.code == code::conflict ||
           error.code == code::unreachable || error.code == code::unknownOutcome ||
           error.code == code::deadline;
}

} // namespace

std::optional<raft::NodeId> learnerToPromote(const raft::Status &status)
{
    if (status.role != raft::Role::Leader)
        return std::nullopt;
    for (const raft::PeerStatus &peer : status.peers) {
        const raft::Progress &progress = peer.progress;
        if (peer.learner && progress.state == raft::Progress::State::Replicate &&
            progress.match > 0 && progress.match + kNear >= status.lastIndex)
            return peer.id;
    }
    return std::nullopt;
}

Result<void> mayVote(const raft::Status &status, raft::NodeId id)
{
    const auto peer =
        std::find_if(status.peers.begin(), status.peers.end(), [id](const raft::PeerStatus &each) {
            return each.id == id;
        });
    if (id == status.id || (peer != status.peers.end() && !peer->learner))
        return fail(code::badInput, QStringLiteral("It is already a voter."));
    if (peer == status.peers.end())
        return fail(code::notFound, QStringLiteral("It is not a member."));
    const raft::Progress &progress = peer->progress;
    if (progress.state == raft::Progress::State::Snapshot)
        return fail(
            kBehind, QStringLiteral("It is receiving a snapshot and will be promoted automatically "
                                    "when it has caught up."));
    if (progress.state != raft::Progress::State::Replicate || progress.match == 0)
        return fail(
            kBehind,
            QStringLiteral(
                "It is not responding; promoting it would reduce the cluster's fault tolerance."));
    if (progress.match + kWithinReach < status.lastIndex)
        return fail(
            kBehind, QStringLiteral("It is %L1 entries behind and will be promoted automatically "
                                    "when it has caught up.")
                         .arg(status.lastIndex - progress.match));
    return {};
}

ClusterMembership::ClusterMembership(
    const NodeIdentity &identity, store::Replica &replica, Random &random)
    : m_identity(identity)
    , m_replica(replica)
    , m_random(random)
{
    m_timer.setInterval(kLookMs);
    connect(&m_timer, &QTimer::timeout, this, &ClusterMembership::look);
}

void ClusterMembership::start()
{
    m_timer.start();
}

QList<MemberInfo> ClusterMembership::known() const
{
    const QList<MemberInfo> members = membersOf(m_replica.membership());
    return members.isEmpty() ? m_identity.peers : members;
}

void ClusterMembership::setFoundAddress(const QString &machineId, const QString &address)
{
    const auto member = memberOfMachine(machineId);
    if (!member || addressOf(*member) == address)
        return;
    qCInfo(lcNode).noquote() << "found" << member->name << "at" << address;
    m_found.insert(machineId, {member->address, address});
}

void ClusterMembership::pruneFoundAddresses(bool all)
{
    for (const QString &machineId : m_found.keys()) {
        const auto member = memberOfMachine(machineId);
        if (all || !member || member->address != m_found[machineId].logged)
            m_found.remove(machineId);
    }
}

QString ClusterMembership::addressOf(const MemberInfo &member) const
{
    return m_found.value(member.machineId, {{}, member.address}).found;
}

QList<control::Member> ClusterMembership::members() const
{
    QList<control::Member> out;
    const QList<MemberInfo> all = known();
    for (const MemberInfo &member : all) {
        if (!member.machineId.isEmpty())
            out.append(
                {member.machineId, member.name, addressOf(member), member.controlPort,
                 idText(member.id), member.learner});
    }
    return out;
}

QList<control::Member> ClusterMembership::expectedMembers() const
{
    QList<control::Member> out = members();
    for (const MemberInfo &member : known()) {
        const QString id = idText(member.id);
        if (member.machineId.isEmpty())
            out.append({id, member.name, member.address, member.controlPort, id, member.learner});
    }
    return out;
}

std::optional<MemberInfo> ClusterMembership::memberOfMachine(const QString &machineId) const
{
    const QList<MemberInfo> all = known();
    const auto found = std::find_if(all.begin(), all.end(), [&](const MemberInfo &member) {
        return member.machineId == machineId;
    });
    return found == all.end() ? std::nullopt : std::optional(*found);
}

raft::NodeId ClusterMembership::memberOf(const QString &machineId) const
{
    const auto member = memberOfMachine(machineId);
    return member ? member->id : raft::kNobody;
}

QString ClusterMembership::machineOf(raft::NodeId id) const
{
    const QList<MemberInfo> all = known();
    for (const MemberInfo &member : all) {
        if (member.id == id)
            return member.machineId;
    }
    return {};
}

void ClusterMembership::again(std::function<void()> what)
{
    QTimer::singleShot(kAgainMs, this, std::move(what));
}

void ClusterMembership::addMethods(rpc::Methods &methods)
{
    // The request and the reply pass through unchanged, because this member may not be the leader.
    const auto forward = [this](const auto &typed) {
        const rpc::CallPtr &call = typed.raw();
        askLeader(
            call->method(), call->params(), m_clock.monotonicMs() + kAdmitMs,
            [call](const Result<QCborMap> &answer) { call->reply(answer); });
    };
    rpc::serve(methods, api::kMemberAdmit, forward);
    rpc::serve(methods, api::kMemberUpdate, forward);
    rpc::serve(methods, api::kMemberRemove, forward);
    rpc::serve(methods, api::kMemberTransfer, forward);
    rpc::serve(methods, api::kMemberPromote, forward);
    rpc::serve(methods, api::kMemberReserve, forward);
    rpc::serve(methods, api::kMemberMove, forward);
}

void ClusterMembership::admit(
    const control::NewMember &who, std::function<void(Result<control::Admitted>)> done)
{
    MemberInfo member;
    member.id = freshId();
    member.machineId = who.nodeId;
    member.name = who.name;
    member.address = who.address;
    member.etcdAddress = who.etcdAddress;
    member.peerPort = who.peerPort;
    member.etcdPort = who.etcdPort;
    member.controlPort = who.controlPort;
    member.peerUrls = endpointsFromArray(QCborArray::fromStringList(who.peerUrls));
    const Settled settled = [done = std::move(done)](const Result<QCborMap> &answer) {
        if (!answer)
            return done(fail(answer.error()));
        done(control::Admitted{
            answer->value(QLatin1String("raftId")).toString(),
            answer->value(QLatin1String("members")).toArray()});
    };
    QCborMap params = toMap(member);
    params.insert(kStoreFormat, encryption::kEncryptedFormat);
    askLeader(kAdmit, params, m_clock.monotonicMs() + kAdmitMs, settled);
}

raft::NodeId ClusterMembership::freshId()
{
    raft::NodeId id = raft::kNobody;
    while (id == raft::kNobody)
        id = m_random.next();
    return id;
}

void ClusterMembership::reserve(
    const QList<Endpoint> &peerUrls, std::function<void(Result<MemberInfo>)> done)
{
    const raft::NodeId id = freshId();
    const QCborMap params{{kRaftId, idText(id)}, {kPeerUrls, toArray(peerUrls)}};
    const Settled told = [id, peerUrls, done = std::move(done)](const Result<QCborMap> &answer) {
        done(answer ? Result<MemberInfo>(reservation(id, peerUrls)) : fail(answer.error()));
    };
    askLeader(kReserve, params, m_clock.monotonicMs() + kAdmitMs, whenKnownHere(told));
}

void ClusterMembership::move(
    raft::NodeId id, const QList<Endpoint> &peerUrls, std::function<void(Result<void>)> done)
{
    const QCborMap params{{kRaftId, idText(id)}, {kPeerUrls, toArray(peerUrls)}};
    const Settled told = [done = std::move(done)](const Result<QCborMap> &answer) {
        done(answer ? Result<void>() : fail(answer.error()));
    };
    askLeader(kMove, params, m_clock.monotonicMs() + kAdmitMs, whenKnownHere(told));
}

/// The leader's answer comes by another way than its log does. Who has asked this member for a
/// change may look at the members at once, as etcdctl does, and is to find it.
ClusterMembership::Settled ClusterMembership::whenKnownHere(const Settled &done)
{
    return [this, done](const Result<QCborMap> &answer) {
        if (!answer || m_replica.isLeader())
            return done(answer);
        store::GetRequest any;
        any.key = QStringLiteral("/_qd/members");
        m_replica.read(
            any, kHearMs, [done, answer](const Result<store::Event> &) { done(answer); });
    };
}

/// Here when this member leads; else the leader is called, and called again until the time is up.
void ClusterMembership::askLeader(
    const QString &method, const QCborMap &params, qint64 untilMs, const Settled &done)
{
    if (m_replica.isLeader())
        return settleHere(method, params, untilMs, done);
    const Settled retry = [this, method, params, untilMs, done](const Result<QCborMap> &answer) {
        if (answer || !isPassing(answer.error()) || m_clock.monotonicMs() > untilMs)
            return done(answer);
        again([this, method, params, untilMs, done] { askLeader(method, params, untilMs, done); });
    };
    const QString machine = machineOf(m_replica.leader());
    if (machine.isEmpty() || !m_callNode)
        return retry(fail(code::noLeader, QStringLiteral("the cluster currently has no leader")));
    m_callNode(machine, method, params, retry);
}

void ClusterMembership::settleHere(
    const QString &method, const QCborMap &params, qint64 untilMs, const Settled &done)
{
    const raft::NodeId id = idFromText(params.value(kRaftId).toString());
    if (method == kRemove)
        return removeHere(id, untilMs, done);
    if (method == kTransfer)
        return transferHere(id, done);
    if (method == kPromote)
        return promoteHere(id, done);
    const QList<Endpoint> peerUrls = endpointsFromArray(params.value(kPeerUrls).toArray());
    auto entry = memberFromMap(params);
    if (method == kReserve)
        entry = reserved(known(), id, peerUrls);
    else if (method == kMove)
        entry = movedTo(known(), id, peerUrls);
    else if (method == kAdmit && entry)
        entry = params.value(kAnnounced).toBool() ? admittedWhenAdded(known(), *entry)
                                                  : admitted(known(), *entry);
    if (entry && entry->machineId.isEmpty() && (method == kAdmit || method == kUpdate))
        entry = fail(code::badInput, QStringLiteral("a member needs a machineId"));
    if (!entry)
        return done(fail(entry.error()));
    writeEntry(method, params, *entry, untilMs, done);
}

void ClusterMembership::remove(const QString &nodeId, std::function<void(Result<void>)> done)
{
    const auto member = memberOfMachine(nodeId);
    if (!member)
        return done(fail(code::notFound, QStringLiteral("Unknown node %1.").arg(nodeId)));
    remove(member->id, [done = std::move(done), name = member->name](const Result<void> &removed) {
        if (removed)
            return done({});
        done(fail(removed.error().code == raft::kQuorumLost
                          ? Error{
                                raft::kQuorumLost,
                                QStringLiteral("%1 cannot be removed: %2.")
                                    .arg(name, removed.error().message),
                                {}, {}}
                          : removed.error()));
    });
}

void ClusterMembership::remove(raft::NodeId id, std::function<void(Result<void>)> done)
{
    const QCborMap params{{kRaftId, idText(id)}};
    const Settled told = [done = std::move(done)](const Result<QCborMap> &answer) {
        done(answer ? Result<void>() : fail(answer.error()));
    };
    // One that removes itself hears no more of the others.
    askLeader(
        kRemove, params, m_clock.monotonicMs() + kAdmitMs,
        id == m_identity.self.id ? told : whenKnownHere(told));
}

/// One that is gone already may be asked for again: the first answer was lost.
void ClusterMembership::removeHere(raft::NodeId id, qint64 untilMs, const Settled &done)
{
    const raft::Membership &now = m_replica.membership();
    if (!raft::isJoint(now) && raft::wasRemoved(now, id))
        return done(QCborMap());
    m_replica.change(
        {{raft::MembershipChange::Kind::Remove, id, {}}},
        [this, id, untilMs, done](const Result<void> &changed) {
            if (changed)
                qCInfo(lcNode).noquote() << "member" << idText(id) << "was removed";
            if (!changed && isPassing(changed.error()) && m_clock.monotonicMs() < untilMs)
                return again([this, id, untilMs, done] {
                    askLeader(kRemove, {{kRaftId, idText(id)}}, untilMs, done);
                });
            done(changed ? Result<QCborMap>(QCborMap()) : fail(changed.error()));
        });
}

void ClusterMembership::transferLeadership(
    const QString &nodeId, std::function<void(Result<QString>)> done)
{
    const auto member = memberOfMachine(nodeId);
    if (!nodeId.isEmpty() && !member)
        return done(fail(code::notFound, QStringLiteral("Unknown node %1.").arg(nodeId)));
    const QCborMap params{{kRaftId, idText(member ? member->id : raft::kNobody)}};
    askLeader(
        kTransfer, params, m_clock.monotonicMs() + kAdmitMs,
        [this, done = std::move(done)](const Result<QCborMap> &answer) {
            if (!answer)
                return done(fail(answer.error()));
            done(machineOf(idFromText(answer->value(kRaftId).toString())));
        });
}

void ClusterMembership::transferHere(raft::NodeId to, const Settled &done)
{
    m_replica.transferLeadership(to, [done](const Result<raft::NodeId> &next) {
        done(next ? Result<QCborMap>(QCborMap{{kRaftId, idText(*next)}}) : fail(next.error()));
    });
}

void ClusterMembership::promote(const QString &nodeId, std::function<void(Result<void>)> done)
{
    const auto member = memberOfMachine(nodeId);
    if (!member)
        return done(fail(code::notFound, QStringLiteral("Unknown node %1.").arg(nodeId)));
    const QCborMap params{{kRaftId, idText(member->id)}};
    askLeader(
        kPromote, params, m_clock.monotonicMs() + kAdmitMs,
        [done = std::move(done)](const Result<QCborMap> &answer) {
            done(answer ? Result<void>() : fail(answer.error()));
        });
}

void ClusterMembership::promoteHere(raft::NodeId id, const Settled &done)
{
    if (const auto may = mayVote(m_replica.status().raft, id); !may)
        return done(fail(may.error()));
    vote(id, [done](const Result<void> &changed) {
        done(changed ? Result<QCborMap>(QCborMap()) : fail(changed.error()));
    });
}

void ClusterMembership::vote(raft::NodeId id, std::function<void(Result<void>)> done)
{
    m_replica.change(
        {{raft::MembershipChange::Kind::Promote, id, {}}},
        [id, done = std::move(done)](const Result<void> &changed) {
            if (changed)
                qCInfo(lcNode).noquote() << "member" << idText(id) << "was promoted to voter";
            done(changed);
        });
}

void ClusterMembership::writeEntry(
    const QString &method, const QCborMap &params, const MemberInfo &who, qint64 untilMs,
    const Settled &done)
{
    const bool comes = (method == kAdmit || method == kReserve) && !hasId(known(), who.id);
    raft::MembershipChange change;
    change.kind = comes ? raft::MembershipChange::Kind::AddLearner
                        : raft::MembershipChange::Kind::UpdateContext;
    change.id = who.id;
    change.context = contextOf(who);
    const auto written = [this, method, params, id = who.id, untilMs,
                          done](const Result<void> &changed) {
        if (changed)
            return answerMembers(id, done);
        if (!isPassing(changed.error()) || m_clock.monotonicMs() > untilMs)
            return done(fail(changed.error()));
        again([this, method, params, untilMs, done] { askLeader(method, params, untilMs, done); });
    };
    m_replica.change({change}, written);
}

void ClusterMembership::answerMembers(raft::NodeId id, const Settled &done) const
{
    QCborArray members;
    const QList<MemberInfo> now = known();
    for (const MemberInfo &member : now)
        members.append(toMap(member));
    done(QCborMap{{kRaftId, idText(id)}, {QStringLiteral("members"), members}});
}

void ClusterMembership::look()
{
    promote();
    announce();
}

void ClusterMembership::promote()
{
    if (m_promoting || !m_replica.isLeader() || m_replica.membership().learners.empty())
        return;
    const auto learner = learnerToPromote(m_replica.status().raft);
    if (!learner)
        return;
    m_promoting = true;
    vote(*learner, [this](const Result<void> &) { m_promoting = false; });
}

/// Whom to ask when no leader is known: a member that has moved hears nothing, for the others still
/// call it at its old address. They know the leader.
QString ClusterMembership::anotherMachine()
{
    QList<MemberInfo> others = known();
    others.removeIf([this](const MemberInfo &member) {
        return member.id == m_identity.self.id || member.learner || member.machineId.isEmpty();
    });
    return others.isEmpty() ? QString() : others.at(m_turn++ % others.size()).machineId;
}

void ClusterMembership::announce()
{
    const raft::NodeId self = m_identity.self.id;
    if (m_announcing || !raft::isMember(m_replica.membership(), self))
        return;
    const QList<MemberInfo> all = known();
    for (const MemberInfo &member : all) {
        const MemberInfo mine = announced(member, m_identity.self);
        if (member.id != self || member == mine)
            continue;
        m_announcing = true;
        const Settled told = [this, mine](const Result<QCborMap> &answer) {
            m_announcing = false;
            if (answer)
                qCInfo(lcNode).noquote() << "advertised the address" << mine.address;
        };
        if (m_replica.leader() != raft::kNobody)
            return askLeader(kUpdate, toMap(mine), m_clock.monotonicMs(), told);
        const QString machine = anotherMachine();
        if (machine.isEmpty() || !m_callNode)
            return told(fail(code::noLeader, QStringLiteral("no member is reachable")));
        return m_callNode(machine, kUpdate, toMap(mine), told);
    }
}

} // namespace qd::node
