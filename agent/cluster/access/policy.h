// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/records.h"
#include "shared/net/security/trust.h"
#include "shared/protocol/api/methods/access.h"

#include <QHash>
#include <QSet>

/// Who is accepted, and what the lists show. Pure; README.md explains the rules.
namespace qd::access {

struct Member {
    quint64 raftId = 0;
    QString machineId; ///< empty until the member has announced itself
    QString name;
    bool learner = false;

    bool operator==(const Member &) const = default;
};

/// A member stays in `members` until its removal is committed.
struct Roster {
    QList<Member> members;
    QSet<quint64> removed;

    bool operator==(const Roster &) const = default;
};

/// One node's view of the cluster. Keys and CAs are named by security::keyId().
struct State {
    QString ownKey;
    Roster roster;
    QHash<QString, KeyRecord> keys;
    QString currentCa;
    QString nextCa; ///< empty unless its key is being distributed
    bool caReplaced = false;
};

/// Whether the peer may hold a connection to the control port.
Result<void> checkControl(const State &state, const security::Peer &peer);
/// Whether the peer is a node that is accepted only because a member is yet to announce itself.
bool isCandidate(const State &state, const security::Peer &peer);
/// See peer::Gate::acceptsFrames(). `leader` is 0 if this node knows none.
Result<bool>
checkFrames(const State &state, const security::Peer &node, quint64 sender, quint64 leader);

/// The record that a member wrote about itself; null if it has not.
const KeyRecord *recordOf(const State &state, const Member &member);
/// The names of the members without a record.
QStringList unrecordedMembers(const State &state);

/// A certificate of single sign-on also ends on an open connection. One that lasts too long is
/// refused as well.
Result<void> checkSession(const security::Peer &peer, qint64 now);

/// `seen` holds this node's own observations by key, which may be newer than the records.
QList<AccessEntry>
accessEntries(const State &state, const QHash<QString, qint64> &seen, qint64 now);
/// Whether it is a paired admin. Automations and sessions do not count.
bool isValidAdmin(const AccessEntry &entry);
/// Nodes first, then by name.
bool isListedBefore(const AccessEntry &a, const AccessEntry &b);
/// The key that access.revoke may revoke, or the reason why it may not.
Result<QString> keyToRevoke(const State &state, const api::RevokeRequest &request, qint64 now);
AccessEntry entryOf(const State &state, const QString &key, const KeyRecord &record, qint64 now);

/// Whether a quorum of the voters has the next CA's key.
bool isNextCaDistributed(const State &state);
/// `reachable` holds machine IDs.
api::CaRotation rotationProgress(const State &state, const QSet<QString> &reachable, qint64 now);

} // namespace qd::access
