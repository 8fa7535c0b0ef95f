// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/departures/engine/plan.h"

#include "shared/net/security/access_id.h"

namespace qd::departures {
namespace {

using access::KeyRecord;
using access::State;

bool isRemovedVoter(const State &state, const KeyRecord &record)
{
    return record.kind == access::kNodeKind &&
           state.roster.removed.contains(record.raftId.toULongLong(nullptr, 16));
}

/// `node` is a worker or a member. Earlier agents recorded only the name.
bool isSameMachine(const KeyRecord &record, const auto &node)
{
    return record.machineId ? *record.machineId == node.machineId : record.name == node.name;
}

bool isWorkerNow(const Cluster &cluster, const KeyRecord &voter)
{
    return std::ranges::any_of(
        cluster.workers, [&](const Worker &worker) { return isSameMachine(voter, worker); });
}

/// A demoted voter has not left. One that has joined again may still use its root's key, which is
/// unknown until it has written its list.
bool hasLeft(const Cluster &cluster, const KeyRecord &voter)
{
    const State &state = cluster.access;
    const auto mayUseKeys = [&](const access::Member &member) {
        const KeyRecord *record = access::recordOf(state, member);
        return isSameMachine(voter, member) && !(record && record->rootKeys);
    };
    return isRemovedVoter(state, voter) && !isWorkerNow(cluster, voter) &&
           std::ranges::none_of(state.roster.members, mayUseKeys);
}

bool listsKey(const KeyRecord *voter, const QString &key)
{
    return voter && voter->rootKeys && voter->rootKeys->contains(key);
}

/// The unrevoked consoles of root on this voter's machine, unless a member has them as well.
QStringList rootKeysOf(const State &state, const KeyRecord &voter)
{
    QStringList keys;
    for (const auto &[key, console] : state.keys.asKeyValueRange()) {
        if (console.kind != access::kConsoleKind || console.revoked)
            continue;
        if (listsKey(&voter, key) ||
            (!console.paired && console.name == access::kRootPrefix + voter.name))
            keys << key;
    }
    for (const access::Member &member : state.roster.members)
        keys.removeIf([&](const QString &key) { return listsKey(recordOf(state, member), key); });
    return keys;
}

QStringList departedKeys(const Cluster &cluster)
{
    QStringList keys;
    for (const KeyRecord &record : cluster.access.keys) {
        if (hasLeft(cluster, record))
            keys += rootKeysOf(cluster.access, record);
    }
    keys.sort();
    keys.removeDuplicates();
    return keys;
}

bool hasAdminBesides(const Cluster &cluster, const QStringList &keys)
{
    for (const auto &[key, record] : cluster.access.keys.asKeyValueRange()) {
        const AccessEntry entry = entryOf(cluster.access, key, record, cluster.nowSeconds);
        if (!keys.contains(key) && access::isValidAdmin(entry))
            return true;
    }
    return false;
}

bool hasLiveCaKey(const State &state, const KeyRecord &voter)
{
    const auto isLive = [&](const QString &ca) {
        return !ca.isEmpty() && (ca == state.currentCa || ca == state.nextCa);
    };
    return !voter.wiped.value_or(false) && (isLive(voter.ca) || isLive(voter.stagedCa));
}

} // namespace

QStringList keysToRevoke(const Cluster &cluster)
{
    const QStringList keys = departedKeys(cluster);
    return !keys.isEmpty() && hasAdminBesides(cluster, keys) ? keys : QStringList();
}

QStringList keysToMarkWiped(const State &state, const QString &machineId)
{
    QStringList keys;
    for (const auto &[key, record] : state.keys.asKeyValueRange()) {
        if (isRemovedVoter(state, record) && record.machineId == machineId && !record.wiped)
            keys << key;
    }
    return keys;
}

health::Problems exposures(const Cluster &cluster)
{
    const State &state = cluster.access;
    health::Problems problems;
    for (const auto &[key, voter] : state.keys.asKeyValueRange()) {
        if (!isRemovedVoter(state, voter) || !hasLiveCaKey(state, voter))
            continue;
        // A name proves nothing here, because a replacement may have taken it.
        const auto isVoterAgain = [id = voter.machineId](const access::Member &member) {
            return id == member.machineId;
        };
        if (std::ranges::any_of(state.roster.members, isVoterAgain))
            continue;

        QString cause = "Unless its disk was wiped, that key can issue any certificate";
        if (isWorkerNow(cluster, voter))
            cause = "It is a worker now, but the key may survive on its disk";
        else if (!rootKeysOf(state, voter).isEmpty() && keysToRevoke(cluster).isEmpty())
            cause += ". Its root stays an admin until you pair another one";
        problems << health::problemOf(
            "ca.exposed", health::Severity::Warning, {security::accessId(key), voter.name}, cause);
    }
    return problems;
}

health::Problems invalidCa(const QSslCertificate &ca, const QDateTime &now)
{
    const auto text = [](const QDateTime &time) {
        return time.toUTC().toString(u"yyyy-MM-dd HH:mm") + " UTC";
    };
    if (ca.isNull() || (ca.effectiveDate() <= now && now <= ca.expiryDate()))
        return {};
    const QString cause = "It is valid from " + text(ca.effectiveDate()) + " to " +
                          text(ca.expiryDate()) + ", so kubectl refuses the cluster";
    return {health::problemOf("ca.invalid", health::Severity::Error, {"ca", "ca"}, cause)};
}

} // namespace qd::departures
