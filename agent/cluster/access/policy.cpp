// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/policy.h"

#include "shared/net/security/access_id.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/automations.h"
#include "shared/protocol/api/methods/sso.h"

#include <algorithm>

namespace qd::access {
namespace {

using security::Peer;
namespace reason = security::reason;

const QString kValid = QStringLiteral("valid");

tl::unexpected<Error> refusal(const QString &why, const Peer &peer, const char *predicate)
{
    return fail(Error{
        code::denied,
        QStringLiteral("The certificate of \"%1\" %2")
            .arg(peer.identity.name, QLatin1String(predicate)),
        {{QStringLiteral("reason"), why}},
        nullptr});
}

tl::unexpected<Error> removedNode(const Peer &node)
{
    auto refused =
        refusal(reason::revoked, node, "was revoked: the node was removed from the cluster.");
    refused.value().detail.insert("removed", "true"); // final, so the node stops its workloads
    return refused;
}

quint64 raftIdOf(const KeyRecord &record)
{
    return record.raftId.toULongLong(nullptr, 16);
}

const KeyRecord *findRecord(const State &state, const QString &key)
{
    const auto found = state.keys.constFind(key);
    return found == state.keys.constEnd() ? nullptr : &*found;
}

template <class Value>
const Member *findMember(const State &state, Value Member::*field, const Value &value)
{
    const auto found = std::ranges::find(state.roster.members, value, field);
    return found == state.roster.members.end() ? nullptr : &*found;
}

bool isRecordOf(const KeyRecord *record, const Member *member)
{
    return record && member && record->kind == kNodeKind && raftIdOf(*record) == member->raftId;
}

bool hasRetiredIssuer(const State &state, const Peer &peer)
{
    return peer.issuer != state.currentCa && peer.anchor != state.currentCa;
}

/// From the start of a rotation on, the old CA's signature alone proves nothing.
bool needsRecord(const State &state, const Peer &peer)
{
    if (state.nextCa.isEmpty())
        return hasRetiredIssuer(state, peer);
    return peer.issuer != state.nextCa;
}

/// An unverified console does not survive a rotation.
bool isDropped(const State &state, const KeyRecord &console)
{
    return !console.verified && (!state.nextCa.isEmpty() || console.ca != state.currentCa);
}

Result<void> checkConsole(const State &state, const Peer &peer)
{
    const KeyRecord *record = findRecord(state, peer.key);
    if (record && record->revoked && record->name.startsWith(sso::kIdentityPrefix))
        return refusal(reason::revoked, peer, "was revoked. Sign in again.");
    if (record && record->revoked)
        return refusal(reason::revoked, peer, "was revoked. Pair again with a new token.");
    if (record && record->role != security::roleName(peer.identity.role))
        return refusal(reason::wrongRole, peer, "has a different role than the cluster recorded.");
    const bool pinned = record && record->verified && record->certificates.contains(peer.digest);
    if (needsRecord(state, peer) && !pinned)
        return refusal(
            reason::replacedAuthority, peer,
            "was issued by a CA that has been replaced. Pair again with a new token.");
    return {};
}

/// The rules for a node's certificate that hold on both ports.
Result<void> checkNodeKey(const State &state, const Peer &node)
{
    const KeyRecord *record = findRecord(state, node.key);
    if (record && (record->kind != kNodeKind || state.roster.removed.contains(raftIdOf(*record))))
        return removedNode(node);
    if (!needsRecord(state, node))
        return {};
    const Member *member = findMember(state, &Member::machineId, node.identity.nodeId);
    if (isRecordOf(record, member))
        return {};
    // A node that joined as the rotation began must still be able to record its key.
    if (!hasRetiredIssuer(state, node) && (!member || !recordOf(state, *member)))
        return {};
    return refusal(reason::replacedAuthority, node, "was issued by a CA that has been replaced.");
}

QDateTime dateOf(qint64 seconds)
{
    return seconds > 0 ? QDateTime::fromSecsSinceEpoch(seconds, Qt::UTC) : QDateTime();
}

} // namespace

bool isValidAdmin(const AccessEntry &entry)
{
    return entry.state == kValid && entry.role == security::roleName(security::Role::Admin) &&
           !entry.name.startsWith(automations::kIdentityPrefix) &&
           !entry.name.startsWith(sso::kIdentityPrefix);
}

bool isListedBefore(const AccessEntry &a, const AccessEntry &b)
{
    return std::tie(b.kind, a.name, a.id) < std::tie(a.kind, b.name, b.id);
}

bool isCandidate(const State &state, const Peer &peer)
{
    return peer.identity.kind == security::Identity::Kind::Node && peer.key != state.ownKey &&
           !findMember(state, &Member::machineId, peer.identity.nodeId);
}

Result<void> checkControl(const State &state, const Peer &peer)
{
    if (peer.identity.kind == security::Identity::Kind::Person)
        return checkConsole(state, peer);
    if (peer.identity.kind != security::Identity::Kind::Node)
        return refusal(reason::notMember, peer, "does not belong to a worker of this cluster.");
    if (peer.key == state.ownKey)
        return {};
    QD_TRY(checkNodeKey(state, peer));
    const Member *member = findMember(state, &Member::machineId, peer.identity.nodeId);
    if (!member) {
        if (state.nextCa.isEmpty() && findMember(state, &Member::machineId, QString()))
            return {};
        return refusal(
            reason::notMember, peer,
            "names a node that was removed from the cluster or has never joined it.");
    }
    if (!isRecordOf(findRecord(state, peer.key), member) && recordOf(state, *member))
        return refusal(reason::revoked, peer, "does not have the key that this member recorded.");
    return {};
}

Result<bool> checkFrames(const State &state, const Peer &node, quint64 sender, quint64 leader)
{
    QD_TRY(checkNodeKey(state, node));
    if (sender == 0)
        return true;
    if (state.roster.removed.contains(sender))
        return removedNode(node);
    const Member *member = findMember(state, &Member::raftId, sender);
    // A member that lags can learn of a new member only from the leader, which may be that member.
    if (!member)
        return leader == 0 || leader == sender;
    if (!member->machineId.isEmpty() && member->machineId != node.identity.nodeId)
        return refusal(
            reason::notMember, node, "does not belong to the member that it claims to be.");
    return true;
}

const KeyRecord *recordOf(const State &state, const Member &member)
{
    const auto found = std::ranges::find_if(
        state.keys, [&](const KeyRecord &record) { return isRecordOf(&record, &member); });
    return found == state.keys.end() ? nullptr : &*found;
}

QStringList unrecordedMembers(const State &state)
{
    QStringList names;
    for (const Member &member : state.roster.members) {
        const bool reserved = member.learner && member.machineId.isEmpty();
        if (!reserved && !recordOf(state, member))
            names.append(member.name);
    }
    return names;
}

Result<void> checkSession(const Peer &peer, qint64 now)
{
    if (!peer.identity.name.startsWith(sso::kIdentityPrefix) || !peer.identity.nodeId.isEmpty())
        return {};
    const qint64 remaining = peer.expiry.toSecsSinceEpoch() - now;
    if (remaining < 0 || remaining > (sso::kMaxHours + 1) * 3600LL)
        return refusal(reason::revoked, peer, "is past its session. Sign in again.");
    return {};
}

AccessEntry entryOf(const State &state, const QString &key, const KeyRecord &record, qint64 now)
{
    const bool revoked = record.kind == kNodeKind ? state.roster.removed.contains(raftIdOf(record))
                                                  : record.revoked || isDropped(state, record);
    const QString status = revoked               ? QStringLiteral("revoked")
                           : record.expiry < now ? QStringLiteral("expired")
                                                 : kValid;
    return {security::accessId(key),
            record.name,
            record.kind,
            record.role,
            status,
            dateOf(record.expiry),
            dateOf(record.lastSeen)};
}

QList<AccessEntry> accessEntries(const State &state, const QHash<QString, qint64> &seen, qint64 now)
{
    QList<AccessEntry> entries;
    for (auto it = state.keys.begin(); it != state.keys.end(); ++it) {
        AccessEntry entry = entryOf(state, it.key(), *it, now);
        entry.lastSeen = dateOf(std::max(it->lastSeen, seen.value(it.key())));
        entries.append(entry);
    }
    for (const Member &member : state.roster.members) {
        if (!member.machineId.isEmpty() && !recordOf(state, member))
            entries.append({member.machineId, member.name, kNodeKind, kNodeKind, kValid, {}, {}});
    }
    return entries;
}

Result<QString> keyToRevoke(const State &state, const api::RevokeRequest &request, qint64 now)
{
    const QList<AccessEntry> entries = accessEntries(state, {}, now);
    const auto entry = std::ranges::find(entries, request.id, &AccessEntry::id);
    if (entry == entries.end())
        return fail(
            code::notFound,
            QStringLiteral("No certificate has the ID \"%1\". `qdctl access list` shows the IDs.")
                .arg(request.id));
    if (entry->kind == kNodeKind && entry->state != QLatin1String("revoked"))
        return fail(
            code::conflict, QStringLiteral("%1 is the certificate of the member %2. To revoke it, "
                                           "remove the node: qdctl node remove %2")
                                .arg(entry->id, entry->name));
    if (!request.force && isValidAdmin(*entry) && std::ranges::count_if(entries, isValidAdmin) == 1)
        return fail(
            code::conflict,
            QStringLiteral("%1 is the last valid admin certificate. Pair another admin first, or "
                           "use --force and then `quarterdeckd token` on a node.")
                .arg(entry->id));
    const auto key =
        std::find_if(state.keys.keyBegin(), state.keys.keyEnd(), [&](const auto &each) {
            return security::accessId(each) == request.id;
        });
    return *key;
}

bool isNextCaDistributed(const State &state)
{
    int voters = 0;
    int staged = 0;
    for (const Member &member : state.roster.members) {
        if (member.learner)
            continue;
        const KeyRecord *record = recordOf(state, member);
        ++voters;
        staged += record && record->stagedCa == state.nextCa ? 1 : 0;
    }
    return !state.nextCa.isEmpty() && staged > voters / 2 && unrecordedMembers(state).isEmpty();
}

api::CaRotation rotationProgress(const State &state, const QSet<QString> &reachable, qint64 now)
{
    api::CaRotation out;
    out.fingerprint = state.nextCa.isEmpty() ? state.currentCa : state.nextCa;
    bool complete = true;
    for (const Member &member : state.roster.members) {
        if (member.learner && member.machineId.isEmpty())
            continue;
        const KeyRecord *record = recordOf(state, member);
        const bool done = record && record->ca == out.fingerprint;
        const bool staged = record && record->stagedCa == out.fingerprint;
        complete = complete && done;
        out.nodes.append(
            {member.name, QLatin1String(done ? "done" : (staged ? "staged" : "waiting")),
             reachable.contains(member.machineId)});
    }
    std::ranges::sort(out.nodes, {}, &api::RotationNode::name);
    out.phase = !state.nextCa.isEmpty() ? QStringLiteral("distributing")
                : !state.caReplaced     ? QStringLiteral("none")
                : complete              ? QStringLiteral("complete")
                                        : QStringLiteral("reissuing");
    for (auto it = state.keys.begin(); it != state.keys.end(); ++it) {
        if (it->kind == kConsoleKind && !it->revoked && it->expiry >= now && isDropped(state, *it))
            out.mustPairAgain.append(entryOf(state, it.key(), *it, now));
    }
    std::ranges::sort(out.mustPairAgain, isListedBefore);
    return out;
}

} // namespace qd::access
