// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/store_events.h"
#include "console/client/session/client.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/journal_line.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/placement.h"
#include "shared/protocol/model/raft_status.h"
#include "shared/protocol/model/reboot_slots.h"
#include "shared/protocol/model/store_entry.h"
#include "shared/protocol/model/unit.h"

#include <optional>

namespace qd::session {

using api::IssuedToken;
using api::Listing;
using api::StoreWrite;
using api::UnitDetails;
using api::UnitSource;

struct StoreAnswer {
    QString action; ///< of a write
    StoreEntry entry;
    QList<StoreEntry> children;         ///< of a read: flat, in order
    std::optional<StoreEntry> previous; ///< its value is cut to 64 KiB
    bool more = false;                  ///< of a read page by page: there are further children
    qint64 index = 0;
};

struct StoreGet {
    QString key;
    bool recursive = false;
    bool sorted = true;
    bool quorum = false;
    /// Of storeGet, page by page: the children after this key; empty = from the first.
    std::optional<QString> after = {};
};

struct UnitRollout {
    int atOnce = 1;
    qint64 pauseS = 0;    ///< between two steps
    bool rollback = true; ///< when one does not run with the new text
    QString text = {};    ///< of a global unit: the new one
    int canary = 0;       ///< units to update before the rollout waits for unitPromote()
    qint64 minHealthyS = kDefaultMinHealthySeconds;
};

/// Calls that convert their request or reply, or that the console's models share. For any other
/// method, use session::call() with its declaration. Every future finishes; errors are those of the
/// agent, or code::badInput for an answer that does not fit its type.
class ClusterApi {
public:
    explicit ClusterApi(Client &client)
        : m_client(client)
    {
    }
    template <class T>
    using Future = QFuture<Result<T>>;

    Future<Listing<Node>> nodes() const;
    /// For good. Code "raft.quorum": too few of the others are there.
    Future<void> nodeRemove(const QString &nodeId) const;
    /// What a drain (`id`: a machine's), a rollout (a template's name, or a global unit's with its
    /// new text) or a rebalance (kRebalance) would do now.
    Future<FleetTask> fleetPlan(const QString &id, const QString &text = {}) const;
    /// The units of all machines are spread anew, one after the other.
    Future<FleetTask> fleetRebalance() const;
    /// Of a machine: it takes units again.
    Future<FleetTask> fleetCancel(const QString &taskId) const;
    /// A learner votes. Code "raft.behind": it is too far behind.
    Future<void> raftPromote(const QString &nodeId) const;
    /// `nodeId` empty: the one that needs the least. The answer is who leads now.
    Future<QString> raftTransfer(const QString &nodeId = {}) const;

    /// Whole and exact, however much it is: it comes as a stream.
    Future<StoreAnswer> storeRead(const StoreGet &request) const;
    /// What fits into a frame; page by page values are cut to 64 KiB.
    Future<StoreAnswer> storeGet(const StoreGet &request) const;
    Future<StoreAnswer> storeSet(const StoreWrite &request) const;
    Future<StoreAnswer> storeDelete(const StoreWrite &request) const;
    /// What has happened to a key (or below it) of late.
    Future<StoreHistory> storeHistory(const QString &key, bool recursive = false) const;
    /// Each event one line of JSON: {action, entry, previous?, index}.
    std::unique_ptr<ByteStream>
    storeWatch(const QString &key, bool recursive, std::optional<qint64> after = {}) const;

    /// Read from the live collection: there may be more than an answer's frame could hold.
    Future<Listing<Unit>> units() const;
    /// `replace`: also a unit that is launched. `known`: the hash of the text that may be replaced,
    /// empty when the unit is to be a new one; code::conflict when it is otherwise by now.
    Future<Unit> unitSubmit(
        const QString &name, const QString &text, bool replace = false,
        const std::optional<QString> &known = {}) const;
    Future<Unit> unitLoad(const QString &name) const;
    Future<Unit> unitStart(const QString &name) const;
    Future<void> unitDestroy(const QString &name) const;
    /// A template's instances are restarted with its text, or a global unit's copies with a new
    /// one; the collection `fleetTasks` tells how far it is.
    Future<FleetTask> unitRollout(const QString &name, const UnitRollout &how = {}) const;
    Future<FleetTask> unitPromote(const QString &name) const;
    Future<FleetTask> unitRollback(const QString &name) const;
    Future<UnitSource> unitCat(const QString &name) const;
    /// Why it is where it is, and what each machine says to it now.
    Future<Placement> unitExplain(const QString &name) const;
    Future<QList<UnitDiagnostic>> unitCheck(const QString &name, const QString &text) const;

    /// `kind`: "node" or "console"; `role` of a console.
    Future<IssuedToken> clusterToken(const QString &kind, const QString &role = {}) const;

private:
    Client &m_client;
};

} // namespace qd::session
